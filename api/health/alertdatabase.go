package health

import (
	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// checkFirstCopy reports a database whose log is broken, while its new copy takes long. For a new task, that is usual.
func (a *collector) checkFirstCopy(p *JudgedTask, task model.Object) {
	if p.restorable == nil || p.TooOldAt == 0 || p.TooOldAt > table.At(a.Now) {
		return
	}

	a.add(problem{
		severity: warning,
		kind:     alerttype.BackupOverdue,
		impact:   ImpactAtRisk,
		object:   task,
		since:    p.BackedUpAt(),
		related:  relatedObject(a.View.Backups.Name(), p.firstCopy.ID, p.Name),
		harm:     a.describeBackupGap(p),
		cause:    "Its log is broken, and a new copy has been running since " + a.formatTime(p.firstCopy.StartedAt),
		nextStep: "Let the copy finish",
		command:  "bcm backup show " + p.firstCopy.ID,
	})
}

// reportFailedCopy is only a warning, because the log still leads from the copy before to each time.
func (a *collector) reportFailedCopy(p problem, t *fsm.Task, b *fsm.Backup) {
	p.severity, p.kind = warning, alerttype.BackupFailed
	p.harm = "Task " + t.Name + " has no new copy of its database, but its log goes on"
	p.cause = withReason("The copy failed at "+a.formatTime(b.FinishedAt), b.Error)
	p.nextStep = "Fix the cause. The copy is tried again after an hour, or now with this command"
	p.command, p.action = p.command+" --level full", nil
	a.add(p)
}
