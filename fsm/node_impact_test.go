package fsm

import (
	"strings"
	"testing"
)

// A server must not refer to a removed node as its only connection, because it would stay
// offline for good.
func TestRemovingTheOnlyConnectionNeedsForce(t *testing.T) {
	l := serverLab(t)
	l.addAgent()
	l.do("node:h1", &LeaveNode{ID: "h1"})
	if _, err := l.try("user:adm", &RemoveNode{ID: "h1"}); CodeOf(err) != Conflict || !strings.Contains(err.Error(), "sesam-1") || l.server().Via != "h1" {
		t.Errorf("%v; the server is reached through %q", err, l.server().Via)
	}
	l.do("user:adm", &RemoveNode{ID: "h1", Force: true})
	if via := l.server().Via; via != "" {
		t.Errorf("the server is still reached through the removed node %s", via)
	}
	l.do("plan:sync", &CarryServer{ID: "v1", From: "h1", To: "m1"})
	sound(l)
}

// When a node cannot be removed, the error names the data that would be lost, and the
// client that it belongs to.
func TestOnlyCopiesAreNamed(t *testing.T) {
	l := furnished(t)
	l.do("node:s1", &LeaveNode{ID: "s1"})
	_, err := l.try("user:op", &RemoveNode{ID: "s1"})
	if CodeOf(err) != Conflict || !strings.Contains(err.Error(), "the only complete copy of repository web (of client web)") {
		t.Errorf("%v", err)
	}
	a, _ := l.view().Assignments.Get("c1")
	l.do("plan:assign", &PutAssignment{Client: "c1", From: a.Index, Managers: a.Managers, Storages: []string{"s1", "s2"}})
	if _, err := l.try("user:op", &RemoveNode{ID: "s1"}); CodeOf(err) != Conflict {
		t.Errorf("before the copy is complete: %v", err)
	}
	l.do("user:op", &CreateJob{ID: "copy", Kind: CopyJob, Repository: "web", Node: "s2", Storage: "s1"})
	l.do("plan:place", &AssignJob{ID: "copy", From: Queued, Node: "s2"})
	l.do("node:s2", &FinishJob{ID: "copy", Attempt: 1, Outcome: Outcome{Status: Succeeded, Copy: &CopyReport{Blobs: 3}}})
	l.do("user:op", &RemoveNode{ID: "s1"})
}

// Backups can only be written to the primary storage of their repository.
func TestBackupsNeedThePrimaryStorage(t *testing.T) {
	l := furnished(t)
	l.do("user:bu", &CreateBackup{ID: "next", Task: "t1"})
	if _, err := l.try("plan:place", &AssignBackup{ID: "next", From: Queued, Node: "b1", Storages: []string{"s2"}}); CodeOf(err) != Conflict {
		t.Errorf("to another storage: %v", err)
	}
}
