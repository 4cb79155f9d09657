package machine

import (
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// A server must not refer to a removed node as its only connection, because it would stay
// offline for good.
func TestRemovingTheOnlyConnectionNeedsForce(t *testing.T) {
	l := serverEnv(t)
	l.addAgent()
	l.mustApply("node:h1", &command.LeaveNode{ID: "h1"})
	_, err := l.try("user:adm", &command.RemoveNode{ID: "h1"})
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "sesam-1") || l.server().Via != "h1" {
		t.Errorf("%v; the server is reached through %q", err, l.server().Via)
	}

	l.mustApply("user:adm", &command.RemoveNode{ID: "h1", Force: true})
	if via := l.server().Via; via != "" {
		t.Errorf("the server is still reached through the removed node %s", via)
	}

	l.mustApply("plan:sync", &command.AssignMonitor{ID: "v1", From: "h1", To: "m1"})
	checkInvariants(l)
}

// When a node cannot be removed, the error names the data that would be lost, and the
// client that it belongs to.
func TestOnlyCopiesAreNamed(t *testing.T) {
	l := populatedEnv(t)
	l.mustApply("node:s1", &command.LeaveNode{ID: "s1"})
	_, err := l.try("user:op", &command.RemoveNode{ID: "s1"})
	if fsm.CodeOf(err) != fsm.Conflict ||
		!strings.Contains(err.Error(), "the only complete copy of repository web (of client web)") {
		t.Errorf("%v", err)
	}

	a, _ := l.view().Assignments.Get("c1")
	l.mustApply("plan:assign", &command.PutAssignment{
		Client:   "c1",
		From:     a.Index,
		Managers: a.Managers,
		Storages: []string{"s1", "s2"},
	})

	if _, err := l.try("user:op", &command.RemoveNode{ID: "s1"}); fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("before the copy is complete: %v", err)
	}

	l.mustApply("user:op", &command.CreateJob{
		ID:         "copy",
		Kind:       fsm.CopyJob,
		Repository: "web",
		Node:       "s2",
		Storage:    "s1",
	})

	l.mustApply("plan:place", &command.AssignJob{ID: "copy", From: fsm.Queued, Node: "s2"})
	l.mustApply("node:s2", &command.FinishJob{
		ID:      "copy",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{Blobs: 3}},
	})

	l.mustApply("user:op", &command.RemoveNode{ID: "s1"})
}

// Backups can only be written to the primary storage of their repository.
func TestBackupsNeedThePrimaryStorage(t *testing.T) {
	l := populatedEnv(t)
	l.mustApply("user:bu", &command.CreateBackup{ID: "next", Task: "t1"})
	_, err := l.try("plan:place", &command.AssignBackup{
		ID:       "next",
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s2"},
	})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("to another storage: %v", err)
	}
}
