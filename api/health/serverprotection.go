package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamclient"
	"bcm/fsm/table"
)

// serverEvaluator computes the protection of the clients of a SEP sesam server. Its time is that of the last
// complete read, since a later backup can't be known. So its verdicts don't depend on the clock.
type serverEvaluator struct {
	evaluator
	serverFacts
	schedules map[string]*ageLimit // by name
}

// judgeServerRows returns the clients among the rows of a server, by name.
func judgeServerRows(v *fsm.View, facts serverFacts, rows []*fsm.RemoteObject) []JudgedClient {
	e := &serverEvaluator{
		evaluator:   evaluator{ProtectionInput: ProtectionInput{View: v}, now: facts.server.ResultsAt},
		serverFacts: facts,
		schedules:   map[string]*ageLimit{},
	}

	clients, tasks := map[string]*fsm.RemoteObject{}, map[string][]*fsm.RemoteObject{}
	for _, m := range rows {
		switch m.Kind {
		case fsm.ServerClient:
			clients[m.Name] = m
		case fsm.ServerTask:
			if !sesamclient.IsRemoved(facts.server, m.Name, m.Facts.Enabled) {
				tasks[m.Parent] = append(tasks[m.Parent], m)
			}
		default:
			e.schedules[m.Name] = newAgeLimit(model.ForeignSchedule(v, m), m.Period)
		}
	}

	for name := range tasks {
		if clients[name] == nil {
			clients[name] = unlistedClient(facts.server.ID, name)
		}
	}

	all := make([]JudgedClient, 0, len(clients))
	for _, name := range slices.Sorted(maps.Keys(clients)) {
		all = append(all, e.judgeClient(clients[name], tasks[name]))
	}

	return all
}

// unlistedClient stands for a client that a task names but the server doesn't list, so that the task is judged.
func unlistedClient(server, name string) *fsm.RemoteObject {
	return &fsm.RemoteObject{
		ID:       fsm.RemoteObjectID(server, fsm.ServerClient, name),
		Server:   server,
		Kind:     fsm.ServerClient,
		Observed: fsm.Observed{Name: cmp.Or(name, "(unknown client)"), Facts: fsm.Facts{Enabled: true}},
	}
}

func (e *serverEvaluator) judgeClient(m *fsm.RemoteObject, tasks []*fsm.RemoteObject) JudgedClient {
	c := JudgedClient{Client: model.ForeignClient(e.View, m), Remote: m, Tasks: make([]JudgedTask, len(tasks))}
	slices.SortFunc(tasks, func(a, b *fsm.RemoteObject) int { return strings.Compare(a.Name, b.Name) })
	hasBackup := slices.ContainsFunc(tasks, func(t *fsm.RemoteObject) bool {
		return t.Runs != nil && t.Runs.GoodAt != 0
	})

	for i, task := range tasks {
		t := &c.Tasks[i]
		t.ID = task.ID
		t.Name = task.Name
		t.Remote = task

		switch {
		case c.Client.Retired:
			t.Status, t.goodAt = Retired, fsm.ValueOf(task.Runs).GoodAt
		case task.Runs != nil && e.now != 0:
			e.judgeTask(t, m, hasBackup)
		case e.doubt == Gap{}:
			t.record(AtRisk, Gap{HasResults, t.Name, "The results of " + t.Name + " have not been read yet."})
		}

		if task.Facts.Enabled && !c.Client.Retired {
			t.failure, t.failedLevel = e.failureOf(task)
		}

		e.recordDoubt(&t.Verdict)
	}

	kept, _ := e.View.KeptClients.Get(m.ID)
	c.hasLostTasks = fsm.ValueOf(kept).Lost
	if !e.View.Owns(m.Server, m.Name) {
		c.movedText = "It has moved to another server."
	}

	e.summarise(&c)

	return c
}

// summarise derives the verdict of a client from its tasks.
func (f *serverFacts) summarise(c *JudgedClient) {
	c.Verdict, c.BackedUpAt = Verdict{}, 0
	_, lacksTasks := f.server.MissingCapabilities[fsm.CanTasks]

	switch {
	case c.Client.Retired:
		c.worsen(Retired, cmp.Or(c.movedText, "It is retired."))
	case c.Remote.IsLost():
		c.record(Unprotected, Gap{Code: HasTask, Reason: "It is gone from the server. bcm has kept its definition."})
	case c.hasLostTasks:
		c.record(AtRisk, Gap{Code: HasTask, Reason: "Some of its tasks are gone. bcm has kept their definitions."})
	}

	if c.Status != Retired && !c.Remote.IsLost() && len(c.Tasks) == 0 && !lacksTasks && f.server.ResultsAt != 0 {
		c.record(Unprotected, Gap{Code: HasTask, Reason: "No task backs it up."})
	}

	f.recordDoubt(&c.Verdict)
	c.includeTasks()

	if c.Reason != f.doubt.Reason && !c.Status.NeedsNoAction() {
		c.Reason = "As the server reports it: " + c.Reason
	}
}

func (f *serverFacts) recordDoubt(v *Verdict) {
	if f.doubt != (Gap{}) && v.Status != Retired {
		v.record(AtRisk, f.doubt)
	}
}

// failureOf returns the failure that no success has mended, or nil. The level is "" for that of the last run.
func (e *serverEvaluator) failureOf(task *fsm.RemoteObject) (*fsm.RunFailure, fsm.Level) {
	state := fsm.Status(task.State)

	switch {
	case task.Runs != nil && task.Runs.Failure.Status != "":
		return &task.Runs.Failure, ""
	case task.Runs != nil:
		return failureOfLevel(task.Runs)
	case state == fsm.Failed || state == model.UnknownOnServer:
		return &fsm.RunFailure{Status: state}, ""
	}

	return nil, ""
}

func (e *serverEvaluator) judgeTask(t *JudgedTask, client *fsm.RemoteObject, clientHasBackup bool) {
	runs := t.Remote.Runs
	t.goodAt, t.futureAt = runs.GoodAt, runs.FutureAt
	e.setDeadline(t, client)

	note := func(code Evidence, status ProtectionStatus, reason string) {
		if status.Rank() <= Overdue.Rank() && runs.UnfinishedSince != 0 {
			reason += " " + sentence(describeUnfinished(runs))
		}
		t.record(status, Gap{code, t.Name, reason})
	}

	if t.goodAt == 0 {
		var failedAt table.Time
		if runs.Failure.Status != "" {
			failedAt = cmp.Or(runs.Failure.At, e.server.FirstResultsAt)
		}

		status, reason := e.checkFirstBackup(t, failedAt, clientHasBackup)
		note(HasBackup, status, reason)

		return
	}

	if anomaly := model.ForeignAnomaly(e.server, t.Remote); anomaly != "" {
		note(Accepted, AtRisk, fmt.Sprintf("The newest full backup of %s is suspicious: %s. "+
			"If that is right, run bcm backup accept %s.", t.Name, anomaly, advice.Quote(model.NewestFullID(t.Remote))))
	}

	status, reason := e.checkRecent(t)
	note(Recent, status, reason)

	fault := e.judgeChain(t)
	if fault != nil && fault.status != status { // one reason is enough for an overdue task
		t.chainFault = fault
		note(fault.code, fault.status, fault.reason)
	}

	status, reason = e.checkScheduled(t)
	if status != Protected && t.Stopped == "" && len(t.Remote.Schedules) > 0 {
		reason = fmt.Sprintf("No schedule with known times starts %s. Set a limit: bcm task update %s --max-age 2d.",
			t.Name, advice.Quote(e.name+"/"+t.Name))
	}

	note(Scheduled, status, reason)
}

func describeUnfinished(runs *fsm.RunSummary) string {
	return "A run has been unfinished since " + formatTime(runs.UnfinishedSince)
}

// setDeadline sets the earliest deadline of a task's schedules, and says whether somebody has stopped the task.
// Disabled schedules count only if it has no other.
func (e *serverEvaluator) setDeadline(t *JudgedTask, client *fsm.RemoteObject) {
	m := t.Remote
	from := cmp.Or(t.goodAt, KnownSince(m))
	isRunning := func(name string) bool { return e.schedules[name] == nil || e.schedules[name].schedule.Enabled }
	anyRunning := slices.ContainsFunc(m.Schedules, isRunning)

	for _, name := range m.Schedules {
		limit := e.schedules[name]
		if limit != nil && limit.schedule.Enabled == anyRunning {
			t.TooOldAt = table.Earliest(t.TooOldAt, limit.deadlineAfter(from.Time()))
		}
	}

	interval := sesamclient.IntervalOf(e.View.Tables, m)
	if interval > 0 && t.goodAt != 0 {
		t.TooOldAt = from.Add(interval + max(missedSlotGrace, interval/8)) // months differ in length
	}
	if age := e.server.MaxAges[m.Name]; age > 0 {
		t.TooOldAt = from.Add(age)
	}

	switch {
	case !m.Facts.Enabled:
		t.Stopped = "it is disabled"
	case !client.Facts.Enabled:
		t.Stopped = "its client is disabled"
	case len(m.Schedules) > 0 && !anyRunning && interval == 0:
		t.Stopped = "its schedule " + m.Schedules[0] + " is disabled"
	}
}

// KnownSince returns the earliest time at which an object of a server is known to have existed.
func KnownSince(m *fsm.RemoteObject) table.Time {
	since := table.Earliest(m.CreatedAt, m.Changed)
	if m.Runs != nil {
		return table.Earliest(since, m.Runs.FirstAt)
	}

	return since
}

// isStandIn reports whether a client of the grid seems to exist only for the access list of a server's client.
func isStandIn(v *fsm.View, c *fsm.Client) bool {
	for server := range v.Servers.All() {
		if _, ok := v.RemoteObject(server.ID, fsm.ServerClient, c.Name); ok {
			return v.Backups.Count("client", c.ID) == 0
		}
	}

	return false
}
