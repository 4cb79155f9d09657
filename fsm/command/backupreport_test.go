package machine

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
)

// listWarnings ends a backup with a list of all its warnings.
func (l *testEnv) listWarnings() {
	l.t.Helper()
	l.mustApply("user:op", &command.CreateTask{
		ID:     "listed",
		Name:   "listed",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/listed"}},
	})

	l.run("listed", "listed")
	l.mustApply("node:b1", &command.FinishBackup{
		ID:      "listed",
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status:   fsm.Warning,
			Snapshot: "snap-listed",
			Stats:    fsm.Stats{Files: 9, Warnings: 3},
			Warnings: []string{"a: permission denied"},
			AllWarnings: &fsm.PackedWarnings{
				Count:   2,
				Omitted: 1,
				Packed:  []byte("packed"),
				Missing: 3,
				Paths:   []string{"a"},
			},
		},
	})

	l.mustApply("user:op", &command.CreateJob{
		ID:      "by-name",
		Kind:    fsm.RestoreJob,
		Backup:  "listed",
		Node:    "b1",
		Restore: fsm.Restore{Target: "/to", Owners: fsm.OwnersByName},
	})
}

func TestWarningLists(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	end := func(id string, attempt int32, all *fsm.PackedWarnings) {
		l.mustApply("node:b1", &command.FinishBackup{
			ID:      id,
			Attempt: attempt,
			Outcome: fsm.Outcome{
				Status:      fsm.Warning,
				Snapshot:    "s-" + id,
				Stats:       fsm.Stats{Files: 9},
				AllWarnings: all,
			},
		})
	}

	l.mustApply("user:op", &command.CreateTask{
		ID:     "x",
		Name:   "x",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/x"}},
	})

	full := &fsm.PackedWarnings{
		Count:   7,
		Packed:  make([]byte, fsm.MaxPackedWarnings),
		Missing: 9,
		Paths:   slices.Repeat([]string{strings.Repeat("x", 1000)}, 9),
	}

	runs := fsm.MaxTotalListBytes/fsm.MaxPackedWarnings + 3
	for i := range runs {
		id := fmt.Sprintf("x%04d", i)
		l.run(id, "x")
		end(id, 1, full)
	}

	lists := l.view().WarningLists
	if lists.Len() != fsm.MaxTotalListBytes/fsm.MaxPackedWarnings {
		t.Errorf("%d lists are kept", lists.Len())
	}
	if _, ok := lists.Get("x0002"); ok {
		t.Error("an old list is kept")
	}

	last, ok := lists.Get(fmt.Sprintf("x%04d", runs-1))
	if !ok ||
		last.Count != 7 ||
		last.Missing != 9 ||
		len(last.Paths) != fsm.MaxMissingPaths ||
		len(last.Paths[0]) != fsm.MaxWarningBytes {
		t.Errorf("%v %+v", ok, last)
	}

	l.run("large", "x")
	end("large", 1, &fsm.PackedWarnings{Count: 7, Omitted: 2, Packed: make([]byte, fsm.MaxPackedWarnings+1)})
	w, ok := l.view().WarningLists.Get("large")
	if !ok || w.Count != 0 || w.Omitted != 9 || len(w.Packed) != 0 {
		t.Errorf("%v %+v", ok, w)
	}

	l.run("whole", "x")
	end("whole", 1, nil)
	if _, ok := l.view().WarningLists.Get("whole"); ok {
		t.Error("a run without warnings has a list")
	}

	l.mustApply("user:adm", &command.DeleteBackup{ID: "large", Job: "forget-large"})
	l.mustApply("plan:place", &command.AssignJob{ID: "forget-large", From: fsm.Queued, Node: "b1"})
	l.mustApply("node:b1", &command.FinishJob{
		ID:      "forget-large",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded},
	})

	l.now = l.now.Add(fsm.KeepDeleted)
	l.mustApply("user:bu", &command.CreateBackup{ID: "later", Task: "t1"})

	if _, ok := l.view().WarningLists.Get("large"); ok {
		t.Error("the list of a deleted backup is kept")
	}

	checkInvariants(l)
}
