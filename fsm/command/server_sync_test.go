package command_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// Objects that an order created on a server belong to the cluster at once. If the cluster
// no longer wants them by then, it removes them. Objects that it only disabled stay the
// server's own.
func TestUnwantedObjectsOfAnOrderAreRemoved(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed)}, &command.CreateUser{
		ID:       "u-x",
		Name:     "brief",
		Groups:   []string{fsm.Operators},
		Password: "hash",
	})

	env.MustApply("plan:sync", &command.CreateSync{
		ID:       "s1",
		Server:   "v1",
		Revision: sesamsync.Revision(env.View().Tables),
		Steps:    sesamsync.Differences(env.View(), env.Server()),
	})

	env.MustApply("plan:sync", &command.AssignJob{ID: "s1", From: fsm.Queued, Node: "m1"})
	env.MustApply("user:adm", &command.RemoveUser{ID: "u-x"})
	env.CarryOut(env.Order("s1").Steps)
	env.MustApply("node:m1", &command.FinishJob{ID: "s1", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})

	if got := env.Steps(); !slices.Equal(got, []string{"remove user brief"}) {
		t.Errorf("steps: got %q, want %q", got, []string{"remove user brief"})
	}
}

// A password that a server has accepted is not sent again because the server refused
// another one. The server may refuse a password that was used before.
func TestFailedOrdersKeepTheirProgress(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.PairOp()
	env.MustApply(
		"user:adm",
		&command.UpdateServer{ID: "v1", Mode: new(fsm.Managed)},
		&command.CreateUser{
			ID:       "u-x",
			Name:     "x",
			Groups:   []string{fsm.Operators},
			Password: "hash",
		},
		&command.CreateUser{
			ID:       "u-y",
			Name:     "y",
			Groups:   []string{fsm.Operators},
			Password: "hash",
		},
	)

	env.Sync("s1")
	env.MustApply(
		"user:adm",
		&command.UpdateUser{ID: "u-x", Password: new("hash2"), Secret: []byte("for x")},
		&command.UpdateUser{ID: "u-y", Password: new("hash2"), Secret: []byte("for y")},
	)

	for _, order := range []struct {
		id     string
		undone []int32
		left   []string
	}{
		// from an agent that does not report which steps failed
		{"s2", nil, []string{"change user x password", "change user y password"}},
		{"s3", []int32{1}, []string{"change user y password"}},
		{"s4", []int32{0}, []string{"change user y password"}},
	} {
		env.MustApply("plan:sync", &command.CreateSync{
			ID:       order.id,
			Server:   "v1",
			Revision: sesamsync.Revision(env.View().Tables),
			Steps:    sesamsync.Differences(env.View(), env.Server()),
		})

		env.MustApply("plan:sync", &command.AssignJob{ID: order.id, From: fsm.Queued, Node: "m1"})
		env.MustApply("node:m1", &command.FinishJob{
			ID:      order.id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Failed, Error: "too simple", UndoneSteps: order.undone},
		})

		if got := env.Steps(); !slices.Equal(got, order.left) {
			t.Errorf("after %s: got %q, want %q", order.id, got, order.left)
		}
	}
}

// The cluster counts as the author of its own changes on a server, until somebody else
// changes the object there.
func TestChangesByTheCluster(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.PairOp()
	by := func() string {
		m, _ := env.View().RemoteObject("v1", fsm.ServerUser, "bu")
		return m.ChangedBy
	}

	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed)})
	env.Sync("s1")
	there, _ := env.View().RemoteObject("v1", fsm.ServerUser, "bu")
	same := there.Observed
	same.ChangedBy, same.Doc = "", []byte(`{"seen":"anew"}`)
	env.Observe(fsm.ServerUser, same)
	env.MustApply("user:adm", &command.UpdateUser{ID: "u-bu", Enabled: new(false)})

	if len(env.Steps()) != 1 || by() != fsm.OriginCluster {
		t.Errorf("after a change in the cluster, the steps are %q and the object was changed by %q", env.Steps(), by())
	}

	same.Changed = env.Now
	env.Observe(fsm.ServerUser, same)
	if by() != "" {
		t.Errorf("after a change on the server, the object was changed by %q", by())
	}
}

func TestManagedServerIsSynced(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.PairOp() // its account stays disabled
	managed, alone := fsm.Managed, fsm.Standalone
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: &managed})
	want := []string{
		"disable user local enabled", // withdrawals come first
		"disable group Tape enabled",
		"create group Night shift",
		"create user adm",
		"create user bu",
		"create user night",
		"create user off",
		"create user root2",
		"create user ru",
	}

	// root is the server's own
	got := slices.DeleteFunc(env.Steps(), func(s string) bool { return s == "create user root" })
	if !slices.Equal(got, want) {
		t.Fatalf("steps:\n%s", strings.Join(got, "\n"))
	}

	env.Sync("s1")
	if left := env.Steps(); len(left) > 0 {
		t.Fatalf("left: got %v, want none", left)
	}

	env.MustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})
	for _, stale := range []fsm.Command{
		&command.CreateSync{
			ID:       "s9",
			Server:   "v1",
			Revision: 0,
			Steps:    []fsm.Step{{Do: fsm.RemoveStep, Kind: fsm.ServerUser, Name: "op"}},
		},
		&command.RecordDrift{ID: "v1", Revision: 0},
	} {
		env.Expect("plan:sync", stale, fsm.Conflict, "revision")
	}

	env.MustApply("user:adm", &command.RemoveUser{ID: "u-bu"})
	got = env.Steps()
	if !slices.Equal(got, []string{"remove user bu"}) || sesamsync.Revision(env.View().Tables) == 0 {
		t.Errorf("steps for a user that the cluster created there: %v at revision %d",
			got, sesamsync.Revision(env.View().Tables))
	}
	if _, err := env.Try("user:adm", &command.RemoveNode{ID: "v1"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("removed while managed: got %v, want the code %q", err, fsm.Conflict)
	}

	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: &alone})
	s := env.Server()
	if s.Sync.ReachedRevision != 0 || s.Mode != fsm.Standalone {
		t.Errorf("handed back: got %+v, want s.Sync.ReachedRevision 0 and Mode %q", s, fsm.Standalone)
	}
}

func TestServerPasswordsAreDeliveredOnce(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.PairOp()
	managed := fsm.Managed
	env.MustApply(
		"user:adm",
		&command.CreateUser{
			ID:       "u-x",
			Name:     "x",
			Groups:   []string{fsm.Operators},
			Password: "hash",
			Secret:   []byte("sealed"),
		},
		&command.CreateUser{
			ID:       "u-bcm",
			Name:     "bcm",
			Groups:   []string{fsm.Operators},
			Password: "hash",
			Secret:   []byte("sealed"),
		},
	)

	if env.View().Passwords.Len() != 1 {
		t.Error("a password waits for a server that never has the user")
	}

	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: &managed})
	hash := "hash2"
	env.MustApply("user:adm", &command.UpdateUser{ID: "u-x", Password: &hash, Secret: []byte("sealed2")})
	env.MustApply("plan:sync", &command.CreateSync{
		ID:       "s1",
		Server:   "v1",
		Revision: sesamsync.Revision(env.View().Tables),
		Steps:    sesamsync.Differences(env.View(), env.Server()),
	})

	env.MustApply("plan:sync", &command.AssignJob{ID: "s1", From: fsm.Queued, Node: "m1"})

	// while it is on its way
	env.MustApply("user:adm", &command.UpdateUser{ID: "u-x", Password: &hash, Secret: []byte("sealed3")})
	env.CarryOut(env.Order("s1").Steps)
	env.MustApply("node:m1", &command.FinishJob{ID: "s1", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	p, ok := env.View().Passwords.Get("u-x")
	switch {
	case !ok:
		t.Fatal("the newest password: Passwords.Get(u-x) finds nothing")
	case string(p.Sealed) != "sealed3":
		t.Fatalf("the newest password: p.Sealed = %q, want sealed3", string(p.Sealed))
	case !slices.Equal(p.Waiting, []string{"v1"}):
		t.Fatalf("the newest password: p.Waiting = %v, want [v1]", p.Waiting)
	}
	if got := env.Steps(); !slices.Equal(got, []string{"change user x password"}) {
		t.Errorf("steps: got %v, want %q", got, []string{"change user x password"})
	}

	j, _ := env.View().Jobs.Get("s1")
	for _, step := range j.Steps {
		if len(step.Sealed) > 0 {
			t.Error("a password stays in the order that has ended")
		}
	}

	env.Sync("s2")
	if env.View().Passwords.Has("u-x") || len(env.Steps()) > 0 {
		t.Errorf("the password is still stored, or waits for the steps %v", env.Steps())
	}

	env.MustApply("user:adm", &command.UpdateUser{ID: "u-x", Password: &hash, Secret: []byte("sealed4")})
	if _, err := env.Try("plan:sync", &command.ExpirePassword{ID: "u-x"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("expired early: got %v, want the code %q", err, fsm.Conflict)
	}

	env.Now = env.Now.Add(fsm.KeepPasswords)
	env.MustApply("plan:sync", &command.ExpirePassword{ID: "u-x"})
	late, until := sesamsync.ServersLackingPassword(env.View().Tables, "u-x")
	switch {
	case !slices.Equal(late, []string{"v1"}):
		t.Errorf("with an old password on the server: late = %v, want [v1]", late)
	case until != 0:
		t.Errorf("with an old password on the server: until = %v, want 0", until)
	case len(env.Steps()) > 0:
		t.Errorf("with an old password on the server: env.Steps() = %q, want none", env.Steps())
	}

	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: new(fsm.Standalone)})
	if late, _ := sesamsync.ServersLackingPassword(env.View().Tables, "u-x"); len(late) > 0 {
		t.Errorf("the standalone servers %v should get a password", late)
	}

	env.MustApply(
		"user:adm",
		&command.UpdateUser{ID: "u-x", Password: &hash, Secret: []byte("sealed5")},
		&command.UpdateServer{ID: "v1", Mode: &managed},
	)

	if got := env.Steps(); !slices.Contains(got, "change user x password") {
		t.Errorf("a password that was set while the server was standalone is not sent: got %v, want %q in it",
			got, "change user x password")
	}

	env.MustApply("user:adm", &command.RemoveNode{ID: "v1", Force: true})
	if env.View().Passwords.Len() > 0 {
		t.Error("a password waits for a server that was removed")
	}
}

func TestServerFailuresBackOff(t *testing.T) {
	env := fsmtest.WithServer(t)
	managed := fsm.Managed
	env.MustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: &managed})
	var last table.Time
	for i := range 3 {
		id := fmt.Sprint("s", i)
		env.MustApply("plan:sync", &command.CreateSync{
			ID:       id,
			Server:   "v1",
			Revision: sesamsync.Revision(env.View().Tables),
			Steps:    sesamsync.Differences(env.View(), env.Server()),
		})

		env.MustApply("plan:sync", &command.AssignJob{ID: id, From: fsm.Queued, Node: "m1"})
		env.MustApply("node:m1", &command.FinishJob{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Failed, Error: "no room"},
		})

		s := env.Server().Sync
		switch {
		case s.Failures != i+1:
			t.Errorf("got %d failures, want %d", s.Failures, i+1)
		case s.Error != "no room":
			t.Errorf("after %d failures: got the error %q, want no room", i+1, s.Error)
		case s.RetryAt-env.Now <= last:
			t.Errorf("after %d failures: the pause is %v, want more than %v", i+1, s.RetryAt-env.Now, last)
		}

		last = s.RetryAt - env.Now
	}

	env.MustApply("node:m1", &command.ObserveServer{ID: "v1", Error: "no route"}, &command.ObserveServer{ID: "v1"})
	s := env.Server().Sync
	if s.RetryAt != 0 || s.Failures != 3 {
		t.Errorf("when it is back: got %+v, want RetryAt 0 and Failures 3", s)
	}

	env.MustApply("plan:sync", &command.CreateSync{
		ID:       "s3",
		Server:   "v1",
		Revision: sesamsync.Revision(env.View().Tables),
		Steps:    sesamsync.Differences(env.View(), env.Server()),
	})

	env.MustApply("plan:sync", &command.AssignJob{ID: "s3", From: fsm.Queued, Node: "m1"})
	env.CarryOut(env.Order("s3").Steps[:1])
	env.MustApply("node:m1", &command.FinishJob{
		ID:      "s3",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "no room"},
	})

	if s := env.Server().Sync; s.Failures != 1 {
		t.Errorf("when some of it was done: got %+v, want Failures 1", s)
	}

	reached := env.Server().Sync.ReachedRevision
	env.MustApply("user:adm", &command.RetrySync{IDs: []string{"v1"}})
	s = env.Server().Sync
	switch {
	case s.RetryAt != 0:
		t.Errorf("s.RetryAt = %v, want 0", s.RetryAt)
	case !s.NeedsComparison:
		t.Error("s.NeedsComparison = false, want true")
	case s.ReachedRevision != reached:
		t.Errorf("s.ReachedRevision = %v, want %v", s.ReachedRevision, reached)
	}
}
