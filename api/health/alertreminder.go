package health

import (
	"cmp"
	"fmt"
	"time"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// remindAfter is how long maintenance or a pause may last before it may have been forgotten.
const remindAfter = 24 * time.Hour

// checkMaintenance reminds of a node that has been in maintenance for long. A storage that is down
// with the only copy of some data gets a hint from the start.
func (a *collector) checkMaintenance(n *fsm.Node, node model.Object) {
	p := problem{
		severity: warning,
		kind:     alerttype.NodeInMaintenance,
		impact:   ImpactOther,
		object:   node,
		since:    cmp.Or(n.ModeChangedAt, n.UpdatedAt),
		harm:     n.Name + " does no work, and its problems are not reported",
		nextStep: "When the work on it is done, end its maintenance",
		command:  "bcm node mode " + advice.Quote(n.Name) + " active",
	}

	p.cause = "It has been in maintenance since " + a.formatTime(p.since)
	if !n.Up() {
		if only, _ := a.clientsDependingOn(n); len(only) > 0 {
			p.impact = ImpactAtRisk
			p.harm = fmt.Sprintf("The only copy for %s is on %s, which is not running", joinNames(only), n.Name)
		}
	}

	if table.At(a.Now) < p.since.Add(remindAfter) {
		if p.impact != ImpactAtRisk {
			return
		}
		p.severity = notice
	}

	a.add(p)
}

// checkStoppedTask reminds of a task that is disabled or paused. Its backups age as before.
func (a *collector) checkStoppedTask(p *JudgedTask, task model.Object) {
	t, now := p.Task, table.At(a.Now)
	issue := problem{
		severity: notice,
		kind:     alerttype.TaskStopped,
		impact:   ImpactAtRisk,
		object:   task,
		harm:     fmt.Sprintf("Task %s no longer backs up %s", t.Name, model.ClientName(a.View, t.Client)),
		cause:    capitalise(p.Stopped),
		nextStep: "Enable it",
		command:  "bcm task enable " + advice.Quote(t.Name),
	}

	if p.Remote != nil {
		issue.nextStep, issue.command = "Enable it on the SEP sesam server, or retire its client", ""
	}

	long := t.UpdatedAt.Add(remindAfter) <= now
	s, scheduled := a.View.Schedules.Get(t.Schedule)
	if scheduled && t.Enabled {
		long = s.UpdatedAt.Add(remindAfter) <= now || s.PausedUntil > s.UpdatedAt.Add(remindAfter)
		issue.nextStep, issue.command = "Resume the schedule", "bcm schedule resume "+advice.Quote(s.Name)
		if !s.Enabled {
			issue.nextStep = "Enable the schedule"
			issue.command = "bcm schedule update " + advice.Quote(s.Name) + " --enabled"
		}
	}

	if p.TooOldAt != 0 && p.TooOldAt <= now {
		issue.severity = warning
		issue.since = p.BackedUpAt()
		issue.harm = a.describeBackupGap(p)
		if t.MaxAge > 0 {
			issue.severity, issue.kind = critical, alerttype.BackupOverdue // somebody has set this limit
		}
	} else if !long {
		return
	}

	a.add(issue)
}
