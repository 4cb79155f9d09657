package fsm

import (
	"strings"
	"testing"
)

// The changes of a restore are stored, with as many paths as there is room for.
func TestChangesAreKeptWithinBounds(t *testing.T) {
	l := furnished(t)
	long := Change{Kind: ReplacedFile, Count: 5000}
	for range 100 {
		long.Paths = append(long.Paths, strings.Repeat("x", 1000))
	}
	l.do("node:b2", &StartJob{ID: "restore", Attempt: 1}, &FinishJob{ID: "restore", Attempt: 1,
		Outcome: Outcome{Status: Succeeded, Changes: []Change{long, {Kind: SameFile, Count: 2, Paths: []string{"/a"}}}}})
	j, _ := l.view().Jobs.Get("restore")
	if len(j.Changes) != 2 || j.Changes[0].Count != 5000 || len(j.Changes[0].Paths) != 8<<10/maxWarning || j.Changes[1].Count != 2 {
		t.Errorf("%+v", j.Changes)
	}
	if got := l.view().Orders("b2"); len(got.Items) != 0 {
		t.Errorf("%+v", got)
	}
}
