package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
	"bcm/fsm/table"
)

// setupGracePeriod is how long a client may be without a task, and a task without a schedule,
// before there is an alert. People need some time to set them up.
const setupGracePeriod = 24 * time.Hour

// checkClients reports clients and tasks whose data is not backed up as it should be.
func (a *collector) checkClients(last LastResults) {
	clients := judgeOwnClients(ProtectionInput{
		View:    a.View,
		Cluster: a.Cluster,
		Now:     a.Now,
		Last:    last,
		Sees:    a.Sees,
	})

	for _, c := range clients {
		a.checkClient(&c)
		a.checkOwnMachine(&c)
		for i := range c.Tasks {
			a.checkTask(&c.Tasks[i], last.Backups[c.Tasks[i].Task.ID])
			a.noteAttack(c.Tasks[i].restorable)
		}
	}

	a.reportAttacks()
}

// checkClient reports a client whose backups were all deleted, or that no task backs up.
func (a *collector) checkClient(c *JudgedClient) {
	if c.Status == Protected {
		return
	}

	p := problem{object: model.ObjectOf(a.View.Clients.Name(), c.Client.ID, c.Client.Name)}
	if len(c.Tasks) > 0 {
		p.action = runTaskAction(c.Tasks[0].Task)
	}

	if deleted := a.View.LastBackupDeletedAt(c.Client.ID); deleted != 0 {
		p.severity = critical
		p.kind = alerttype.ClientWithoutBackup
		p.impact = ImpactLost
		p.since = deleted
		p.harm = "Nothing of " + c.Client.Name + " can be restored"
		p.cause = "All its backups were deleted, the last one at " + a.formatTime(deleted)
		p.nextStep = "Back it up again, or delete the client"
		for b := range a.View.Backups.By("deleted", c.Client.ID) {
			if a.View.CanUndelete(b) {
				p.nextStep = "Undelete its backups, back it up again, or delete the client"
				p.command = "bcm backup undelete --client " + advice.Quote(c.Client.Name)
			}
		}

		a.add(p)

		return
	}

	if len(c.Tasks) > 0 || c.Client.Retired || c.Client.CreatedAt.Add(setupGracePeriod) > table.At(a.Now) {
		return
	}

	p.severity = warning
	p.kind = alerttype.ClientWithoutTask
	p.impact = ImpactAtRisk
	p.since = max(c.Client.CreatedAt, c.BackedUpAt)
	p.harm = c.Client.Name + " is not protected"
	p.cause = c.Reason
	p.nextStep = fmt.Sprintf(`If the machine is gone, run "bcm client update %s --retired". `+
		"Otherwise create a task for it", advice.Quote(c.Client.Name))
	p.command = fmt.Sprintf("bcm task add NAME --client %s --path PATH", advice.Quote(c.Client.Name))
	a.add(p)
}

// checkTask reports what is wrong with the last backup b of a task, which may be nil, and a missing
// backup or schedule.
func (a *collector) checkTask(p *JudgedTask, b *fsm.Backup) {
	t := p.Task
	task := model.ObjectOf(a.View.Tasks.Name(), p.ID, p.Name)
	if b != nil && t.Enabled {
		a.checkLastBackup(p, b, task)
	}

	switch {
	case p.Stopped != "":
		a.checkStoppedTask(p, task)
	case p.Status == AtRisk && b != nil && lacksOnlyPart(p, b): // it is not overdue, and backup_odd reports it
	case p.restorable != nil && p.restorable.IsUnderAttack(): // files_encrypted reports it
	case p.firstCopy != nil:
		a.checkFirstCopy(p, task)
	case p.TooOldAt != 0 && p.TooOldAt <= table.At(a.Now):
		a.reportOverdue(p, task)
	case p.TooOldAt == 0 && t.CreatedAt.Add(setupGracePeriod) <= table.At(a.Now):
		harm := fmt.Sprintf("Task %s backs up %s only when somebody starts it",
			t.Name, model.ClientName(a.View, t.Client))
		cause := "It has no schedule"
		if s, ok := a.View.Schedules.Get(t.Schedule); ok {
			cause = "Its schedule " + s.Name + " has no more dates"
		} else if p.Remote != nil && len(p.Remote.Schedules) > 0 {
			harm = "Missing backups of task " + t.Name + " would go unnoticed"
			cause = "The times of its schedule are unknown"
		}

		a.add(problem{
			severity: notice,
			kind:     alerttype.TaskWithoutSchedule,
			impact:   ImpactAtRisk,
			object:   task,
			harm:     harm,
			cause:    cause,
			nextStep: "Give it a schedule, or a maximum age so that you are warned when its newest backup is too old",
			command:  fmt.Sprintf("bcm task update %s --max-age 2d", advice.Quote(t.Name)),
		})
	}
}

// describeBackupGap says since when a task has not backed up its client.
func (a *collector) describeBackupGap(p *JudgedTask) string {
	client := model.ClientName(a.View, p.Task.Client)
	if p.goodAt == 0 {
		return fmt.Sprintf("Task %s has no backup of %s that can be restored", p.Task.Name, client)
	}
	return fmt.Sprintf("Task %s has not backed up %s since %s", p.Task.Name, client, a.formatTime(p.goodAt))
}

func (a *collector) reportOverdue(p *JudgedTask, task model.Object) {
	issue := problem{
		severity: critical,
		kind:     alerttype.BackupOverdue,
		impact:   ImpactAtRisk,
		object:   task,
		since:    p.BackedUpAt(),
		harm:     a.describeBackupGap(p),
		cause:    "A new backup was due by " + a.formatTime(p.TooOldAt),
		nextStep: "Check its last backups and its nodes, then run it",
		command:  "bcm backup run " + advice.Quote(p.Task.Name),
		action:   runTaskAction(p.Task),
		causes:   a.obstaclesOf(p.Task),
	}

	if p.Remote != nil {
		a.adviseStart(&issue, p.Remote)
	}

	for open := range a.View.Backups.By("open", p.Task.ID) { // a second run would be refused
		issue.cause += fmt.Sprintf(". One has been %s since %s",
			open.Status, a.formatTime(max(open.StartedAt, open.CreatedAt)))
		issue.nextStep = "See why it has not ended"
		issue.command, issue.action = "bcm backup show "+open.ID, nil
		issue.related = relatedObject(a.View.Backups.Name(), open.ID, p.Task.Name)
	}

	a.add(issue)
}

// adviseOnFailure sets the next step after a failed backup, and the alerts that explain it.
func (a *collector) adviseOnFailure(issue *problem, b *fsm.Backup) {
	issue.nextStep = "Fix the cause, then run the task again"
	if r := a.blockingQuota(b); r != nil {
		a.adviseRaisingQuota(issue, r)
		issue.causes = alertIDs(a.View.Repositories.Name(), r.ID, alerttype.QuotaFull)
	}

	n, ok := a.View.Nodes.Get(a.primaryOf(b.Repository))
	if ok && b.Why() == fsm.CauseDiskFull {
		issue.nextStep = "Free space with bcm storage space " + advice.Quote(n.Name) + ", then run the task again"
	}
	if ok && !n.Works() && n.LastSeen < b.FinishedAt { // the storage failed first
		issue.causes = append(issue.causes, a.outagesOf(n.ID)...)
	}
}

// checkLastBackup reports that the last backup of a task failed or is incomplete.
func (a *collector) checkLastBackup(p *JudgedTask, b *fsm.Backup, task model.Object) {
	t := p.Task
	issue := problem{
		impact:  ImpactAtRisk,
		object:  task,
		since:   b.FinishedAt,
		related: relatedObject(a.View.Backups.Name(), b.ID, t.Name),
		command: "bcm backup run " + advice.Quote(t.Name),
		action:  runTaskAction(t),
	}

	switch {
	case b.Status == fsm.Failed && b.Part == fsm.CopyPart:
		a.reportFailedCopy(issue, t, b)
	case b.Status == fsm.Failed:
		issue.severity = critical
		issue.kind = alerttype.BackupFailed
		issue.since = a.failingSince(p, b)
		issue.harm = a.describeBackupGap(p)
		issue.cause = withReason("Its last backup failed at "+a.formatTime(b.FinishedAt), b.Error)

		a.adviseOnFailure(&issue, b)
		a.add(issue)
	case b.Missing > 0 && b.Status == fsm.Warning && !hasAcceptedOmissions(b):
		issue.severity = warning
		issue.kind = alerttype.SourceMissing
		issue.harm = fmt.Sprintf("The last backup of task %s left out %s", t.Name, fsm.Plural(b.Missing, "source path"))
		issue.cause = capitalise(b.Error)
		issue.nextStep = acceptAdvice(b) + "Restore these paths or remove them from the task, then run it again"
		a.add(issue)
	}

	if b.Disputed {
		a.reportDisputed(issue, t, b)
		return
	}

	if b.Anomaly != "" && !b.IsUnderAttack() {
		a.add(describeAnomaly(issue, p, b))
	}

	a.checkFolders(t, b, task)
	a.checkUnreadFiles(t, b, task)
	a.checkTornData(t, b, task)
	a.checkSourceRisk(t, b, task)
}

func describeAnomaly(issue problem, p *JudgedTask, b *fsm.Backup) problem {
	issue.severity, issue.kind = critical, alerttype.BackupOdd
	issue.harm = "The last backup of task " + p.Task.Name + " may lack most of its data"
	if lacksOnlyPart(p, b) {
		issue.severity = warning
		issue.harm = "The last backup of task " + p.Task.Name + " lacks a part of what earlier ones have"
	}

	issue.cause = capitalise(b.Anomaly)
	issue.nextStep = "Check its files. Older backups are kept until you accept it"
	issue.command = "bcm backup accept " + b.ID
	issue.action = nil
	return issue
}

// lacksOnlyPart reports whether a backup is suspicious, but has most of what the last normal one had.
func lacksOnlyPart(p *JudgedTask, b *fsm.Backup) bool {
	if b.Anomaly == "" || p.Newest == nil || !p.Task.Source.Is(fsm.FileSource) {
		return false
	}

	return 2*b.Stats.Files >= p.Newest.Stats.Files && fsm.FilesAnomaly(&b.Stats, &p.Newest.Stats) == ""
}

// hasAcceptedOmissions reports whether a person has accepted all that a backup could not read.
func hasAcceptedOmissions(b *fsm.Backup) bool {
	accepted, open := b.Omissions.Split()
	return len(accepted) > 0 && !slices.ContainsFunc(open, isUnread)
}

// acceptAdvice begins the next step of an alert about what a backup lacks.
func acceptAdvice(b *fsm.Backup) string {
	if len(b.Omissions) == 0 { // the backup is from a release that listed none
		return ""
	}

	return fmt.Sprintf(`If this is expected, "bcm backup accept %s" ends the alert. `, b.ID)
}

// checkUnreadFiles reports files and folders that the last backup of a task could not read.
func (a *collector) checkUnreadFiles(t *fsm.Task, b *fsm.Backup, task model.Object) {
	if b.Status != fsm.Warning || hasAcceptedOmissions(b) {
		return
	}

	list, ok := a.View.WarningLists.Get(b.ID)
	if !ok || list.Missing <= int64(b.Missing) {
		return // [collector.checkLastBackup] reports missing source paths
	}

	paths := strings.Join(list.Paths, ", ")
	if more := list.Missing - int64(len(list.Paths)); more > 0 {
		paths += fmt.Sprintf(" and %d more", more)
	}

	p := problem{
		severity: warning,
		kind:     alerttype.FilesUnread,
		impact:   ImpactAtRisk,
		object:   task,
		since:    a.incompleteSince(b),
		related:  relatedObject(a.View.Backups.Name(), b.ID, t.Name),
		harm:     fmt.Sprintf("The last backup of task %s left out %s", t.Name, fsm.Plural(list.Missing, "path")),
		cause:    fmt.Sprintf("The agent on %s could not read: %s", model.NodeName(a.View, b.Node), paths),
		nextStep: acceptAdvice(b) + "Give the agent access to them, then run the task again",
		command:  "bcm backup run " + advice.Quote(t.Name),
		action:   runTaskAction(t),
	}
	if t.Source.Is(fsm.CommandSource) {
		p.harm = "The last backup of task " + t.Name + " may lack a part of its output"
		p.cause = "A command has failed in " + paths
		p.nextStep = acceptAdvice(b) + "Read the backup's log and correct the script, then run the task again"
	}

	a.add(p)
}

// failingSince returns the end of the first of the failures that have followed the newest good backup.
func (a *collector) failingSince(p *JudgedTask, last *fsm.Backup) table.Time {
	since := last.FinishedAt
	for b := range a.View.Backups.By("task", p.Task.ID) {
		if b.Status == fsm.Failed && b.FinishedAt > p.BackedUpAt() {
			since = min(since, b.FinishedAt)
		}
	}

	return since
}

// checkTaskNodes reports problems of tasks with the nodes that run them.
func (a *collector) checkTaskNodes() {
	for t := range a.View.Tasks.All() {
		a.checkPostCommand(t)
		a.checkRemovedNodes(t)
	}
}

// checkPostCommand reports that the command after a backup failed the last time.
func (a *collector) checkPostCommand(t *fsm.Task) {
	failure := t.CleanupFailure
	if failure == nil || len(t.Post) == 0 || !a.Sees(t) {
		return
	}

	node := model.NodeName(a.View, failure.Node)
	a.add(problem{
		severity: warning,
		kind:     alerttype.PostCommandFailed,
		impact:   ImpactOther,
		object:   model.ObjectOf(a.View.Tasks.Name(), t.ID, t.Name),
		since:    failure.At,
		related:  relatedObject(a.View.Backups.Name(), failure.Backup, t.Name),
		harm:     fmt.Sprintf("Task %s did not clean up on %s, so a service may still be stopped", t.Name, node),
		cause:    capitalise(failure.Error),
		nextStep: "Check the machine and fix the cause, then run the task again",
		command:  "bcm backup run " + advice.Quote(t.Name),
		action:   runTaskAction(t),
	})
}

// checkRemovedNodes reports a task that may only run on nodes that were removed.
func (a *collector) checkRemovedNodes(t *fsm.Task) {
	why := placement.WhyNoNodeLeft(a.View, t)
	if why == "" || !t.Enabled || !a.Sees(t) {
		return
	}

	a.add(problem{
		severity: critical,
		kind:     alerttype.TaskWithoutNode,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(a.View.Tasks.Name(), t.ID, t.Name),
		harm:     fmt.Sprintf("Task %s can't back up %s any more", t.Name, model.ClientName(a.View, t.Client)),
		cause:    capitalise(why),
		nextStep: "Choose the backup manager that has its data now. If that was reinstalled, restore its files first",
		command:  fmt.Sprintf("bcm task update %s --node NAME", advice.Quote(t.Name)),
	})
}

// incompleteSince returns the end of the first of the backups in a row, up to last, that lack files.
func (a *collector) incompleteSince(last *fsm.Backup) table.Time {
	since := last.FinishedAt
	for _, b := range a.View.GoodBackups(last.Task) {
		if len(b.Omissions) == 0 {
			break
		}
		since = min(since, b.FinishedAt)
	}

	return since
}
