package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/fsm/warninglist"
)

// listWarnings ends a backup with a list of all its warnings.
func (l *lab) listWarnings() {
	l.t.Helper()
	l.do("user:op", &CreateTask{ID: "listed", Name: "listed", Client: "c1", Source: Source{Paths: []string{"/listed"}}})
	l.run("listed", "listed")
	l.do("node:b1", &FinishBackup{ID: "listed", Attempt: 1, Outcome: Outcome{Status: Warning, Snapshot: "snap-listed", Stats: Stats{Files: 9, Warnings: 3},
		Warnings: []string{"a: permission denied"}, AllWarnings: &warninglist.List{Count: 2, More: 1, Packed: []byte("packed"), Missing: 3, Paths: []string{"a"}}}})
	l.do("user:op", &CreateJob{ID: "by-name", Kind: RestoreJob, Backup: "listed", Node: "b1", Restore: Restore{Target: "/to", Owners: OwnersByName}})
}

func TestWarningLists(t *testing.T) {
	l := furnished(t)
	l.upgrade()
	end := func(id string, attempt int32, all *warninglist.List) {
		l.do("node:b1", &FinishBackup{ID: id, Attempt: attempt, Outcome: Outcome{Status: Warning, Snapshot: "s-" + id, Stats: Stats{Files: 9}, AllWarnings: all}})
	}
	l.do("user:op", &CreateTask{ID: "x", Name: "x", Client: "c1", Source: Source{Paths: []string{"/x"}}})
	full := &warninglist.List{Count: 7, Packed: make([]byte, warninglist.MaxPacked), Missing: 9, Paths: slices.Repeat([]string{strings.Repeat("x", 1000)}, 9)}
	runs := maxAllPacked/warninglist.MaxPacked + 3
	for i := range runs {
		id := fmt.Sprintf("x%04d", i)
		l.run(id, "x")
		end(id, 1, full)
	}
	lists := l.view().WarningLists
	if lists.Len() != maxAllPacked/warninglist.MaxPacked {
		t.Errorf("%d lists are kept", lists.Len())
	}
	if _, ok := lists.Get("x0002"); ok {
		t.Error("an old list is kept")
	}
	last, ok := lists.Get(fmt.Sprintf("x%04d", runs-1))
	if !ok || last.Count != 7 || last.Missing != 9 || len(last.Paths) != maxMissing || len(last.Paths[0]) != maxWarning {
		t.Errorf("%v %+v", ok, last)
	}

	l.run("large", "x")
	end("large", 1, &warninglist.List{Count: 7, More: 2, Packed: make([]byte, warninglist.MaxPacked+1)})
	if w, ok := l.view().WarningLists.Get("large"); !ok || w.Count != 0 || w.More != 9 || len(w.Packed) != 0 {
		t.Errorf("%v %+v", ok, w)
	}
	l.run("whole", "x")
	end("whole", 1, nil)
	if _, ok := l.view().WarningLists.Get("whole"); ok {
		t.Error("a run without warnings has a list")
	}
	l.do("user:adm", &DeleteBackup{ID: "large", Job: "forget-large"})
	l.do("plan:place", &AssignJob{ID: "forget-large", From: Queued, Node: "b1"})
	l.do("node:b1", &FinishJob{ID: "forget-large", Attempt: 1, Outcome: Outcome{Status: Succeeded}})
	l.now = l.now.Add(keepDeleted)
	l.do("user:bu", &CreateBackup{ID: "later", Task: "t1"})
	if _, ok := l.view().WarningLists.Get("large"); ok {
		t.Error("the list of a deleted backup is kept")
	}
	sound(l)
}
