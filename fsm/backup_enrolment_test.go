package fsm

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// enrolling returns the command for a join token with which the machine mail enrols: a new client
// with a task, or the client with the given id.
func enrolling(id, client string) *CreateToken {
	e := &Enrolment{Client: client}
	if client == "" {
		e.New = &CreateClient{ID: "c-" + id, Name: id, Repository: NewRepository{ID: "r-" + id, Password: []byte("sealed")}}
		e.Schedule = &CreateSchedule{ID: "s-" + id, Name: "nightly", Cron: "0 1 * * *"}
		e.Task = &CreateTask{ID: "t-" + id, Name: id, Client: "c-" + id, Source: Source{Paths: []string{"/"}}, Schedule: "nightly"}
	}
	return &CreateToken{ID: "jt-" + id, Kind: JoinToken, Hash: []byte(id), Roles: []string{RoleClient}, Uses: 1, TTL: time.Hour, Enrols: e}
}

// enrol lets a machine join as the own agent of a client, and marks it online.
func (l *lab) enrol(id, client string) {
	l.t.Helper()
	l.do("user:adm", enrolling(id, client))
	l.do("system:join", l.joining(id, "jt-"+id, id, RoleClient))
	l.do("plan:members", &MarkNode{ID: id, From: Joining, To: Online, LastSeen: l.now})
}

func TestEnrol(t *testing.T) {
	l := furnished(t)
	l.do("user:adm", enrolling("mail", ""))
	if _, ok := l.view().Clients.Get("c-mail"); ok {
		t.Fatal("the client exists before its machine has joined")
	}
	before := rows(l.view())
	join := l.joining("mail", "jt-mail", "mail", RoleClient)
	l.do("system:join", join)
	changes := difference(before, rows(l.view()))
	for _, want := range []string{"+ clients/c-mail", "+ nodes/mail", "+ repositories/r-mail", "+ tasks/t-mail", "~ tokens/jt-mail"} {
		if !slices.ContainsFunc(changes, func(line string) bool { return strings.HasPrefix(line, want) }) {
			t.Errorf("no %q in %q", want, changes)
		}
	}
	if c, _ := l.view().Clients.Get("c-mail"); c.Node != "mail" {
		t.Errorf("the client's agent is %q", c.Node)
	}
	if task, _ := l.view().Tasks.Get("t-mail"); task.Schedule != "nightly" || l.view().Schedules.Len() != 1 {
		t.Errorf("the task has schedule %q instead of the one that there was", task.Schedule)
	}
	after := rows(l.view())
	l.do("system:join", join) // because the answer was lost
	if changes := difference(after, rows(l.view())); len(changes) > 0 {
		t.Errorf("a repeated join changed %q", changes)
	}
	if _, err := l.try("system:join", l.joining("other", "jt-mail", "mail", RoleClient)); CodeOf(err) != Unauthorized || !strings.Contains(err.Error(), "has been used") {
		t.Errorf("a second machine: %v", err)
	}
	l.do("user:adm", enrolling("files", ""))
	again := l.joining("mail", "jt-files", "files", RoleClient)
	again.Certificate.ID = "cert-again"
	if _, err := l.try("system:join", again); CodeOf(err) != Conflict || !strings.Contains(err.Error(), "agent of client mail") {
		t.Errorf("a machine with two clients: %v", err)
	}
	sound(l)
}

// An existing client keeps its data and its tasks. Backup managers no longer read it.
func TestEnrolExistingClient(t *testing.T) {
	l := furnished(t)
	l.enrol("db-1", "c2")
	if task, _ := l.view().Tasks.Get("t2"); len(task.Nodes) > 0 {
		t.Errorf("the task may still only run on %v", task.Nodes)
	}
	if c, _ := l.view().Clients.Get("c2"); c.Node != "db-1" || c.Repository != "r2" {
		t.Errorf("%+v", c)
	}
	l.do("plan:assign", &PutAssignment{Client: "c2", Managers: []string{"db-1"}, Storages: []string{"s1"}})
	assign := func(id, node string) error {
		_, err := l.try("plan:place", &AssignBackup{ID: id, From: Queued, Node: node, Storages: []string{"s1"}})
		return err
	}
	l.do("user:bu", &CreateBackup{ID: "web", Task: "t1"})
	if err := assign("wait", "b2"); CodeOf(err) != Conflict {
		t.Errorf("a backup manager reads the paths of another machine: %v", err)
	}
	if err := assign("web", "db-1"); CodeOf(err) != Conflict {
		t.Errorf("the agent reads another client: %v", err)
	}
	if err := assign("wait", "db-1"); err != nil {
		t.Fatal(err)
	}
	orders := l.view().Orders("db-1")
	if len(orders.Items) != 1 || orders.Items[0].Role != RoleClient || orders.Items[0].Repository.Namespace != "r2" {
		t.Errorf("%+v", orders.Items)
	}
	for _, g := range l.view().Orders("s1").Items[0].Grants {
		if g.Peer == "db-1" && (g.Namespace != "r2" || slices.Contains(g.May, MayDelete)) {
			t.Errorf("it gets the grant %+v", g)
		}
	}
	l.do("node:db-1", &FinishBackup{ID: "wait", Attempt: 1, Outcome: Outcome{Status: Succeeded, Snapshot: "snap-db"}})
	for name, c := range map[string]*CreateJob{
		"another client's backup": {Kind: RestoreJob, Backup: "done", Restore: Restore{Target: "/r"}},
		"maintenance":             {Kind: VerifyJob, Repository: "r2"},
		"pruning":                 {Kind: PruneJob, Repository: "r2"},
	} {
		c.ID, c.Node = "job", "db-1"
		if _, err := l.try("user:root", c); CodeOf(err) != Invalid {
			t.Errorf("%s: %v", name, err)
		}
	}
	l.do("user:ru", &CreateJob{ID: "back", Kind: RestoreJob, Backup: "wait", Restore: Restore{Origin: true}},
		&CreateJob{ID: "elsewhere", Kind: RestoreJob, Backup: "wait", Node: "b1", Restore: Restore{Target: "/r"}})
	if j, _ := l.view().Jobs.Get("back"); j.Wish != "db-1" {
		t.Errorf("it is restored to %s", j.Wish)
	}
	sound(l)
}

func TestRefusedEnrolments(t *testing.T) {
	change := func(id, client string, do func(*CreateToken)) *CreateToken {
		c := enrolling(id, client)
		do(c)
		return c
	}
	nothing := func(*CreateToken) {}
	for name, c := range map[string]struct {
		cmd  *CreateToken
		by   string
		says string
	}{
		"shared repository":    {change("x", "c1", nothing), "user:adm", "shares its repository with client mail"},
		"removed client":       {change("x", "gone", nothing), "user:adm", "was removed"},
		"name taken":           {change("web", "", nothing), "user:adm", "client web exists already"},
		"task's name taken":    {change("x", "", func(c *CreateToken) { c.Enrols.Task.Name = "db dump" }), "user:adm", "task db dump exists already"},
		"no such schedule":     {change("x", "", func(c *CreateToken) { c.Enrols.Task.Schedule = "hourly" }), "user:adm", `no schedule "hourly"`},
		"relative path":        {change("x", "", func(c *CreateToken) { c.Enrols.Task.Source.Paths = []string{"srv"} }), "user:adm", "not an absolute path"},
		"two machines":         {change("x", "", func(c *CreateToken) { c.Uses = 2 }), "user:adm", "one agent"},
		"with other roles":     {change("x", "", func(c *CreateToken) { c.Roles = []string{RoleClient, RoleStorage} }), "user:adm", "can't be combined"},
		"for a backup manager": {change("x", "", func(c *CreateToken) { c.Roles = []string{RoleBackupManager} }), "user:adm", "bcm client enroll"},
		"for no client":        {change("x", "", func(c *CreateToken) { c.Enrols = nil }), "user:adm", "bcm client enroll"},
		"has an agent":         {change("x", "c2", nothing), "user:adm", "bcm node remove name-db-1"},
		"without the right":    {change("x", "", nothing), "user:op", "tokens:write"},
	} {
		l := furnished(t)
		l.do("user:op", &CreateClient{ID: "c3", Name: "mail", Share: "web"})
		l.enrol("db-1", "c2")
		before := rows(l.view())
		if _, err := l.try(c.by, c.cmd); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", name, err)
		}
		if changes := difference(before, rows(l.view())); len(changes) > 0 {
			t.Errorf("%s changed %q", name, changes)
		}
	}
}

// While a client has an agent, nobody shares its repository, and the client can't be removed. When
// the agent was removed, backup managers read the client only if somebody says so.
func TestClientWithAgent(t *testing.T) {
	l := furnished(t)
	l.enrol("db-1", "c2")
	for name, cmd := range map[string]Command{
		"share its repository":    &CreateClient{ID: "c9", Name: "c9", Share: "db"},
		"remove the client":       &RemoveClient{ID: "c2"},
		"let others read it":      &UpdateClient{ID: "c2", Detach: true},
		"choose a backup manager": &UpdateTask{ID: "t2", Nodes: &[]string{"b1"}},
	} {
		if _, err := l.try("user:op", cmd); err == nil {
			t.Errorf("it is possible to %s", name)
		}
	}
	l.do("user:op", &RemoveNode{ID: "db-1", Force: true})
	if _, err := l.try("plan:place", &AssignBackup{ID: "wait", From: Queued, Node: "b2"}); CodeOf(err) != Conflict {
		t.Errorf("a backup manager reads the paths of another machine: %v", err)
	}
	l.do("user:op", &UpdateClient{ID: "c2", Detach: true})
	l.do("plan:place", &AssignBackup{ID: "wait", From: Queued, Node: "b2"})
}

// A machine that was installed anew takes the place of its former agent once that is offline.
func TestEnrolAgain(t *testing.T) {
	l := furnished(t)
	l.enrol("db-1", "c2")
	l.do("plan:members", &MarkNode{ID: "db-1", From: Online, To: Offline})
	l.do("user:adm", enrolling("db-2", "c2"))
	join := l.joining("db-2", "jt-db-2", "db-2", RoleClient)
	join.Node.Name = "name-db-1"
	l.do("system:join", join)
	if c, _ := l.view().Clients.Get("c2"); c.Node != "db-2" || l.node("db-1") != nil {
		t.Errorf("the agent is %s", c.Node)
	}
	sound(l)
}

// Managers that don't know a value refuse a command with it, so others must not write it.
func TestValuesHaveVersions(t *testing.T) {
	l := furnished(t)
	rule := jobRules[DrillJob]
	defer func() { jobRules[DrillJob] = rule }()
	newer := rule
	newer.since = Version
	jobRules[DrillJob] = newer
	values := []Command{
		&CreateToken{Kind: JoinToken, Roles: []string{RoleClient}},
		&JoinNode{Node: NewNode{Roles: []string{RoleStorage, RoleClient}}},
		&UpdateNode{ID: "b1", Roles: &RoleNames{RoleClient}},
		&CreateJob{Kind: DrillJob, Backup: "done"},
	}
	for _, cmd := range values {
		if err := l.view().Permits(cmd); CodeOf(err) != Unavailable {
			t.Errorf("%T with a value of the next version: %v", cmd, err)
		}
	}
	for _, cmd := range []Command{&CreateToken{Kind: JoinToken, Roles: Roles()[:4]}, &CreateJob{Kind: VerifyJob, Backup: "done"}} {
		if err := l.view().Permits(cmd); err != nil {
			t.Errorf("%T with old values: %v", cmd, err)
		}
	}
	l.upgrade()
	for _, cmd := range values {
		if err := l.view().Permits(cmd); err != nil {
			t.Errorf("%T: %v", cmd, err)
		}
	}
}

// The agent of a client tries every command that there is during a backup of its own, each at the
// moment when it was possible for its author. It changes nothing but what the log has about itself.
func TestAgentOfClientChangesNothingElse(t *testing.T) {
	whole := raised(t)
	state, tried := fork(newLab(t).view()), make(map[string]bool)
	for i, e := range whole.log {
		cmd, err := e.Command()
		if err != nil {
			t.Fatal(err)
		}
		if i > 0 {
			l := &lab{t: t, state: fork(state.Now()), log: slices.Clip(whole.log[:i]), now: e.At}
			l.do("system:test", enrolling("spy", ""))
			l.do("system:join", l.joining("spy", "jt-spy", "spy", RoleClient))
			l.do("plan:members", &MarkNode{ID: "spy", From: Joining, To: Online, LastSeen: l.now})
			l.do("plan:assign", &PutAssignment{Client: "c-spy", Managers: []string{"spy"}})
			l.do("plan:schedule", &CreateBackup{ID: "spying", Client: "spy", Source: &Source{Paths: []string{"/"}}})
			l.do("plan:place", &AssignBackup{ID: "spying", From: Queued, Node: "spy"})
			l.do("node:spy", &StartBackup{ID: "spying", Attempt: 1})
			before := rows(l.view())
			_, err := l.try("node:spy", cmd)
			if changes := difference(before, rows(l.view())); len(changes) > 0 || err == nil {
				t.Errorf("%s: %v, and changed %q", e.Kind, err, changes)
			}
			tried[e.Kind] = true
		}
		if _, err := state.Replay(uint64(i+1), e); err != nil {
			t.Fatal(err)
		}
	}
	for _, k := range kinds {
		if !tried[k.name] && k.name != "cluster.init" {
			t.Errorf("%s was not tried", k.name)
		}
	}
}

// An agent can't let the retention delete an older backup by reporting its snapshot as a new one.
func TestAgentReportsItsOwnSnapshot(t *testing.T) {
	l := furnished(t)
	l.enrol("db-1", "c2")
	l.do("plan:assign", &PutAssignment{Client: "c2", Managers: []string{"db-1"}, Storages: []string{"s1"}})
	for i, snapshot := range []string{"one", "one", "two"} {
		id := "run-" + string(rune('a'+i))
		l.do("user:op", &CreateBackup{ID: id, Client: "db", Source: &Source{Paths: []string{"/srv"}}})
		l.do("plan:place", &AssignBackup{ID: id, From: Queued, Node: "db-1", Storages: []string{"s1"}})
		_, err := l.try("node:db-1", &FinishBackup{ID: id, Attempt: 1, Outcome: Outcome{Status: Succeeded, Snapshot: snapshot}})
		if want := map[int]Code{1: Denied}[i]; CodeOf(err) != want {
			t.Errorf("backup %d with snapshot %s: %v", i, snapshot, err)
		}
	}
}
