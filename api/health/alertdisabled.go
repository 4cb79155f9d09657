package health

import (
	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/internal/advice"
)

// checkDisabledServer reports the withdrawals of access that a disabled SEP sesam server has missed.
func (a *collector) checkDisabledServer(s *fsm.SesamServer, node model.Object) {
	missed := sesamsync.MissedWithdrawals(a.View, s)
	if len(missed) == 0 {
		return
	}

	var visible []string
	for _, w := range missed {
		row := &fsm.RemoteObject{Kind: w.Kind, Observed: fsm.Observed{Name: w.Name}}
		if a.Access.May(fsm.UsersRead) && a.Sees(row) {
			visible = append(visible, w.String())
		}
	}

	cause := "The server is disabled, and has missed " + fsm.Plural(len(missed), "withdrawal")
	if len(visible) > 0 {
		cause += ": " + joinNames(visible)
	}

	a.add(problem{
		severity: warning,
		kind:     alerttype.SyncFailing,
		impact:   ImpactOther,
		object:   node,
		harm:     "People may still have access to " + node.Name + " that was taken away",
		cause:    cause,
		nextStep: "Make these changes on the server itself, or enable it",
		command:  "bcm server enable " + advice.Quote(node.Name),
	})
}
