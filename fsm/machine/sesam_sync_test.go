package machine

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

// Objects that an order created on a server belong to the cluster at once. If the cluster
// no longer wants them by then, it removes them. Objects that it only disabled stay the
// server's own.
func TestUnwantedObjectsOfAnOrderAreRemoved(t *testing.T) {
	l := serverEnv(t)
	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed)}, &command.CreateUser{
		ID:       "u-x",
		Name:     "brief",
		Groups:   []string{fsm.Operators},
		Password: "hash",
	})

	l.mustApply("plan:sync", &command.CreateSync{
		ID:       "s1",
		Server:   "v1",
		Revision: sesamsync.Revision(l.view().Tables),
		Steps:    sesamsync.Differences(l.view(), l.server()),
	})

	l.mustApply("plan:sync", &command.AssignJob{ID: "s1", From: fsm.Queued, Node: "m1"})
	l.mustApply("user:adm", &command.RemoveUser{ID: "u-x"})
	l.carryOut(l.order("s1").Steps)
	l.mustApply("node:m1", &command.FinishJob{ID: "s1", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})

	if got := l.steps(); !slices.Equal(got, []string{"remove user brief"}) {
		t.Errorf("steps: %q", got)
	}
}

// A password that a server has accepted is not sent again because the server refused
// another one. The server may refuse a password that was used before.
func TestFailedOrdersKeepTheirProgress(t *testing.T) {
	l := serverEnv(t)
	l.mustApply(
		"user:adm",
		&command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed)},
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

	l.sync("s1")
	l.mustApply(
		"user:adm",
		&command.UpdateUser{ID: "u-x", Password: ptr("hash2"), Secret: []byte("for x")},
		&command.UpdateUser{ID: "u-y", Password: ptr("hash2"), Secret: []byte("for y")},
	)

	for _, order := range []struct {
		id     string
		undone []int32
		left   []string
	}{
		// from an agent that does not report which steps failed
		{id: "s2", undone: nil, left: []string{"change user x password", "change user y password"}},
		{"s3", []int32{1}, []string{"change user y password"}},
		{"s4", []int32{0}, []string{"change user y password"}},
	} {
		l.mustApply("plan:sync", &command.CreateSync{
			ID:       order.id,
			Server:   "v1",
			Revision: sesamsync.Revision(l.view().Tables),
			Steps:    sesamsync.Differences(l.view(), l.server()),
		})

		l.mustApply("plan:sync", &command.AssignJob{ID: order.id, From: fsm.Queued, Node: "m1"})
		l.mustApply("node:m1", &command.FinishJob{
			ID:      order.id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Failed, Error: "too simple", UndoneSteps: order.undone},
		})

		if got := l.steps(); !slices.Equal(got, order.left) {
			t.Errorf("after %s: %q", order.id, got)
		}
	}
}

// The cluster counts as the author of its own changes on a server, until somebody else
// changes the object there.
func TestChangesByTheCluster(t *testing.T) {
	l := serverEnv(t)
	by := func() string {
		m, _ := l.view().RemoteObject("v1", fsm.ServerUser, "op")
		return m.ChangedBy
	}

	l.mustApply("user:adm", &command.UpdateServer{ID: "v1", Mode: ptr(fsm.Managed)})
	l.sync("s1")
	there, _ := l.view().RemoteObject("v1", fsm.ServerUser, "op")
	same := there.Observed
	same.ChangedBy, same.Doc = "", []byte(`{"seen":"anew"}`)
	l.observe(fsm.ServerUser, same)
	l.mustApply("user:adm", &command.UpdateUser{ID: "u-op", Enabled: ptr(false)})

	if len(l.steps()) != 1 || by() != fsm.OriginCluster {
		t.Errorf("after a change in the cluster, the steps are %q and the object was changed by %q", l.steps(), by())
	}

	same.Changed = l.now
	l.observe(fsm.ServerUser, same)
	if by() != "" {
		t.Errorf("after a change on the server, the object was changed by %q", by())
	}
}
