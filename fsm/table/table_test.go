package table

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// job is a row for tests.
type job struct {
	Meta
	Status string
	Owner  string
	Name   string
	Error  string
}

var jobs = Define(Schema[job]{
	Name:  "jobs",
	Meta:  func(j *job) *Meta { return &j.Meta },
	Label: func(j *job) *string { return &j.Name },
	Indexes: []Index[job]{
		ByNumber(CreatedIndex, func(j *job) *Time { return &j.CreatedAt }, nil),
		ByText("status", func(j *job) *string { return &j.Status }, nil),
		ByText("owner", func(j *job) *string { return &j.Owner }, func(j *job) bool { return j.Owner != "n0" }),
		ByLabel(func(j *job) *string { return &j.Name }),
		ByEach("words", func(j *job, emit func(string)) {
			for word := range strings.FieldsSeq(j.Error) {
				emit(word)
			}
		}),
	},
	Texts:       func(j *job, emit func(string)) { emit(j.Error) },
	SearchIndex: true,
})

// After random changes, a table returns the same rows as a plain list: in all orders, from all
// positions, ascending and descending.
func TestTableAgainstAList(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	rows := New(jobs)
	plain := map[string]*job{}
	for step := range 3000 {
		id := fmt.Sprintf("b%03d", rnd.IntN(300))
		if rnd.IntN(4) == 0 {
			rows.Delete(id)
			delete(plain, id)
		} else {
			row := &job{
				Meta:   Meta{ID: id, Index: uint64(step), CreatedAt: Time(rnd.IntN(20))},
				Name:   "Snap-" + id,
				Status: []string{"queued", "running", "succeeded"}[rnd.IntN(3)],
				Owner:  fmt.Sprint("n", rnd.IntN(3)),
				Error:  fmt.Sprint("Müll ", rnd.IntN(50)),
			}

			rows.Set(row)
			plain[id] = row
		}

		if step%500 == 499 {
			compareTable(t, rows, plain, rnd)
		}
	}

	if err := rows.Verify(); err != nil {
		t.Error(err)
	}
}

func compareTable(t *testing.T, rows Table[job], plain map[string]*job, rnd *rand.Rand) {
	t.Helper()
	keys := map[string]func(*job) string{
		CreatedIndex: func(b *job) string { return TimeKey(b.CreatedAt) },
		"status":     func(b *job) string { return b.Status },
		ChangedIndex: func(b *job) string { return numberKey(b.Index) },
	}

	var all []*job
	for _, b := range plain {
		all = append(all, b)
	}

	for name, key := range keys {
		slices.SortFunc(all, func(a, b *job) int {
			return cmp.Or(cmp.Compare(key(a), key(b)), cmp.Compare(a.ID, b.ID))
		})

		for range 20 {
			at := rnd.IntN(len(all))
			from := &Position{key(all[at]), all[at].ID}
			if got := take(rows, name, false, from); !slices.Equal(got, all[at+1:]) {
				t.Fatalf("%s up from %v", name, from)
			}

			down := slices.Clone(all[:at])
			slices.Reverse(down)
			if got := take(rows, name, true, from); !slices.Equal(got, down) {
				t.Fatalf("%s down from %v", name, from)
			}
		}

		if got := take(rows, name, false, nil); !slices.Equal(got, all) {
			t.Fatalf("%s up", name)
		}
		down := take(rows, name, true, nil)
		if slices.Reverse(down); !slices.Equal(down, all) {
			t.Fatalf("%s down", name)
		}
	}

	for _, q := range []string{"b00", "SNAP-B1", "müll 7", "MÜLL", "zzz"} {
		want, got := 0, 0
		for _, b := range all {
			if rows.Matches(b, strings.ToLower(q)) {
				want++
			}
		}

		for b := range rows.Search(q) {
			if plain[b.ID] != b {
				t.Fatalf("a search gives a row that is gone: got %s, want plain[b.ID] %+v", b.ID, b)
			}
			got++
		}

		if got != want {
			t.Fatalf("%q is found %d times, not %d", q, got, want)
		}
	}

	middle := all[len(all)/2].Index
	for b := range rows.Since(middle) {
		if b.Index <= middle {
			t.Fatalf("row of %d since %d", b.Index, middle)
		}
	}
}

func take(from Table[job], index string, down bool, after *Position) (all []*job) {
	for _, row := range from.Walk(index, down, after) {
		all = append(all, row)
	}
	return all
}

// A cursor stays good when its row is gone, and when rows come before it.
func TestCursorOutlivesItsRow(t *testing.T) {
	rows := New(jobs)
	for i := range 10 {
		rows.Set(&job{Meta: Meta{ID: fmt.Sprint("b", i)}, Status: "succeeded"})
	}

	from := &Position{"succeeded", "b5"}
	rows.Delete("b5")
	rows.Set(&job{Meta: Meta{ID: "b4a"}, Status: "succeeded"})
	got := take(rows, "status", false, from)
	if len(got) != 4 || got[0].ID != "b6" {
		t.Errorf("up: got %d, want 4 of them and got[0].ID b6", len(got))
	}

	got = take(rows, "status", true, from)
	if len(got) != 6 || got[0].ID != "b4a" {
		t.Errorf("down: got %d, want 6 of them and got[0].ID b4a", len(got))
	}
}

// The search column is written anew when most of it is out of date, and answers
// the same, also in copies made before.
func TestColumnIsCleanedUp(t *testing.T) {
	rows := New(jobs)
	long := strings.Repeat("x", 1000)
	for i := range 500 {
		rows.Set(&job{Meta: Meta{ID: fmt.Sprint("b", i)}, Error: long})
	}

	old := rows.Snapshot()
	for round := range 8 {
		for i := range 500 {
			rows.Set(&job{Meta: Meta{ID: fmt.Sprint("b", i)}, Error: fmt.Sprint(round, long)})
		}
	}

	size := len(rows.(typed[job]).texts.tail)
	for _, c := range rows.(typed[job]).texts.fullChunks {
		size += len(c)
	}

	if size > 2<<20 {
		t.Errorf("the column has %d bytes for half a million of text", size)
	}
	if n := len(slices.Collect(rows.Search("7xxx"))); n != 500 {
		t.Errorf("found %d", n)
	}
	if n := len(slices.Collect(old.Search("xxx"))); n != 500 {
		t.Errorf("found %d in a copy", n)
	}
	if n := len(slices.Collect(old.Search("7xxx"))); n != 0 {
		t.Errorf("found %d in a copy made before", n)
	}
}

func TestUnknownIndexPanics(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("an index that does not exist answers")
		}
	}()
	rows := New(jobs)
	rows.Count("colour", "red")
}
