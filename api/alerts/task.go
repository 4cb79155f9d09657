package alerts

import (
	"fmt"
	"strings"
	"time"

	"bcm/api/naming"
	"bcm/api/protection"
	"bcm/api/stats"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
)

// settled is how long a client may be without a task, and a task without a schedule, before there
// is an alert. People need some time to set them up.
const settled = 24 * time.Hour

// ofClients reports clients and tasks whose data is not backed up as it should be.
func (a *collector) ofClients(last stats.Last) {
	clients := protection.Of(protection.Input{
		View: a.View,
		Now:  a.Now,
		Last: last,
		Sees: a.Sees,
	})

	for _, c := range clients {
		a.ofClient(&c)
		for i := range c.Tasks {
			a.ofTask(&c.Tasks[i], last.Backups[c.Tasks[i].Task.ID])
		}
	}
}

// ofClient reports a client whose backups were all deleted, or that no task backs up.
func (a *collector) ofClient(c *protection.Client) {
	p := problem{object: naming.ObjectOf(a.View.Clients.Name(), c.Client.ID, c.Client.Name)}
	if len(c.Tasks) > 0 {
		p.action = runTask(c.Tasks[0].Task)
	}

	if deleted := a.View.AllDeleted(c.Client.ID); deleted != 0 {
		p.severity = critical
		p.kind = "client_without_backup"
		p.impact = Lost
		p.since = deleted
		p.harm = "Nothing of " + c.Client.Name + " can be restored"
		p.cause = "All its backups were deleted, the last one at " + a.at(deleted)
		p.next = "Back it up again, or delete the client"
		a.add(p)

		return
	}

	if len(c.Tasks) > 0 || c.Client.CreatedAt.Add(settled) > fsm.At(a.Now) {
		return
	}

	p.severity = warning
	p.kind = "client_without_task"
	p.impact = AtRisk
	p.since = c.Client.CreatedAt
	p.harm = c.Client.Name + " is not protected"
	p.cause = c.Reason
	p.next = "Create or enable a task for it, or delete the client"
	p.command = fmt.Sprintf("bcm task add NAME --client %s --path PATH", word(c.Client.Name))
	a.add(p)
}

// ofTask reports what is wrong with the last backup b of a task, which may be nil, and a missing
// backup or schedule.
func (a *collector) ofTask(p *protection.Task, b *catalog.Backup) {
	t := p.Task
	task := naming.ObjectOf(a.View.Tasks.Name(), t.ID, t.Name)
	if b != nil {
		a.ofBackup(p, b, task)
	}

	switch {
	case p.TooOldAt != 0 && p.TooOldAt <= fsm.At(a.Now):
		cause := "A new backup was due by " + a.at(p.TooOldAt)
		for open := range a.View.Backups.By("open", t.ID) {
			cause += fmt.Sprintf(". One has been %s since %s", open.Status, a.at(max(open.StartedAt, open.CreatedAt)))
		}

		a.add(problem{
			severity: critical,
			kind:     "backup_overdue",
			impact:   AtRisk,
			object:   task,
			since:    p.BackedUpAt(),
			harm:     a.unsaved(p),
			cause:    cause,
			next:     "Check its last backups and its nodes, then run it",
			command:  "bcm task run " + word(t.Name),
			action:   runTask(t),
		})
	case p.TooOldAt == 0 && t.CreatedAt.Add(settled) <= fsm.At(a.Now):
		cause := "It has no schedule"
		if s, ok := a.View.Schedules.Get(t.Schedule); ok {
			cause = "Its schedule " + s.Name + " is paused, disabled or has no more dates"
		}

		a.add(problem{
			severity: notice,
			kind:     "task_without_schedule",
			impact:   AtRisk,
			object:   task,
			harm: fmt.Sprintf("Task %s backs up %s only when somebody starts it",
				t.Name, naming.Client(a.View, t.Client)),
			cause:   cause,
			next:    "Give it a schedule, or a maximum age so that you are warned when its newest backup is too old",
			command: fmt.Sprintf("bcm task update %s --max-age 2d", word(t.Name)),
		})
	}
}

// unsaved says since when a task has not backed up its client.
func (a *collector) unsaved(p *protection.Task) string {
	client := naming.Client(a.View, p.Task.Client)
	if p.Newest == nil {
		return fmt.Sprintf("Task %s has no backup of %s that can be restored", p.Task.Name, client)
	}
	return fmt.Sprintf("Task %s has not backed up %s since %s", p.Task.Name, client, a.at(p.Newest.FinishedAt))
}

// ofBackup reports that the last backup of a task failed or is incomplete.
func (a *collector) ofBackup(p *protection.Task, b *catalog.Backup, task naming.Object) {
	t := p.Task
	at := problem{
		impact:  AtRisk,
		object:  task,
		since:   b.FinishedAt,
		related: object(a.View.Backups.Name(), b.ID, t.Name),
		command: "bcm task run " + word(t.Name),
		action:  runTask(t),
	}

	switch {
	case b.Status == fsm.Failed:
		at.severity = critical
		at.kind = "backup_failed"
		at.harm = a.unsaved(p)
		at.cause = because("Its last backup failed at "+a.at(b.FinishedAt), b.Error)

		at.next = "Fix the cause, then run the task again"
		if r := a.blockingQuota(b); r != nil {
			a.raiseQuota(&at, r)
		}

		a.add(at)
	case b.Missing > 0 && b.Status == fsm.Warning:
		at.severity = warning
		at.kind = "source_missing"
		at.harm = fmt.Sprintf("The last backup of task %s left out %s", t.Name, fsm.Plural(b.Missing, "source path"))
		at.cause = firstUpper(b.Error)
		at.next = "Restore these paths or remove them from the task, then run it again"
		a.add(at)
	}

	if b.Anomaly != "" {
		at.severity = critical
		at.kind = "backup_odd"
		at.harm = "The last backup of task " + t.Name + " may lack most of its data"
		at.cause = firstUpper(b.Anomaly)
		at.next = "Check its files. Older backups are kept until you accept it"
		at.command = "bcm backup accept " + b.ID
		at.action = nil
		a.add(at)
	}

	a.ofUnread(t, b, task)
}

// ofUnread reports files and folders that the last backup of a task could not read.
func (a *collector) ofUnread(t *catalog.Task, b *catalog.Backup, task naming.Object) {
	if b.Status != fsm.Warning {
		return
	}

	list, ok := a.View.WarningLists.Get(b.ID)
	if !ok || list.Missing <= int64(b.Missing) {
		return // [collector.ofBackup] reports missing source paths
	}

	paths := strings.Join(list.Paths, ", ")
	if more := list.Missing - int64(len(list.Paths)); more > 0 {
		paths += fmt.Sprintf(" and %d more", more)
	}

	a.add(problem{
		severity: warning,
		kind:     "files_unread",
		impact:   AtRisk,
		object:   task,
		since:    b.FinishedAt,
		related:  object(a.View.Backups.Name(), b.ID, t.Name),
		harm:     fmt.Sprintf("The last backup of task %s left out %s", t.Name, fsm.Plural(list.Missing, "path")),
		cause:    fmt.Sprintf("The agent on %s could not read: %s", naming.Node(a.View, b.Node), paths),
		next:     "Give the agent access to them, then run the task again",
		command:  "bcm task run " + word(t.Name),
		action:   runTask(t),
	})
}

// ofDrills reports tasks whose last restore drill failed.
func (a *collector) ofDrills(last stats.Last) {
	v := a.View
	for k, j := range last.Drills {
		t, ok := v.Tasks.Get(k.ID)
		if ok && j.Status == fsm.Failed && a.Sees(t) {
			a.add(problem{
				severity: critical,
				kind:     "restore_drill_failed",
				impact:   AtRisk,
				object:   naming.ObjectOf(v.Tasks.Name(), t.ID, t.Name),
				since:    j.FinishedAt,
				related:  object(v.Backups.Name(), j.Backup, t.Name),
				harm:     "The backups of task " + t.Name + " may not be restorable",
				cause:    because("The restore drill at "+a.at(j.FinishedAt)+" failed", j.Error),
				next:     "Fix the cause, then repeat the drill",
				command:  "bcm backup drill " + j.Backup,
				action:   post("Repeat drill", access.BackupsRun, "/v1/backups/"+j.Backup+"/drill", nil),
			})
		}
	}
}
