package health

import (
	"net/http"
	"time"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// StateCopyAlerts returns the alerts about copies of the state, most severe first and without an
// object.
func StateCopyAlerts(s fsm.StateCopies, now time.Time) []Alert {
	if s.Key == nil {
		return nil
	}

	a := new(collector)
	late := func(at table.Time, due bool) bool { return due && at.Time().Before(now) }
	if late(s.CopyLateAt()) {
		a.add(problem{
			severity: critical,
			kind:     alerttype.StateCopyOverdue,
			impact:   ImpactAtRisk,
			since:    s.Copy.At,
			harm:     "A recovery after the loss of all managers would lack recent changes",
			cause:    withReason("The cluster's state was not copied in time", s.Copying.Error),
			nextStep: "Check that the storages are online, then copy the state",
			command:  "bcm operator state-copies copy",
			action:   stateCopiesAction("Copy state", "copy"),
		})
	} else if s.Copying.Error != "" {
		a.add(problem{
			severity: warning,
			kind:     alerttype.StateCopyFailed,
			impact:   ImpactAtRisk,
			since:    s.Copy.At,
			harm:     "A recovery after the loss of all managers depends on fewer copies",
			cause:    withReason("Some storages lack the newest copy of the cluster's state", s.Copying.Error),
			nextStep: "Check that all storages are online, then copy the state",
			command:  "bcm operator state-copies copy",
			action:   stateCopiesAction("Copy state", "copy"),
		})
	}

	if s.Rehearsing.Failures > 0 {
		a.add(problem{
			severity: critical,
			kind:     alerttype.RehearsalFailed,
			impact:   ImpactAtRisk,
			since:    s.Rehearsal.At,
			harm:     "A recovery after the loss of all managers may fail",
			cause:    withReason("The last rehearsal of a recovery failed", s.Rehearsing.Error),
			nextStep: "Fix the cause, then rehearse it again",
			command:  "bcm operator state-copies rehearse",
			action:   stateCopiesAction("Rehearse recovery", "rehearse"),
		})
	} else if late(s.RehearsalLateAt()) {
		a.add(problem{
			severity: warning,
			kind:     alerttype.RehearsalOverdue,
			impact:   ImpactAtRisk,
			since:    s.Rehearsed,
			harm:     "A recovery after the loss of all managers may no longer work",
			cause:    "It was not rehearsed in time",
			nextStep: "Rehearse it",
			command:  "bcm operator state-copies rehearse",
			action:   stateCopiesAction("Rehearse recovery", "rehearse"),
		})
	}

	return a.items
}

func withReason(what, why string) string {
	if why == "" {
		return what
	}
	return what + ": " + why
}

// stateCopiesAction returns the action that requests a copy of the state or a rehearsal.
func stateCopiesAction(label, field string) *Action {
	return &Action{
		Label:  label,
		Method: http.MethodPatch,
		Path:   "/v1/cluster/state-copies",
		Body:   map[string]any{field: true},
		Right:  string(fsm.ClusterWrite),
	}
}

// checkStateCopies reports problems that would prevent a recovery after the loss of all managers.
func (a *collector) checkStateCopies(cluster model.Object) {
	s := a.View.StateCopies()
	noCopies := problem{
		severity: notice,
		kind:     alerttype.NoStateCopies,
		impact:   ImpactAtRisk,
		object:   cluster,
		harm:     "If all managers are lost, the cluster can't be recovered from its storages",
	}

	switch {
	case s.Key == nil:
		if onlyManagerMachine(a.View) != nil && a.View.Backups.Len() > 0 { // see checkKeys
			noCopies.severity = warning
		}

		noCopies.cause = "Its state is not copied there, because no passphrase is set"
		noCopies.nextStep, noCopies.command = "Set a passphrase", "bcm operator state-copies set"
		a.add(noCopies)
		return
	case s.Copy.At == 0 && a.View.Nodes.Count("role", fsm.RoleStorage) == 0:
		// Each new grid has a passphrase, and one that only manages SEP sesam servers never gets a storage.
		noCopies.cause = "Its state is not copied, because the grid has no storage"
		noCopies.nextStep, noCopies.command = "Add a storage", "bcm storage add NAME --disk DIR"
		a.add(noCopies)
		return
	}

	hasStorage := a.anyReady(fsm.RoleStorage)
	for _, alert := range StateCopyAlerts(s, a.Now) {
		alert.Object = cluster
		hasFailed := alerttype.StateCopyFailed.Is(alert.Kind)
		if hasFailed || !hasStorage {
			alert.causes = a.outagesOfRole(fsm.RoleStorage)
		}

		// The storages have their own alerts, which allow for a reboot. If they stay away, the copy becomes overdue.
		if hasFailed && !hasStorage {
			continue
		}

		a.items = append(a.items, alert)
	}
}
