package command_test

import (
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/machine"
)

// A server must not refer to a removed node as its only connection, because it would stay
// offline for good.
func TestRemovingTheOnlyConnectionNeedsForce(t *testing.T) {
	env := fsmtest.WithServer(t)
	env.AddAgent()
	env.MustApply("node:h1", &command.LeaveNode{ID: "h1"})
	_, err := env.Try("user:adm", &command.RemoveNode{ID: "h1"})
	switch {
	case fsm.CodeOf(err) != fsm.Conflict:
		t.Errorf("got %v, want the code %q", err, fsm.Conflict)
	case !strings.Contains(err.Error(), "sesam-1"):
		t.Errorf("err = %q, want it to contain sesam-1", err.Error())
	case env.Server().Via != "h1":
		t.Errorf("env.Server().Via = %q, want h1", env.Server().Via)
	}

	env.MustApply("user:adm", &command.RemoveNode{ID: "h1", Force: true})
	if via := env.Server().Via; via != "" {
		t.Errorf("the server is still reached through the removed node %s", via)
	}

	env.MustApply("plan:sync", &command.AssignMonitor{ID: "v1", From: "h1", To: "m1"})
	fsmtest.CheckInvariants(env)
}

// When a node cannot be removed, the error names the data that would be lost, and the
// client that it belongs to.
func TestOnlyCopiesAreNamed(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("node:s1", &command.LeaveNode{ID: "s1"})
	_, err := env.Try("user:op", &command.RemoveNode{ID: "s1"})
	if fsm.CodeOf(err) != fsm.Conflict ||
		!strings.Contains(err.Error(), "the only complete copy of repository web (of client web)") {
		t.Errorf("got %v, want the code %q and %q in the error",
			err, fsm.Conflict, "the only complete copy of repository web (of client web)")
	}

	a, _ := env.View().Assignments.Get("c1")
	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c1",
		From:     a.Index,
		Managers: a.Managers,
		Storages: []string{"s1", "s2"},
	})

	if _, err := env.Try("user:op", &command.RemoveNode{ID: "s1"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("before the copy is complete: got %v, want the code %q", err, fsm.Conflict)
	}

	env.MustApply("user:op", &command.CreateJob{
		ID:         "copy",
		Kind:       fsm.CopyJob,
		Repository: "web",
		Node:       "s2",
		Storage:    "s1",
	})

	env.MustApply("plan:place", &command.AssignJob{ID: "copy", From: fsm.Queued, Node: "s2"})
	env.MustApply("node:s2", &command.FinishJob{
		ID:      "copy",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}},
	})

	env.MustApply("user:op", &command.RemoveNode{ID: "s1"})
}

// Backups can only be written to the primary storage of their repository.
func TestBackupsNeedThePrimaryStorage(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("user:bu", &command.CreateBackup{ID: "next", Task: "t1"})
	_, err := env.Try("plan:place", &command.AssignBackup{
		ID:       "next",
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s2"},
	})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("to another storage: got %v, want the code %q", err, fsm.Conflict)
	}
}

// A storage with data can only be removed by force, and keeps its role.
func TestStorageWithData(t *testing.T) {
	env := fsmtest.Populated(t)
	env.MustApply("node:s1", &command.LeaveNode{ID: "s1"})

	for _, cmd := range []fsm.Command{&command.RemoveNode{ID: "s1"}} {
		if _, err := env.Try("user:root", cmd); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("%s: got %v, want the code %q", machine.KindOf(cmd), err, fsm.Conflict)
		}
	}

	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c2",
		Managers: []string{"b1"},
		Storages: []string{"s2"},
	})

	_, err := env.Try("user:root", &command.UpdateNode{ID: "s2", Roles: &fsm.RoleNames{fsm.RoleBackupManager}})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a storage with data lost its role: got %v, want the code %q", err, fsm.Conflict)
	}

	env.MustApply("user:root", &command.RemoveNode{ID: "s1", Force: true})
	fsmtest.CheckInvariants(env)
}
