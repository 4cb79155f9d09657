package machine

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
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
			l := populatedEnv(t)
			l.mustApply("user:adm", &list)

			for by, cmd := range map[string]fsm.Command{
				"user:ru": restore(),
				"user:bu": &command.CreateBackup{ID: "b9", Task: "t1"},
				"user:op": &command.UpdateTask{ID: "t1", Level: ptr(fsm.Full)},
			} {
				if _, err := l.try(by, cmd); fsm.CodeOf(err) != fsm.Denied {
					t.Errorf("%s by %s: %v", KindOf(cmd), by, err)
				}
			}

			if _, err := l.try("user:ru", &command.CancelJob{ID: "restore"}); fsm.CodeOf(err) != fsm.Denied {
				t.Errorf("cancelled: %v", err)
			}

			l.mustApply("user:bu", &command.CreateBackup{ID: "b8", Task: "t2", Slot: l.now}) // another client
			with := list
			with.Users = []string{"ru"}
			with.Groups = []string{fsm.Operators}
			l.mustApply("user:adm", &with)
			l.mustApply("user:ru", restore())
			l.mustApply("user:op", &command.UpdateTask{ID: "t1", Level: ptr(fsm.Full)})
			l.mustApply("user:root", &command.UpdateTask{ID: "t1", Level: ptr(fsm.Incremental)})
			l.mustApply("plan:place", &command.AssignJob{ID: "j9", From: fsm.Queued, Node: "b1"})

			_, err := l.try("user:bu", &command.CreateBackup{ID: "b9", Task: "t1"})
			if fsm.CodeOf(err) != fsm.Denied {
				t.Errorf("a user who is not on the list: %v", err)
			}

			l.mustApply("user:adm", &command.RemoveACL{Noun: list.Noun, Object: list.Object})
			l.mustApply("user:bu", &command.CreateBackup{ID: "b9", Task: "t1"})
			checkInvariants(l)
		})
	}
}

func TestBadAccessLists(t *testing.T) {
	l := populatedEnv(t)
	l.mustApply(
		"user:root",
		&command.CreateGroup{
			ID:     "g-lists",
			Name:   "Lists",
			Rank:   50,
			Rights: []fsm.Right{fsm.GroupsWrite},
		},
		&command.CreateUser{
			ID:       "u-li",
			Name:     "li",
			Groups:   []string{"Lists"},
			Password: "hash",
		},
	)

	l.mustApply("user:adm", &command.PutACL{Noun: "clients", Object: "c1", Users: []string{"ru"}})
	for name, c := range map[string]struct {
		by   string
		cmd  fsm.Command
		want fsm.Code
	}{
		"no such kind":   {"user:adm", &command.PutACL{Noun: "nodes", Object: "b1"}, fsm.Invalid},
		"no such object": {"user:adm", &command.PutACL{Noun: "clients", Object: "nobody"}, fsm.NotFound},
		"no such user": {
			by:   "user:adm",
			cmd:  &command.PutACL{Noun: "clients", Object: "web", Users: []string{"nobody"}},
			want: fsm.Invalid,
		},
		"no such group": {
			by:   "user:adm",
			cmd:  &command.PutACL{Noun: "clients", Object: "web", Groups: []string{"nobody"}},
			want: fsm.Invalid,
		},
		"without the right": {
			by:   "user:op",
			cmd:  &command.PutACL{Noun: "clients", Object: "db", Users: []string{"op"}},
			want: fsm.Denied,
		},
		"oneself onto it": {
			by:   "user:li",
			cmd:  &command.PutACL{Noun: "clients", Object: "web", Users: []string{"li"}},
			want: fsm.Denied,
		},
		"away with it": {"user:li", &command.RemoveACL{Noun: "clients", Object: "web"}, fsm.Denied},
		"has none":     {"user:adm", &command.RemoveACL{Noun: "clients", Object: "db"}, fsm.NotFound},
		"changed since": {
			by:   "user:adm",
			cmd:  &command.PutACL{Noun: "clients", Object: "web", IfIndex: 1},
			want: fsm.Precondition,
		},
		"gone since": {
			by:   "user:adm",
			cmd:  &command.PutACL{Noun: "clients", Object: "db", IfIndex: 1},
			want: fsm.Precondition,
		},
	} {
		before := l.view().ACLs.Len()
		_, err := l.try(c.by, c.cmd)
		if fsm.CodeOf(err) != c.want || l.view().ACLs.Len() != before {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// An access list is removed with its object.
func TestAccessListsAreRemovedWithObjects(t *testing.T) {
	l := populatedEnv(t)
	l.mustApply(
		"user:adm",
		&command.CreateClient{
			ID:         "c3",
			Name:       "new",
			Repository: fsm.NewRepository{ID: "r3", Password: []byte("sealed")},
		},
		&command.CreateTask{
			ID:     "t9",
			Name:   "new",
			Client: "new",
			Source: fsm.Source{Paths: []string{"/x"}},
		},
		&command.PutACL{Noun: "clients", Object: "new"},
		&command.PutACL{Noun: "tasks", Object: "new"},
		&command.PutACL{Noun: "repositories", Object: "new"},
		&command.RemoveTask{ID: "t9"},
		&command.RemoveClient{ID: "c3"},
	)

	if n := l.view().ACLs.Len(); n != 0 {
		t.Errorf("%d lists are left", n)
	}
}

// Users who share a repository can read all data in it, so all of its access lists apply to
// them.
func TestAccessListsGuardSharedRepositories(t *testing.T) {
	for _, list := range []command.PutACL{{Noun: "clients", Object: "web"}, {Noun: "repositories", Object: "r1"}} {
		l := populatedEnv(t)
		share := func(id string) *command.CreateClient {
			return &command.CreateClient{
				ID:               id,
				Name:             id,
				SharedRepository: "r1",
				Placement:        fsm.Placement{Spread: fsm.SpreadSite},
				Copies:           3,
			}
		}

		l.mustApply("user:adm", &list)
		if _, err := l.try("user:op", share("c7")); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("%s: %v", list.Noun, err)
		}

		list.Users = []string{"op"}
		l.mustApply("user:adm", &list)
		l.mustApply("user:op", share("c8"))
		l.mustApply("user:adm", &command.PutACL{Noun: "clients", Object: "c8"})

		whole := &command.CreateJob{
			ID:         "j8",
			Kind:       fsm.RestoreJob,
			Repository: "r1",
			Snapshot:   "any",
			Node:       "b1",
			Restore:    fsm.Restore{Target: "/r"},
		}
		if _, err := l.try("user:op", whole); fsm.CodeOf(err) != fsm.Denied {
			t.Errorf("restoring a snapshot that may belong to another client: %v", err)
		}

		checkInvariants(l)
	}
}

// Rows about a hidden object are hidden as well, even when the object is gone.
func TestGuardsOfRowsAboutObjects(t *testing.T) {
	l := populatedEnv(t)
	l.mustApply("user:adm", &command.PutACL{Noun: "clients", Object: "web", Users: []string{"ru"}})
	l.mustApply("user:root", &command.CreateTask{
		ID:     "t7",
		Name:   "brief",
		Client: "web",
		Source: fsm.Source{Paths: []string{"/x"}},
	}, &command.RemoveTask{ID: "t7"},
		&command.PutACL{Noun: "tasks", Object: "t1"}, &command.RemoveACL{Noun: "tasks", Object: "t1"})

	if _, err := l.try("user:root", &command.CreateBackup{ID: "b9", Task: "web logs"}); err == nil {
		t.Fatal("two backups of a task at once")
	}

	v := l.view()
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

// A server's object is hidden with the cluster's object of the same name. Runs of a task
// that is gone are hidden by every list.
func TestGuardsOfServerObjects(t *testing.T) {
	l := serverEnv(t)
	l.mustApply(
		"user:adm",
		&command.PutACL{Noun: "clients", Object: "web"},
		&command.PutACL{Noun: "schedules", Object: "nightly"},
		&command.PutACL{Noun: "tasks", Object: "web files"},
	)

	l.mustApply("node:m1", &command.ObserveObjects{
		Server:  "v1",
		Kind:    fsm.ServerTask,
		Objects: []fsm.Observed{{Name: "of web", Parent: "web"}, {Name: "of db", Parent: "db"}},
	})

	v := l.view()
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
