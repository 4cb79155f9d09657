package table

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
)

// After random changes to a table, Changes returns exactly the rows that differ from the older
// snapshot.
func TestChangesAgainstComparison(t *testing.T) {
	rnd := rand.New(rand.NewPCG(5, 6))
	rows := New(jobs)
	old := rows.Snapshot()
	for step := range 4000 {
		id := fmt.Sprint("c", rnd.IntN(60))
		switch was, there := rows.Get(id); {
		case rnd.IntN(3) == 0:
			rows.Delete(id)
			if there && rnd.IntN(4) == 0 {
				rows.Set(was) // as when an entry is refused
			}
		default:
			rows.Set(&job{Meta: Meta{ID: id, Index: uint64(step + 1)}, Name: id})
		}

		if rnd.IntN(12) > 0 {
			continue
		}

		now := rows.Snapshot()
		want := make(map[string][2]*job)
		got := make(map[string][2]*job)

		for _, t := range []Table[job]{old, now} {
			for c := range t.All() {
				was, _ := old.Get(c.ID)
				is, _ := now.Get(c.ID)
				if was != is {
					want[c.ID] = [2]*job{was, is}
				}
			}
		}

		changes, ok := now.Changes(old)
		if !ok {
			t.Fatalf("step %d: not known", step)
		}

		for was, is := range changes {
			row := is
			if row == nil {
				row = was
			}
			got[row.ID] = [2]*job{was, is}
		}

		if !maps.Equal(got, want) {
			t.Fatalf("step %d: %v, not %v", step, got, want)
		}

		old = now
	}
}

// Tables say so when they can't tell what has changed.
func TestChangesAreNotKnown(t *testing.T) {
	rows := New(jobs)
	old := rows.Snapshot()

	for i := range 3 * keptRemovals {
		id := fmt.Sprint("c", i)
		rows.Set(&job{Meta: Meta{ID: id, Index: uint64(i + 1)}})
		rows.Delete(id)
	}

	now := rows.Snapshot()
	if _, ok := now.Changes(old); ok {
		t.Error("more rows were removed than are remembered")
	}
	if _, ok := now.Changes(now); !ok {
		t.Error("a table does not know that it is itself")
	}

	other := New(jobs)
	other.Set(&job{Meta: Meta{ID: "x", Index: 1}})
	if _, ok := other.Changes(old); ok {
		t.Error("a table of another state is compared")
	}
}
