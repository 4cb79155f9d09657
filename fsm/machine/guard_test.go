package machine_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// Users who are not on a list can do nothing with the object that it guards. Users on the
// list or with a high rank can, and an object without a list is open.
func TestAccessListsAreEnforced(t *testing.T) {
	restore := func() fsm.Command {
		return &command.CreateJob{
			ID:      "j9",
			Kind:    fsm.RestoreJob,
			Backup:  "done",
			Node:    "b1",
			Restore: fsm.Restore{Target: "/r"},
		}
	}

	for name, list := range map[string]command.PutACL{
		"client":     {Noun: "clients", Object: "web"},
		"task":       {Noun: "tasks", Object: "web files"},
		"repository": {Noun: "repositories", Object: "r1"},
	} {
		t.Run(name, func(t *testing.T) {
			env := fsmtest.Populated(t)
			env.MustApply("user:adm", &list)

			for by, cmd := range map[string]fsm.Command{
				"user:ru": restore(),
				"user:bu": &command.CreateBackup{ID: "b9", Task: "t1"},
				"user:op": &command.UpdateTask{ID: "t1", Level: new(fsm.Full)},
			} {
				if _, err := env.Try(by, cmd); fsm.CodeOf(err) != fsm.Denied {
					t.Errorf("%s by %s: got %v, want the code %q", machine.KindOf(cmd), by, err, fsm.Denied)
				}
			}

			if _, err := env.Try("user:ru", &command.CancelJob{ID: "restore"}); fsm.CodeOf(err) != fsm.Denied {
				t.Errorf("cancelled: got %v, want the code %q", err, fsm.Denied)
			}

			env.MustApply("user:bu", &command.CreateBackup{ID: "b8", Task: "t2", Slot: env.Now}) // another client
			with := list
			with.Users = []string{"ru"}
			with.Groups = []string{fsm.Operators}
			env.MustApply("user:adm", &with)
			env.MustApply("user:ru", restore())
			env.MustApply("user:op", &command.UpdateTask{ID: "t1", Level: new(fsm.Full)})
			env.MustApply("user:root", &command.UpdateTask{ID: "t1", Level: new(fsm.Incremental)})
			env.MustApply("plan:place", &command.AssignJob{ID: "j9", From: fsm.Queued, Node: "b1"})

			_, err := env.Try("user:bu", &command.CreateBackup{ID: "b9", Task: "t1"})
			if fsm.CodeOf(err) != fsm.Denied {
				t.Errorf("a user who is not on the list: got %v, want the code %q", err, fsm.Denied)
			}

			env.MustApply("user:adm", &command.RemoveACL{Noun: list.Noun, Object: list.Object})
			env.MustApply("user:bu", &command.CreateBackup{ID: "b9", Task: "t1"})
			fsmtest.CheckInvariants(env)
		})
	}
}

// Users who share a repository can read all data in it, so all of its access lists apply to
// them.
func TestAccessListsGuardSharedRepositories(t *testing.T) {
	for _, list := range []command.PutACL{{Noun: "clients", Object: "web"}, {Noun: "repositories", Object: "r1"}} {
		env := fsmtest.Populated(t)
		share := func(id string) *command.CreateClient {
			return &command.CreateClient{
				ID:               id,
				Name:             id,
				SharedRepository: "r1",
				Placement:        fsm.Placement{Spread: fsm.SpreadSite},
				Copies:           3,
			}
		}

		env.MustApply("user:adm", &list)
		if _, err := env.Try("user:op", share("c7")); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("%s: got %v, want the code %q", list.Noun, err, fsm.Denied)
		}

		list.Users = []string{"op"}
		env.MustApply("user:adm", &list)
		env.MustApply("user:op", share("c8"))
		env.MustApply("user:adm", &command.PutACL{Noun: "clients", Object: "c8"})

		whole := &command.CreateJob{
			ID:         "j8",
			Kind:       fsm.RestoreJob,
			Repository: "r1",
			Snapshot:   "any",
			Node:       "b1",
			Restore:    fsm.Restore{Target: "/r"},
		}
		if _, err := env.Try("user:op", whole); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("restoring a snapshot that may belong to another client: got %v, want the code %q",
				err, fsm.Denied)
		}

		fsmtest.CheckInvariants(env)
	}
}

// Rows about a hidden object are hidden as well, even when the object is gone.
func TestGuardsOfRowsAboutObjects(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:adm", &command.PutACL{Noun: "clients", Object: "web", Users: []string{"ru"}})
	env.MustApply("user:root", &command.CreateTask{
		ID:     "t7",
		Name:   "brief",
		Client: "web",
		Source: fsm.Source{Paths: []string{"/x"}},
	}, &command.RemoveTask{ID: "t7"},
		&command.PutACL{Noun: "tasks", Object: "t1"}, &command.RemoveACL{Noun: "tasks", Object: "t1"})

	if _, err := env.Try("user:root", &command.CreateBackup{ID: "b9", Task: "web logs"}); err == nil {
		t.Fatal("two backups of a task at once")
	}

	v := env.View()
	aud, _ := v.Users.Find("aud")
	adm, _ := v.Users.Find("adm")
	hidden := map[string]bool{
		"clients/c1":      true,
		"repositories/r1": true,
		"tasks/t1":        true,
		"tasks/t3":        true,
		"tasks/t7":        true,
		"backups/done":    true,
		"backups/live":    true,
		"jobs/restore":    true,
		"jobs/verify":     true,
		"assignments/c1":  true,
		"acls/clients/c1": true,
		"acls/tasks/t1":   true,
	}

	seen := make(map[string]bool)
	for e := range v.Events.All() {
		about := e.Object.Noun + "/" + e.Object.ID
		seen[about] = true
		want := hidden[about] || e.Result != ""
		if barred := v.BlockingACL(aud, v.GuardsOf(e)...) != nil; barred != want {
			t.Errorf("%s of %s: hidden is %v", e.Action, about, barred)
		}
		if v.BlockingACL(adm, v.GuardsOf(e)...) != nil {
			t.Errorf("%s of %s is hidden from an administrator", e.Action, about)
		}
	}

	for about := range hidden {
		if !seen[about] && about != "repositories/r1" && about != "assignments/c1" {
			t.Errorf("no audit row is about %s", about)
		}
	}

	for name, row := range map[string]any{
		"repository": must(v.Repositories.Get("r1")),
		"assignment": must(v.Assignments.Get("c1")),
		"list":       must(v.ACLs.Get("clients/c1")),
		"job":        must(v.Jobs.Get("verify")),
		"approval":   &fsm.Approval{Object: fsm.ObjectRef{Noun: "tasks", ID: "t1"}},
	} {
		if v.BlockingACL(aud, v.GuardsOf(row)...) == nil {
			t.Errorf("the %s is not hidden", name)
		}
	}
}

// A list also hides the objects that have its name on a server when the list is made. Runs of a task
// that is gone are hidden by every list.
func TestGuardsOfServerObjects(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.Observe(fsm.ServerSchedule, fsm.Observed{Name: "nightly"})
	env.Observe(fsm.ServerTask,
		fsm.Observed{Name: "of web", Parent: "web"},
		fsm.Observed{Name: "of db", Parent: "db"},
		fsm.Observed{Name: "web files", Parent: "db"})

	env.MustApply(
		"user:adm",
		&command.PutACL{Noun: "clients", Object: "web"},
		&command.PutACL{Noun: "schedules", Object: "nightly"},
		&command.PutACL{Noun: "tasks", Object: "web files"},
	)

	v := env.View()
	aud, _ := v.Users.Find("aud")
	for _, c := range []struct {
		kind         fsm.RemoteKind
		name, parent string
		hidden       bool
	}{
		{fsm.ServerClient, "web", "", true},
		{fsm.ServerClient, "db", "", false},
		{fsm.ServerClient, "there alone", "", false},
		{fsm.ServerTask, "x", "web", true},
		{fsm.ServerTask, "x", "db", false},
		{fsm.ServerTask, "web files", "db", true},
		{fsm.ServerSchedule, "nightly", "", true},
		{fsm.ServerSchedule, "x", "", false},
		{fsm.ServerUser, "web", "", false},
		{fsm.ServerACL, "clients/web", "", true},
		{fsm.ServerACL, "clients/db", "", false},
		{fsm.ServerResult, "1", "of web", true},
		{fsm.ServerResult, "2", "of db", false},
		{fsm.ServerResult, "3", "gone", true},
	} {
		m := &fsm.RemoteObject{
			Server:   "v1",
			Kind:     c.kind,
			Observed: fsm.Observed{Name: c.name, Parent: c.parent},
		}
		if hidden := v.BlockingACL(aud, v.GuardsOf(m)...) != nil; hidden != c.hidden {
			t.Errorf("%s %s of %q: hidden is %v", c.kind, c.name, c.parent, hidden)
		}
	}

	said := fsm.SummariseSteps([]fsm.Step{{Do: fsm.CreateStep, Kind: fsm.ServerACL, Name: "clients/web"}})
	if said != "create acl clients" {
		t.Errorf("the audit trail says %q", said)
	}
}

func must[T any](row *T, ok bool) *T {
	if !ok {
		panic("the lab has no such row")
	}
	return row
}
