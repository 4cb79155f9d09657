package reportapi

import (
	"slices"
	"time"

	"bcm/api/hiding"
	"bcm/api/model"
	"bcm/fsm"
)

// ReportAction is an entry of the audit trail.
type ReportAction struct {
	At   time.Time `json:"at"`
	User string    `json:"user"`

	// restore, download, deletion, or retention for a change of one
	Kind string `json:"kind"`

	Detail string `json:"detail"`

	// Of a restore: the result of its job, or unknown
	Result string `json:"result,omitempty"`
}

// actionKinds has the kinds by the actions of the audit trail. Of the jobs, only restores mention a client,
// and of the changes of tasks only those of a retention.
var actionKinds = map[string]string{
	"job.create": "restore", "backup.download": "download", "backup.delete": "deletion", "task.update": "retention",
}

// addActions lists what people have done with the backups of some clients.
func (r *Report) addActions(s selection, m month, hasClient func(id string) bool) {
	v, actions := s.view, []ReportAction{}
	isAbout := func(o fsm.ObjectRef) bool { return o.Noun == v.Clients.Name() && hasClient(o.ID) }

	for e := range v.Events.All() {
		counts := actionKinds[e.Action] != "" && e.Result == "" && e.Trail != fsm.GridTrail && m.has(e.CreatedAt)
		if counts && slices.ContainsFunc(e.Mentions, isAbout) && s.sees(e) {
			actions = append(actions, describeAction(v, e))
		}
	}

	r.Actions = &actions
	people, _ := v.AuditReach()
	for _, reach := range []fsm.TrailReach{people, v.DownloadReach()} {
		if reach.Index > 0 && m.zone.Local(reach.Since).After(m.start) {
			r.ActionsSince = model.TimeOrNil(reach.Since)
		}
	}
}

func describeAction(v *fsm.View, e *fsm.Event) ReportAction {
	a := ReportAction{At: e.CreatedAt.Time(), Kind: actionKinds[e.Action], Detail: hiding.DetailWithoutCommands(e)}
	_, a.User = fsm.SplitAuthor(e.By)

	switch a.Kind {
	case "restore":
		a.Result = "unknown"
		if j, ok := v.Jobs.Get(e.Object.ID); ok {
			a.Result = j.Result()
		}
	case "retention":
		a.Detail = "task " + e.Object.Name + ": " + a.Detail
	}

	return a
}
