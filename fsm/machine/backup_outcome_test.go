package machine

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/warninglist"
)

// listWarnings ends a backup with a list of all its warnings.
func (l *testEnv) listWarnings() {
	l.t.Helper()
	l.mustApply("user:op", &catalogcmd.CreateTask{
		ID:     "listed",
		Name:   "listed",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/listed"}},
	})

	l.run("listed", "listed")
	l.mustApply("node:b1", &catalogcmd.FinishBackup{
		ID:      "listed",
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status:   fsm.Warning,
			Snapshot: "snap-listed",
			Stats:    fsm.Stats{Files: 9, Warnings: 3},
			Warnings: []string{"a: permission denied"},
			AllWarnings: &warninglist.List{
				Count:   2,
				Omitted: 1,
				Packed:  []byte("packed"),
				Missing: 3,
				Paths:   []string{"a"},
			},
		},
	})

	l.mustApply("user:op", &jobcmd.CreateJob{
		ID:      "by-name",
		Kind:    catalog.RestoreJob,
		Backup:  "listed",
		Node:    "b1",
		Restore: fsm.Restore{Target: "/to", Owners: fsm.OwnersByName},
	})
}

func TestWarningLists(t *testing.T) {
	l := populatedEnv(t)
	l.upgrade()
	end := func(id string, attempt int32, all *warninglist.List) {
		l.mustApply("node:b1", &catalogcmd.FinishBackup{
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

	l.mustApply("user:op", &catalogcmd.CreateTask{
		ID:     "x",
		Name:   "x",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/x"}},
	})

	full := &warninglist.List{
		Count:   7,
		Packed:  make([]byte, warninglist.MaxPacked),
		Missing: 9,
		Paths:   slices.Repeat([]string{strings.Repeat("x", 1000)}, 9),
	}

	runs := catalog.MaxTotalListBytes/warninglist.MaxPacked + 3
	for i := range runs {
		id := fmt.Sprintf("x%04d", i)
		l.run(id, "x")
		end(id, 1, full)
	}

	lists := l.view().WarningLists
	if lists.Len() != catalog.MaxTotalListBytes/warninglist.MaxPacked {
		t.Errorf("%d lists are kept", lists.Len())
	}
	if _, ok := lists.Get("x0002"); ok {
		t.Error("an old list is kept")
	}

	last, ok := lists.Get(fmt.Sprintf("x%04d", runs-1))
	if !ok ||
		last.Count != 7 ||
		last.Missing != 9 ||
		len(last.Paths) != catalog.MaxMissingPaths ||
		len(last.Paths[0]) != catalog.MaxWarningBytes {
		t.Errorf("%v %+v", ok, last)
	}

	l.run("large", "x")
	end("large", 1, &warninglist.List{Count: 7, Omitted: 2, Packed: make([]byte, warninglist.MaxPacked+1)})
	w, ok := l.view().WarningLists.Get("large")
	if !ok || w.Count != 0 || w.Omitted != 9 || len(w.Packed) != 0 {
		t.Errorf("%v %+v", ok, w)
	}

	l.run("whole", "x")
	end("whole", 1, nil)
	if _, ok := l.view().WarningLists.Get("whole"); ok {
		t.Error("a run without warnings has a list")
	}

	l.mustApply("user:adm", &catalogcmd.DeleteBackup{ID: "large", Job: "forget-large"})
	l.mustApply("plan:place", &jobcmd.AssignJob{ID: "forget-large", From: fsm.Queued, Node: "b1"})
	l.mustApply("node:b1", &jobcmd.FinishJob{
		ID:      "forget-large",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded},
	})

	l.now = l.now.Add(catalog.KeepDeleted)
	l.mustApply("user:bu", &catalogcmd.CreateBackup{ID: "later", Task: "t1"})

	if _, ok := l.view().WarningLists.Get("large"); ok {
		t.Error("the list of a deleted backup is kept")
	}

	checkInvariants(l)
}
