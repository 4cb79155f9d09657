package health

import (
	"net/url"
	"slices"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/internal/advice"
)

// checkDrills reports tasks whose last restore drill failed, or could not run.
func (a *collector) checkDrills(last LastResults) {
	for k, j := range last.Drills {
		t, ok := a.View.Tasks.Get(k.ID)
		if ok && j.Status == fsm.Failed && a.Sees(t) {
			a.add(a.failedDrill(t, j))
		}
	}

	for k, j := range last.UnrunChecks {
		t, ok := a.View.Tasks.Get(k.ID)
		if ok && (j.Check == nil || t.Drill.Script != "") && a.Sees(t) {
			p := a.failedDrill(t, j)
			p.severity, p.impact = warning, ImpactOther
			p.kind, p.harm = alerttype.DrillCheckNotRun, "The backups of task "+t.Name+" are not tested"
			a.add(p)
		}
	}

	a.checkOverdueChecks(last)
}

func (a *collector) failedDrill(t *fsm.Task, j *fsm.Job) problem {
	nextStep, again := "Fix the cause, then repeat the drill", a.backupToDrill(t, j)
	if j.Check != nil {
		again = t.Name // its newest backup, since a bad dump can't be mended
	}
	if j.Check != nil && !j.HasUnrunCheck() {
		nextStep = "Fix the cause or the check, and make a new backup. Then drill that one"
	}

	reason := j.Error
	if !a.Sees(j) { // a link may have led its backup to the files of another client
		reason = ""
	}

	return problem{
		severity: critical,
		kind:     alerttype.RestoreDrillFailed,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(a.View.Tasks.Name(), t.ID, t.Name),
		since:    j.FinishedAt,
		related:  relatedObject(a.View.Backups.Name(), j.Backup, t.Name),
		harm:     "The backups of task " + t.Name + " may not be restorable",
		cause:    withReason("The restore drill at "+a.formatTime(j.FinishedAt)+" failed", reason),
		nextStep: nextStep,
		command:  "bcm backup drill " + advice.Quote(again),
		action:   postAction("Repeat drill", fsm.BackupsRun, "/v1/backups/"+url.PathEscape(again)+"/drill", nil),
	}
}

// backupToDrill returns the backup of a failed drill, or the newest of the task if that one was deleted.
func (a *collector) backupToDrill(t *fsm.Task, drill *fsm.Job) string {
	good := a.View.GoodBackups(t.ID)
	exists := slices.ContainsFunc(good, func(b *fsm.Backup) bool { return b.ID == drill.Backup })
	if len(good) == 0 || exists {
		return drill.Backup
	}

	return good[0].ID
}
