package machine

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

// enrolling returns the command for a join token with which the machine mail enrols: a new client
// with a task, or the client with the given id.
func enrolling(id, client string) *command.CreateToken {
	e := &fsm.Enrolment{Client: client}
	if client == "" {
		e.New = &fsm.NewClient{
			ID:         "c-" + id,
			Name:       id,
			Repository: fsm.NewRepository{ID: "r-" + id, Password: []byte("sealed")},
		}

		e.Schedule = &fsm.NewSchedule{ID: "s-" + id, Name: "nightly", Cron: "0 1 * * *"}
		e.Task = &fsm.NewTask{
			ID:       "t-" + id,
			Name:     id,
			Client:   "c-" + id,
			Source:   fsm.Source{Paths: []string{"/"}},
			Schedule: "nightly",
		}
	}

	return &command.CreateToken{
		ID:        "jt-" + id,
		Kind:      fsm.JoinToken,
		Hash:      []byte(id),
		Roles:     []string{fsm.RoleClient},
		Uses:      1,
		TTL:       time.Hour,
		Enrolment: e,
	}
}

// enrol lets a machine join as the agent of a client, and marks it online.
func (l *testEnv) enrol(id, client string) {
	l.t.Helper()
	l.mustApply("user:adm", enrolling(id, client))
	l.mustApply("system:join", l.joining(id, "jt-"+id, id, fsm.RoleClient))
	l.mustApply("plan:members", &command.MarkNode{
		ID:       id,
		From:     fsm.Joining,
		To:       fsm.Online,
		LastSeen: l.now,
	})
}

func TestEnrol(t *testing.T) {
	l := populatedEnv(t)
	l.mustApply("user:adm", enrolling("mail", ""))
	if _, ok := l.view().Clients.Get("c-mail"); ok {
		t.Fatal("the client exists before its machine has joined")
	}

	before := rows(l.view())
	join := l.joining("mail", "jt-mail", "mail", fsm.RoleClient)
	l.mustApply("system:join", join)
	changes := difference(before, rows(l.view()))
	for _, want := range []string{
		"+ clients/c-mail", "+ nodes/mail", "+ repositories/r-mail", "+ tasks/t-mail", "~ tokens/jt-mail",
	} {
		if !slices.ContainsFunc(changes, func(line string) bool { return strings.HasPrefix(line, want) }) {
			t.Errorf("no %q in %q", want, changes)
		}
	}

	if c, _ := l.view().Clients.Get("c-mail"); c.Node != "mail" {
		t.Errorf("the client's agent is %q", c.Node)
	}
	task, _ := l.view().Tasks.Get("t-mail")
	if task.Schedule != "nightly" || l.view().Schedules.Len() != 1 {
		t.Errorf("the task has schedule %q instead of the one that there was", task.Schedule)
	}

	after := rows(l.view())
	l.mustApply("system:join", join) // because the answer was lost
	if changes := difference(after, rows(l.view())); len(changes) > 0 {
		t.Errorf("a repeated join changed %q", changes)
	}

	_, err := l.try("system:join", l.joining("other", "jt-mail", "mail", fsm.RoleClient))
	if fsm.CodeOf(err) != fsm.Unauthorized || !strings.Contains(err.Error(), "has been used") {
		t.Errorf("a second machine: %v", err)
	}

	l.mustApply("user:adm", enrolling("files", ""))
	again := l.joining("mail", "jt-files", "files", fsm.RoleClient)
	again.Certificate.ID = "cert-again"
	_, err = l.try("system:join", again)
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "agent of client mail") {
		t.Errorf("a machine with two clients: %v", err)
	}

	checkInvariants(l)
}

// An existing client keeps its data and its tasks. Backup managers no longer read it.
func TestEnrolExistingClient(t *testing.T) {
	l := populatedEnv(t)
	l.enrol("db-1", "c2")
	if task, _ := l.view().Tasks.Get("t2"); len(task.Nodes) > 0 {
		t.Errorf("the task may still only run on %v", task.Nodes)
	}

	c, _ := l.view().Clients.Get("c2")
	if c.Node != "db-1" || c.Repository != "r2" {
		t.Errorf("%+v", c)
	}

	l.mustApply("plan:assign", &command.PutAssignment{
		Client:   "c2",
		Managers: []string{"db-1"},
		Storages: []string{"s1"},
	})

	assign := func(id, node string) error {
		_, err := l.try("plan:place", &command.AssignBackup{
			ID:       id,
			From:     fsm.Queued,
			Node:     node,
			Storages: []string{"s1"},
		})

		return err
	}

	l.mustApply("user:bu", &command.CreateBackup{ID: "web", Task: "t1"})
	if err := assign("wait", "b2"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a backup manager reads the paths of another machine: %v", err)
	}
	if err := assign("web", "db-1"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("the agent reads another client: %v", err)
	}
	if err := assign("wait", "db-1"); err != nil {
		t.Fatal(err)
	}

	orders := dispatch.Orders(l.view(), "db-1")
	if len(orders.Items) != 1 ||
		orders.Items[0].Role != fsm.RoleClient ||
		orders.Items[0].Repository.Namespace != "r2" {
		t.Errorf("%+v", orders.Items)
	}

	for _, g := range dispatch.Orders(l.view(), "s1").Items[0].Grants {
		if g.Peer == "db-1" && (g.Namespace != "r2" || slices.Contains(g.May, fsm.MayDelete)) {
			t.Errorf("it gets the grant %+v", g)
		}
	}

	l.mustApply("node:db-1", &command.FinishBackup{
		ID:      "wait",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-db"},
	})

	for name, c := range map[string]*command.CreateJob{
		"another client's backup": {Kind: fsm.RestoreJob, Backup: "done", Restore: fsm.Restore{Target: "/r"}},
		"maintenance":             {Kind: fsm.VerifyJob, Repository: "r2"},
		"pruning":                 {Kind: fsm.PruneJob, Repository: "r2"},
	} {
		c.ID, c.Node = "job", "db-1"
		if _, err := l.try("user:root", c); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("%s: %v", name, err)
		}
	}

	l.mustApply(
		"user:ru",
		&command.CreateJob{
			ID:      "back",
			Kind:    fsm.RestoreJob,
			Backup:  "wait",
			Restore: fsm.Restore{Origin: true},
		},
		&command.CreateJob{
			ID:      "elsewhere",
			Kind:    fsm.RestoreJob,
			Backup:  "wait",
			Node:    "b1",
			Restore: fsm.Restore{Target: "/r"},
		},
	)

	if j, _ := l.view().Jobs.Get("back"); j.RequestedNode != "db-1" {
		t.Errorf("it is restored to %s", j.RequestedNode)
	}

	checkInvariants(l)
}

func TestRefusedEnrolments(t *testing.T) {
	change := func(id, client string, do func(*command.CreateToken)) *command.CreateToken {
		c := enrolling(id, client)
		do(c)
		return c
	}

	nothing := func(*command.CreateToken) {}
	for name, c := range map[string]struct {
		cmd  *command.CreateToken
		by   string
		says string
	}{
		"shared repository": {change("x", "c1", nothing), "user:adm", "shares its repository with client mail"},
		"removed client":    {change("x", "gone", nothing), "user:adm", "was removed"},
		"name taken":        {change("web", "", nothing), "user:adm", "client web exists already"},
		"task's name taken": {
			cmd:  change("x", "", func(c *command.CreateToken) { c.Enrolment.Task.Name = "db dump" }),
			by:   "user:adm",
			says: "task db dump exists already",
		},
		"no such schedule": {
			cmd:  change("x", "", func(c *command.CreateToken) { c.Enrolment.Task.Schedule = "hourly" }),
			by:   "user:adm",
			says: `no schedule "hourly"`,
		},
		"relative path": {
			cmd:  change("x", "", func(c *command.CreateToken) { c.Enrolment.Task.Source.Paths = []string{"srv"} }),
			by:   "user:adm",
			says: "not an absolute path",
		},
		"two machines": {
			cmd:  change("x", "", func(c *command.CreateToken) { c.Uses = 2 }),
			by:   "user:adm",
			says: "one agent",
		},
		"with other roles": {
			cmd: change("x", "", func(c *command.CreateToken) {
				c.Roles = []string{fsm.RoleClient, fsm.RoleStorage}
			}),
			by:   "user:adm",
			says: "can't be combined",
		},
		"for a backup manager": {
			cmd:  change("x", "", func(c *command.CreateToken) { c.Roles = []string{fsm.RoleBackupManager} }),
			by:   "user:adm",
			says: "bcm client enroll",
		},
		"for no client": {
			cmd:  change("x", "", func(c *command.CreateToken) { c.Enrolment = nil }),
			by:   "user:adm",
			says: "bcm client enroll",
		},
		"has an agent":      {change("x", "c2", nothing), "user:adm", "bcm node remove name-db-1"},
		"without the right": {change("x", "", nothing), "user:op", "tokens:write"},
	} {
		l := populatedEnv(t)
		l.mustApply("user:op", &command.CreateClient{ID: "c3", Name: "mail", SharedRepository: "web"})
		l.enrol("db-1", "c2")
		before := rows(l.view())

		_, err := l.try(c.by, c.cmd)
		if err == nil || !strings.Contains(err.Error(), c.says) {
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
	l := populatedEnv(t)
	l.enrol("db-1", "c2")

	for name, cmd := range map[string]fsm.Command{
		"share its repository":    &command.CreateClient{ID: "c9", Name: "c9", SharedRepository: "db"},
		"remove the client":       &command.RemoveClient{ID: "c2"},
		"let others read it":      &command.UpdateClient{ID: "c2", Detach: true},
		"choose a backup manager": &command.UpdateTask{ID: "t2", Nodes: &[]string{"b1"}},
	} {
		if _, err := l.try("user:op", cmd); err == nil {
			t.Errorf("it is possible to %s", name)
		}
	}

	l.mustApply("user:op", &command.RemoveNode{ID: "db-1", Force: true})
	_, err := l.try("plan:place", &command.AssignBackup{ID: "wait", From: fsm.Queued, Node: "b2"})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a backup manager reads the paths of another machine: %v", err)
	}

	l.mustApply("user:op", &command.UpdateClient{ID: "c2", Detach: true})
	l.mustApply("plan:place", &command.AssignBackup{ID: "wait", From: fsm.Queued, Node: "b2"})
}

// A machine that was installed anew takes the place of its former agent once that is offline.
func TestEnrolAgain(t *testing.T) {
	l := populatedEnv(t)
	l.enrol("db-1", "c2")
	l.mustApply("plan:members", &command.MarkNode{ID: "db-1", From: fsm.Online, To: fsm.Offline})
	l.mustApply("user:adm", enrolling("db-2", "c2"))
	join := l.joining("db-2", "jt-db-2", "db-2", fsm.RoleClient)
	join.Node.Name = "name-db-1"
	l.mustApply("system:join", join)

	c, _ := l.view().Clients.Get("c2")
	if c.Node != "db-2" || l.node("db-1") != nil {
		t.Errorf("the agent is %s", c.Node)
	}

	checkInvariants(l)
}

// Managers that don't know a value refuse a command with it, so others must not write it.
func TestValuesHaveVersions(t *testing.T) {
	l := populatedEnv(t)
	rule := fsm.JobRules[fsm.DrillJob]
	defer func() { fsm.JobRules[fsm.DrillJob] = rule }()

	newer := rule
	newer.Since = fsm.Version
	fsm.JobRules[fsm.DrillJob] = newer
	values := []fsm.Command{
		&command.CreateToken{Kind: fsm.JoinToken, Roles: []string{fsm.RoleClient}},
		&command.JoinNode{Node: fsm.NewNode{Roles: []string{fsm.RoleStorage, fsm.RoleClient}}},
		&command.UpdateNode{ID: "b1", Roles: &fsm.RoleNames{fsm.RoleClient}},
		&command.CreateJob{Kind: fsm.DrillJob, Backup: "done"},
	}

	for _, cmd := range values {
		if err := CheckVersion(l.view(), cmd); fsm.CodeOf(err) != fsm.Unavailable {
			t.Errorf("%T with a value of the next version: %v", cmd, err)
		}
	}

	for _, cmd := range []fsm.Command{
		&command.CreateToken{Kind: fsm.JoinToken, Roles: fsm.Roles()[:4]},
		&command.CreateJob{Kind: fsm.VerifyJob, Backup: "done"},
	} {
		if err := CheckVersion(l.view(), cmd); err != nil {
			t.Errorf("%T with old values: %v", cmd, err)
		}
	}

	l.upgrade()
	for _, cmd := range values {
		if err := CheckVersion(l.view(), cmd); err != nil {
			t.Errorf("%T: %v", cmd, err)
		}
	}
}

// The agent of a client tries every command that there is during a backup of its own, each at the
// moment when it was possible for its author. It changes nothing but what the log has about itself.
func TestAgentOfClientChangesNothingElse(t *testing.T) {
	whole := raised(t)
	state := fork(newTestEnv(t).view())
	tried := make(map[string]bool)
	for i, e := range whole.log {
		cmd, err := DecodeCommand(e)
		if err != nil {
			t.Fatal(err)
		}

		if i > 0 {
			l := &testEnv{
				t:     t,
				state: fork(state.Now()),
				log:   slices.Clip(whole.log[:i]),
				now:   e.At,
			}

			l.mustApply("system:test", enrolling("spy", ""))
			l.mustApply("system:join", l.joining("spy", "jt-spy", "spy", fsm.RoleClient))
			l.mustApply("plan:members", &command.MarkNode{
				ID:       "spy",
				From:     fsm.Joining,
				To:       fsm.Online,
				LastSeen: l.now,
			})

			l.mustApply("plan:assign", &command.PutAssignment{Client: "c-spy", Managers: []string{"spy"}})
			l.mustApply("plan:schedule", &command.CreateBackup{
				ID:     "spying",
				Client: "spy",
				Source: &fsm.Source{Paths: []string{"/"}},
			})

			l.mustApply("plan:place", &command.AssignBackup{ID: "spying", From: fsm.Queued, Node: "spy"})
			l.mustApply("node:spy", &command.StartBackup{ID: "spying", Attempt: 1})
			before := rows(l.view())
			_, err := l.try("node:spy", cmd)

			changes := difference(before, rows(l.view()))
			if len(changes) > 0 || err == nil {
				t.Errorf("%s: %v, and changed %q", e.Kind, err, changes)
			}

			tried[e.Kind] = true
		}

		if _, err := state.Replay(uint64(i+1), e); err != nil {
			t.Fatal(err)
		}
	}

	for _, k := range kinds {
		if !tried[k.Name] && k.Name != "cluster.init" {
			t.Errorf("%s was not tried", k.Name)
		}
	}
}

// An agent can't let the retention delete an older backup by reporting its snapshot as a new one.
func TestAgentReportsItsOwnSnapshot(t *testing.T) {
	l := populatedEnv(t)
	l.enrol("db-1", "c2")
	l.mustApply("plan:assign", &command.PutAssignment{
		Client:   "c2",
		Managers: []string{"db-1"},
		Storages: []string{"s1"},
	})

	for i, snapshot := range []string{"one", "one", "two"} {
		id := "run-" + string(rune('a'+i))
		l.mustApply("user:op", &command.CreateBackup{
			ID:     id,
			Client: "db",
			Source: &fsm.Source{Paths: []string{"/srv"}},
		})

		l.mustApply("plan:place", &command.AssignBackup{
			ID:       id,
			From:     fsm.Queued,
			Node:     "db-1",
			Storages: []string{"s1"},
		})

		_, err := l.try("node:db-1", &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: snapshot},
		})
		if want := map[int]fsm.Code{1: fsm.Denied}[i]; fsm.CodeOf(err) != want {
			t.Errorf("backup %d with snapshot %s: %v", i, snapshot, err)
		}
	}
}
