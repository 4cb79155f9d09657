package command_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

func TestEnrol(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:adm", fsmtest.Enrolling("mail", ""))
	if _, ok := env.View().Clients.Get("c-mail"); ok {
		t.Fatal("the client exists before its machine has joined")
	}

	before := fsmtest.Rows(env.View())
	join := env.Joining("mail", "jt-mail", "mail", fsm.RoleClient)
	env.MustApply("system:join", join)
	changes := fsmtest.Difference(before, fsmtest.Rows(env.View()))
	for _, want := range []string{
		"+ clients/c-mail", "+ nodes/mail", "+ repositories/r-mail", "+ tasks/t-mail", "~ tokens/jt-mail",
	} {
		if !slices.ContainsFunc(changes, func(line string) bool { return strings.HasPrefix(line, want) }) {
			t.Errorf("no %q in %q", want, changes)
		}
	}

	if c, _ := env.View().Clients.Get("c-mail"); c.Node != "mail" {
		t.Errorf("the client's agent is %q", c.Node)
	}
	task, _ := env.View().Tasks.Get("t-mail")
	if task.Schedule != "nightly" || env.View().Schedules.Len() != 1 {
		t.Errorf("the task has schedule %q instead of the one that there was", task.Schedule)
	}

	after := fsmtest.Rows(env.View())
	env.MustApply("system:join", join) // because the answer was lost
	if changes := fsmtest.Difference(after, fsmtest.Rows(env.View())); len(changes) > 0 {
		t.Errorf("a repeated join changed %q", changes)
	}

	_, err := env.Try("system:join", env.Joining("other", "jt-mail", "mail", fsm.RoleClient))
	if fsm.CodeOf(err) != fsm.Unauthorized || !strings.Contains(err.Error(), "has been used") {
		t.Errorf("a second machine: got %v, want the code %q and %q in the error",
			err, fsm.Unauthorized, "has been used")
	}

	env.MustApply("user:adm", fsmtest.Enrolling("files", ""))
	again := env.Joining("mail", "jt-files", "files", fsm.RoleClient)
	again.Certificate.ID = "cert-again"
	_, err = env.Try("system:join", again)
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "agent of client mail") {
		t.Errorf("a machine with two clients: got %v, want the code %q and %q in the error",
			err, fsm.Conflict, "agent of client mail")
	}

	fsmtest.CheckInvariants(env)
}

// An existing client keeps its data and its tasks. Backup managers no longer read it.
func TestEnrolExistingClient(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Enrol("db-1", "c2")
	if task, _ := env.View().Tasks.Get("t2"); len(task.Nodes) > 0 {
		t.Errorf("the task may still only run on %v", task.Nodes)
	}

	c, _ := env.View().Clients.Get("c2")
	if c.Node != "db-1" || c.Repository != "r2" {
		t.Errorf("got %+v, want Node db-1 and Repository r2", c)
	}

	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c2",
		Managers: []string{"db-1"},
		Storages: []string{"s1"},
	})

	assign := func(id, node string) error {
		_, err := env.Try("plan:place", &command.AssignBackup{
			ID:       id,
			From:     fsm.Queued,
			Node:     node,
			Storages: []string{"s1"},
		})

		return err
	}

	env.MustApply("user:bu", &command.CreateBackup{ID: "web", Task: "t1"})
	if err := assign("wait", "b2"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a backup manager reads the paths of another machine: got %v, want the code %q", err, fsm.Conflict)
	}
	if err := assign("web", "db-1"); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("the agent reads another client: got %v, want the code %q", err, fsm.Conflict)
	}
	if err := assign("wait", "db-1"); err != nil {
		t.Fatal(err)
	}

	orders := dispatch.Orders(env.View(), "db-1")
	switch {
	case len(orders.Items) != 1:
		t.Errorf("orders.Items = %+v, want a length of 1", orders.Items)
	case orders.Items[0].Role != fsm.RoleClient:
		t.Errorf("orders.Items[0].Role = %q, want %q", orders.Items[0].Role, fsm.RoleClient)
	case orders.Items[0].Repository.Namespace != "r2":
		t.Errorf("orders.Items[0].Repository.Namespace = %q, want r2", orders.Items[0].Repository.Namespace)
	}

	for _, g := range dispatch.Orders(env.View(), "s1").Items[0].Grants {
		if g.Peer == "db-1" && (g.Namespace != "r2" || slices.Contains(g.May, fsm.MayDelete)) {
			t.Errorf("it gets the grant %+v", g)
		}
	}

	env.MustApply("node:db-1", &command.FinishBackup{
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
		if _, err := env.Try("user:root", c); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("%s: got %v, want the code %q", name, err, fsm.Invalid)
		}
	}

	env.MustApply(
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

	if j, _ := env.View().Jobs.Get("back"); j.RequestedNode != "db-1" {
		t.Errorf("it is restored to %s", j.RequestedNode)
	}

	fsmtest.CheckInvariants(env)
}

func TestRefusedEnrolments(t *testing.T) {
	change := func(id, client string, do func(*command.CreateToken)) *command.CreateToken {
		c := fsmtest.Enrolling(id, client)
		do(c)
		return c
	}

	nothing := func(*command.CreateToken) {}
	for name, c := range map[string]struct {
		cmd  *command.CreateToken
		by   string
		says string
	}{
		"shared repository": {
			cmd:  change("x", "c1", nothing),
			by:   "user:adm",
			says: "shares its repository with client mail",
		},
		"removed client": {cmd: change("x", "gone", nothing), by: "user:adm", says: "was removed"},
		"name taken":     {cmd: change("web", "", nothing), by: "user:adm", says: "client web exists already"},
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
		"has an agent":      {cmd: change("x", "c2", nothing), by: "user:adm", says: "bcm node remove name-db-1"},
		"without the right": {cmd: change("x", "", nothing), by: "user:op", says: "tokens:write"},
	} {
		env := fsmtest.Populated(t)
		env.MustApply("user:op", &command.CreateClient{ID: "c3", Name: "mail", SharedRepository: "web"})
		env.Enrol("db-1", "c2")
		before := fsmtest.Rows(env.View())

		_, err := env.Try(c.by, c.cmd)
		if err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: got %v, want an error and %q in the error", name, err, c.says)
		}
		if changes := fsmtest.Difference(before, fsmtest.Rows(env.View())); len(changes) > 0 {
			t.Errorf("%s changed %q", name, changes)
		}
	}
}

// While a client has an agent, nobody shares its repository, and the client can't be removed. When
// the agent was removed, backup managers read the client only if somebody says so.
func TestClientWithAgent(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Enrol("db-1", "c2")

	for name, cmd := range map[string]fsm.Command{
		"share its repository":    &command.CreateClient{ID: "c9", Name: "c9", SharedRepository: "db"},
		"remove the client":       &command.RemoveClient{ID: "c2"},
		"let others read it":      &command.UpdateClient{ID: "c2", Detach: true},
		"choose a backup manager": &command.UpdateTask{ID: "t2", Nodes: &[]string{"b1"}},
	} {
		if _, err := env.Try("user:op", cmd); err == nil {
			t.Errorf("it is possible to %s", name)
		}
	}

	env.MustApply("user:op", &command.RemoveNode{ID: "db-1", Force: true})
	_, err := env.Try("plan:place", &command.AssignBackup{ID: "wait", From: fsm.Queued, Node: "b2"})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a backup manager reads the paths of another machine: got %v, want the code %q", err, fsm.Conflict)
	}

	env.MustApply("user:op", &command.UpdateClient{ID: "c2", Detach: true})
	env.MustApply("plan:place", &command.AssignBackup{ID: "wait", From: fsm.Queued, Node: "b2"})
}

// A machine that was installed anew takes the place of its former agent once that is offline.
func TestEnrolAgain(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Enrol("db-1", "c2")
	env.MustApply("plan:members", &command.MarkNode{ID: "db-1", From: fsm.Online, To: fsm.Offline})
	env.MustApply("user:adm", fsmtest.Enrolling("db-2", "c2"))
	join := env.Joining("db-2", "jt-db-2", "db-2", fsm.RoleClient)
	join.Node.Name = "name-db-1"
	env.MustApply("system:join", join)

	c, _ := env.View().Clients.Get("c2")
	if c.Node != "db-2" || env.Node("db-1") != nil {
		t.Errorf("the agent is %s", c.Node)
	}

	fsmtest.CheckInvariants(env)
}

// An agent can't let the retention delete an older backup by reporting its snapshot as a new one.
func TestAgentReportsItsOwnSnapshot(t *testing.T) {
	env := fsmtest.Populated(t)
	env.Enrol("db-1", "c2")
	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c2",
		Managers: []string{"db-1"},
		Storages: []string{"s1"},
	})

	for i, snapshot := range []string{"one", "one", "two"} {
		id := "run-" + string(rune('a'+i))
		env.MustApply("user:op", &command.CreateBackup{
			ID:     id,
			Client: "db",
			Source: &fsm.Source{Paths: []string{"/srv"}},
		})

		env.MustApply("plan:place", &command.AssignBackup{
			ID:       id,
			From:     fsm.Queued,
			Node:     "db-1",
			Storages: []string{"s1"},
		})

		_, err := env.Try("node:db-1", &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: snapshot},
		})
		if want := map[int]fsm.Code{1: fsm.Denied}[i]; fsm.CodeOf(err) != want {
			t.Errorf("backup %d with snapshot %s: got %v, want the code %q", i, snapshot, err, want)
		}
	}
}
