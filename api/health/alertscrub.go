package health

import (
	"fmt"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
)

// failedScrubs returns the last failed scrub of each copy, by the copy's id.
func failedScrubs(v *fsm.View) map[string]*fsm.Job {
	last := make(map[string]*fsm.Job)
	for j := range v.Jobs.By("status", string(fsm.Failed)) {
		if j.Kind != fsm.ScrubJob || j.GiveUp {
			continue
		}

		id := fsm.RepositoryCopyID(j.Repository, j.RequestedNode)
		if last[id] == nil || last[id].FinishedAt < j.FinishedAt {
			last[id] = j
		}
	}

	return last
}

// checkScrub reports a copy whose last scrub has failed. The copy's count of failures doesn't suffice, because each
// successful update resets it. failed may be nil.
func (a *collector) checkScrub(c fsm.Replica, repository model.Object, failed *fsm.Job) {
	if failed == nil || a.keepsFailing(c) {
		return
	}

	isOfEarlierCopy := failed.FinishedAt < c.CreatedAt
	if isOfEarlierCopy || failed.FinishedAt <= c.ScrubbedAt {
		return
	}

	storage, clients := model.NodeName(a.View, c.Storage), joinNames(a.clientsOf(c.Volume))
	p := problem{
		kind:     alerttype.CopyFailed,
		severity: warning,
		impact:   ImpactAtRisk,
		object:   repository,
		since:    failed.FinishedAt,
		harm:     fmt.Sprintf("Damage to the data of %s on %s may go unnoticed", clients, storage),
		cause:    withReason("The last scrub failed", failed.Error),
		causes:   a.outagesOf(c.Storage),
		nextStep: "Fix the cause, and repeat the scrub",
		command:  "bcm storage repository scrub " + advice.Quote(c.Volume.Name) + " --storage " + advice.Quote(storage),
	}
	if failed.Full {
		p.command += " --full"
	}

	a.add(p)
}
