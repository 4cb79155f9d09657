package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamclient"
	"bcm/fsm/table"
)

// firstReadPatience is how long the first read of a server's results may take before there is an alert.
const firstReadPatience = 15 * time.Minute

// maxServerNotices bounds the hints about the tasks of one server. The list of protection has them all.
const maxServerNotices = 100

// serverCheck collects the problems of the backups of one SEP sesam server.
type serverCheck struct {
	*collector
	serverFacts
	node    model.Object
	notices int
}

// checkServerBackups reports the problems of a server's results, datastores and tasks. They wait for the first
// read of the results, so that they share one message.
func (a *collector) checkServerBackups(s *fsm.SesamServer) {
	c := &serverCheck{collector: a, serverFacts: factsOf(a.View, s, a.Now)}
	c.node = model.ObjectOf(a.View.Nodes.Name(), s.ID, c.name)

	version, _ := a.View.Settings.Get(fsm.VersionSetting)
	upgradedAt := fsm.ValueOf(version).UpdatedAt
	awaitsResults := s.FirstResultsAt == 0 && len(unreadLists(s, fsm.CanResults, fsm.CanTasks)) == 0 &&
		table.At(a.Now).Sub(max(s.CreatedAt, upgradedAt)) < firstReadPatience

	// An upgrade must not interrupt the alerts about failed tasks.
	if s.Disabled || awaitsResults && s.CreatedAt >= upgradedAt {
		return
	}

	if !awaitsResults && a.Access.May(fsm.NodesRead) {
		c.checkReads()
		c.checkDatastores()
	}
	if a.Access.May(fsm.BackupsRead) {
		c.checkTasks()
	}
}

// checkReads reports a server that answers, but whose lists are unreadable or old.
func (c *serverCheck) checkReads() {
	p := problem{
		severity: warning,
		kind:     alerttype.ServerUnread,
		impact:   ImpactAtRisk,
		object:   c.node,
		harm:     "Missing backups of " + c.name + " may go unnoticed",
		cause:    c.doubt.Reason,
		nextStep: "Check the server",
		command:  "bcm server check " + advice.Quote(c.name),
	}

	switch unread := unreadLists(c.server, evidenceLists...); {
	case !c.server.Reachable(): // [collector.checkNode] reports it
		return
	case len(unread) > 0:
		p.cause += " " + capitalise(c.server.MissingCapabilities[unread[0]])
	case p.cause != "":
	case !c.knowsSpace():
		p.harm, p.cause = "A full datastore of "+c.name+" may go unnoticed", withReason("Its datastores can't be read",
			c.server.MissingCapabilities[fsm.CanDatastores])
	default:
		return
	}

	c.add(p)
}

// checkTasks reports new problems one by one, and those from before the first read together.
func (c *serverCheck) checkTasks() {
	clients := judgeServer(ProtectionInput{
		View:    c.View,
		Cluster: c.Cluster,
		Now:     c.Now,
		Sees:    c.Sees,
	}, c.server)
	var backlog, withoutTask []string

	for _, client := range clients {
		if client.Client.Retired || !c.View.Owns(c.server.ID, client.Client.Name) { // [collector.checkMoves] has those
			continue
		}

		inBacklog := false
		for i := range client.Tasks {
			inBacklog = c.checkRemoteTask(&client.Tasks[i]) || inBacklog
		}

		switch {
		case inBacklog:
			backlog = append(backlog, client.Client.Name)
		case len(client.Tasks) > 0, client.Remote.IsLost():
		case c.hadTasks(client.Client):
			c.reportLostTasks(client.Client)
		case client.Remote.CreatedAt <= c.server.FirstResultsAt:
			withoutTask = append(withoutTask, client.Client.Name)
		}
	}

	if len(backlog) > 0 { // clients without tasks don't suffice, since many are hypervisors
		c.reportBacklog(slices.Concat(backlog, withoutTask), len(clients))
	}
}

// hadTasks reports whether the cluster has seen runs of a client within a year, and no task of it is left.
func (c *serverCheck) hadTasks(client *fsm.Client) bool {
	hasHistory := false
	for back := range 12 {
		month := c.Now.AddDate(0, -back, 1-c.Now.Day()).Format(fsm.MonthLayout)
		hasHistory = hasHistory || c.View.History.Has(month+"/"+client.ID)
	}

	isItsTask := func(task *fsm.RemoteObject) bool { // it may be hidden
		return task.Parent == client.Name && !sesamclient.IsRemoved(c.server, task.Name, task.Facts.Enabled)
	}

	return hasHistory &&
		!slices.ContainsFunc(slices.Collect(model.ObjectsOf(c.View, c.server.ID, fsm.ServerTask)), isItsTask)
}

func (c *serverCheck) reportLostTasks(client *fsm.Client) {
	c.add(problem{
		severity: warning,
		kind:     alerttype.ClientWithoutTask,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(c.View.Clients.Name(), client.ID, client.Name),
		harm:     fmt.Sprintf("%s is no longer backed up on %s", client.Name, c.name),
		cause:    "It has no task any more",
		nextStep: "Give it a task on the server, or retire it",
		command:  "bcm client update " + advice.Quote(c.name+"/"+client.Name) + " --retired",
	})
}

func (c *serverCheck) reportBacklog(names []string, total int) {
	verb := "need"
	if len(names) == 1 {
		verb = "needs"
	}

	c.add(problem{
		severity: warning,
		kind:     alerttype.ServerBacklog,
		impact:   ImpactAtRisk,
		object:   c.node,
		since:    c.server.FirstResultsAt,
		harm:     fmt.Sprintf("%d of %s %s attention on %s", len(names), fsm.Plural(total, "client"), verb, c.name),
		cause:    "The problems of " + joinNames(names) + " began before the cluster first read the server's results",
		nextStep: "Mend their tasks on the server, or retire the clients that need no backups",
		command:  "bcm protection list --origin " + advice.Quote(c.name),
	})
}

// checkRemoteTask reports the problems of a task, and returns whether it has one that belongs to the backlog.
func (c *serverCheck) checkRemoteTask(t *JudgedTask) (inBacklog bool) {
	first, failedAnew := c.server.FirstResultsAt, false
	if t.failure != nil {
		failedAnew = t.failure.At > first || t.Remote.CreatedAt > first
		inBacklog = !failedAnew
		c.reportFailure(t, inBacklog)
	}

	if t.Remote.Facts.Enabled {
		c.reportFailedCopies(t)
	}

	if t.Status == Protected || t.Remote.Runs == nil || first == 0 {
		return inBacklog
	}

	switch anomaly := model.ForeignAnomaly(c.server, t.Remote); {
	case anomaly == "":
	case t.Remote.Runs.Full.At <= first:
		inBacklog = true
	default:
		c.reportShrunk(t, anomaly)
	}

	isUnchanged := !failedAnew && max(t.goodAt, KnownSince(t.Remote), c.alteredAt(t.Remote)) <= first &&
		c.server.MaxAges[t.Name] == 0
	isOverdue := t.TooOldAt != 0 && t.TooOldAt <= c.server.ResultsAt
	isIdle := t.Stopped != "" || t.TooOldAt == 0 && len(unreadLists(c.server, fsm.CanEvents, fsm.CanSchedules)) == 0

	switch {
	case isUnchanged && (isIdle || isOverdue && t.TooOldAt <= first):
		return true
	case isOverdue:
		c.checkRemoteAge(*t)
	case t.chainFault != nil && t.chainFault.code != HasResults:
		if c.isOldFault(t, failedAnew) {
			return true
		}
		c.reportChain(t)
	case isIdle && c.notices < maxServerNotices:
		c.notices++
		c.checkRemoteAge(*t)
	}

	return inBacklog
}

// isOldFault reports whether the fault in a chain belongs to the backlog. Incremental backups don't end that.
func (c *serverCheck) isOldFault(t *JudgedTask, failedAnew bool) bool {
	since := t.chainFault.since
	if since == 0 { // the full backup has vanished, which alters the task, or was never there
		since = KnownSince(t.Remote)
	}

	return !failedAnew && max(since, c.alteredAt(t.Remote)) <= c.server.FirstResultsAt
}

// alteredAt returns the newest [fsm.RemoteObject.AlteredAt] of a task, its client and its schedules.
func (c *serverCheck) alteredAt(task *fsm.RemoteObject) table.Time {
	client, _ := c.View.RemoteObject(task.Server, fsm.ServerClient, task.Parent)
	at := max(task.AlteredAt, fsm.ValueOf(client).AlteredAt)
	for _, name := range task.Schedules {
		schedule, _ := c.View.RemoteObject(task.Server, fsm.ServerSchedule, name)
		at = max(at, fsm.ValueOf(schedule).AlteredAt)
	}

	return at
}

// checkRemoteAge applies the checks of the cluster's own tasks, as of the last read.
func (c *serverCheck) checkRemoteAge(t JudgedTask) {
	m := t.Remote
	t.Task = &fsm.Task{
		Meta:    m.Meta,
		Name:    c.name + "/" + m.Name,
		Client:  m.Parent,
		Enabled: m.Facts.Enabled,
	}
	t.Task.MaxAge = c.server.MaxAges[m.Name]
	t.Task.CreatedAt = KnownSince(m)

	then := collector{AlertInput: c.AlertInput}
	then.Now = c.server.ResultsAt.Time()
	then.checkTask(&t, nil)
	c.items = append(c.items, then.items...)
}

// adviseStart makes the start of a server's task the next step of a problem.
func (a *collector) adviseStart(p *problem, task *fsm.RemoteObject) {
	p.nextStep = "Look for the cause on the SEP sesam server, then start the task again"
	p.command = "bcm server run " + advice.Quote(model.NodeName(a.View, task.Server)) + " " + advice.Quote(task.Name)
	p.action = postAction("Run task", fsm.BackupsRun, "/v1/nodes/"+task.Server+"/start",
		map[string]any{"task": task.Name})

	if task.Runs != nil && task.Runs.UnfinishedSince != 0 {
		p.cause = sentence(p.cause) + " " + describeUnfinished(task.Runs)
	}
}

func (c *serverCheck) reportFailure(t *JudgedTask, inBacklog bool) {
	p := problem{
		severity: critical,
		kind:     alerttype.BackupFailed,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(c.View.Tasks.Name(), t.ID, t.Name),
		since:    t.failure.At,
		harm:     fmt.Sprintf("The newest data of task %s on %s is not backed up", t.Name, c.name),
		cause:    "Its last backup failed",
	}

	if t.failedLevel != "" {
		p.harm = fmt.Sprintf("Task %s on %s lacks its %s backup", t.Name, c.name, t.failedLevel)
		p.cause = fmt.Sprintf("Its last %s backup failed", t.failedLevel)
	}
	if t.failure.Status == model.UnknownOnServer {
		p.severity = warning
		p.harm = fmt.Sprintf("The newest data of task %s on %s may not be backed up", t.Name, c.name)
		p.cause = "The server reports an unknown state for its last backup"
	}

	move := c.View.MoveOf(c.server.ID, t.Remote.Parent)
	if fsm.ValueOf(move.TaskOn(c.server.ID, t.Name)).Error != "" {
		p.causes = alertIDs(c.node.Kind, c.node.ID, alerttype.MoveUnfinished)
	}
	if inBacklog {
		p.causes = alertIDs(c.node.Kind, c.node.ID, alerttype.ServerBacklog)
	}

	p.cause = withReason(p.cause, t.failure.Message)
	c.adviseStart(&p, t.Remote)
	c.add(p)
}

func (c *serverCheck) reportChain(t *JudgedTask) {
	p := problem{
		severity: critical,
		kind:     alerttype.BackupOverdue,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(c.View.Tasks.Name(), t.ID, t.Name),
		since:    t.chainFault.since,
		harm:     fmt.Sprintf("Task %s on %s needs a full backup", t.Name, c.name),
		cause:    t.chainFault.reason,
	}
	if t.failure != nil {
		p.causes = alertIDs(p.object.Kind, p.object.ID, alerttype.BackupFailed)
	}

	c.adviseStart(&p, t.Remote)
	c.add(p)
}

func (c *serverCheck) reportFailedCopies(t *JudgedTask) {
	failed := failedCopies(t.Remote)
	if len(failed) == 0 {
		return
	}

	var pools []string
	for _, copies := range failed {
		pools = append(pools, cmp.Or(copies.Pool, "another pool"))
	}

	c.add(problem{
		severity: warning,
		kind:     alerttype.CopyFailed,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(c.View.Tasks.Name(), t.ID, t.Name),
		since:    failed[0].Failure.At,
		harm:     fmt.Sprintf("Backups of task %s on %s are not copied to %s", t.Name, c.name, joinNames(pools)),
		cause:    withReason("A copy has failed or was cancelled", failed[0].Failure.Message),
		nextStep: "Look at the migration on the SEP sesam server, and start it again",
	})
}

func (c *serverCheck) reportShrunk(t *JudgedTask, anomaly string) {
	c.add(problem{
		severity: critical,
		kind:     alerttype.BackupOdd,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(c.View.Tasks.Name(), t.ID, t.Name),
		since:    t.Remote.Runs.Full.ShrunkAt,
		harm:     fmt.Sprintf("The last full backup of task %s on %s may lack most of its data", t.Name, c.name),
		cause:    capitalise(anomaly),
		nextStep: "Check saveset " + t.Remote.Runs.Full.Saveset + " on the server. If it is right, accept it",
		command:  "bcm backup accept " + advice.Quote(model.NewestFullID(t.Remote)),
	})
}

// describeServerOutage sets the harm of an offline server, which names its clients.
func (a *collector) describeServerOutage(p *problem, n *fsm.Node, offline string) {
	var clients []string
	for m := range model.ObjectsOf(a.View, n.ID, fsm.ServerClient) {
		if a.Sees(m) && a.View.Owns(n.ID, m.Name) {
			clients = append(clients, m.Name)
		}
	}

	p.harm = fmt.Sprintf("%s may get no backups, because %s %s", fsm.Plural(len(clients), "client"), n.Name, offline)
	if len(clients) > 0 && a.Access.May(fsm.DataRead) {
		p.cause = strings.TrimSpace(sentence(p.cause) + " It backs up " + joinNames(table.SortedSet(clients)))
	}
	if len(clients) == 0 {
		p.impact = ImpactOther
		p.harm = fmt.Sprintf("%s can't be managed here, because it %s", n.Name, offline)
	}
}
