package index_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/agent/storage/bucket/index"
	"bcm/fsm"
)

const ns = "r1"

func noError(t *testing.T, action string, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("%s: got %v, want no error", action, err)
	}
}

func openIndex(t *testing.T, dir string) *index.Index {
	t.Helper()
	x, err := index.Open(filepath.Join(dir, "index.db"))
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() { _ = x.Close() })

	return x
}

func randomObject(random *rand.Rand) index.Object {
	at := func() time.Time { return time.Unix(0, 1+random.Int64N(1000)) }
	o := index.Object{
		Namespace: []string{"r1", "r1-a"}[random.IntN(2)],
		Name:      fmt.Sprintf("%c%d", "ps"[random.IntN(2)], random.IntN(1000)),
		Version:   []string{"", "v1"}[random.IntN(2)],
		Size:      random.Int64N(100),
		Created:   at(),
	}

	switch random.IntN(5) {
	case 0:
		o.Deleted, o.Earlier = at(), []index.Period{{From: 1, Until: 2}}
	case 1:
		o.Lost, o.Unverified = "missing", true
	case 2, 3:
		o.Mode, o.LockedUntil = fsm.ComplianceLock, at()
	}

	return o
}

// The index's further tables and sums agree with its objects after any changes and a restart.
func TestIndexAgreesWithModel(t *testing.T) {
	dir, random := t.TempDir(), rand.New(rand.NewPCG(1, 2))
	x, model := openIndex(t, dir), map[string]index.Object{}
	id := func(o index.Object) string { return o.Key() + "\x00" + o.Version }

	for range 10 {
		var change index.Change
		for range 100 {
			change.Remove = append(change.Remove, randomObject(random))
			delete(model, id(change.Remove[len(change.Remove)-1]))
		}
		for range 500 {
			o := randomObject(random)
			change.Put, model[id(o)] = append(change.Put, o), o
		}

		noError(t, "changing", x.Apply(change))
	}

	noError(t, "closing", x.Close())
	x = openIndex(t, dir)

	compare := func(what string, objects iter.Seq2[index.Object, error], selected func(index.Object) bool) int64 {
		var got, want []index.Object
		for o, err := range objects {
			noError(t, what, err)
			got = append(got, o)
		}
		for _, key := range slices.Sorted(maps.Keys(model)) {
			if selected(model[key]) {
				want = append(want, model[key])
			}
		}

		if what == "ending" {
			slices.SortStableFunc(want, func(a, b index.Object) int { return a.LockedUntil.Compare(b.LockedUntil) })
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %d objects, want %d others", what, len(got), len(want))
		}

		return int64(len(want))
	}

	limit := time.Unix(0, 500)
	compare("ending", x.LocksEndingBefore(limit), func(o index.Object) bool {
		return o.InUse() && o.Name[0] == 'p' && o.LockedUntil.Before(limit)
	})

	all := compare("all", x.All(ns, ""), func(o index.Object) bool { return o.Namespace == ns })
	deleted := compare("deleted", x.Deleted(ns), func(o index.Object) bool {
		return o.Namespace == ns && o.IsDeleted()
	})
	lost := compare("lost", x.Lost(ns), func(o index.Object) bool { return o.Namespace == ns && o.Lost != "" })

	totals := x.Totals(ns)
	got, want := []int64{totals.Blobs, totals.Deleted, totals.Lost}, []int64{all - deleted - lost, deleted, lost}
	if !slices.Equal(got, want) {
		t.Errorf("got %v objects in use, deleted and lost, want %v", got, want)
	}
}

func TestIndexOfNewerVersionIsRefused(t *testing.T) {
	dir := t.TempDir()
	x := openIndex(t, dir)
	noError(t, "setting the version", x.SetValue("format", 2))
	noError(t, "closing", x.Close())

	_, err := index.Open(filepath.Join(dir, "index.db"))
	if err == nil || !strings.Contains(err.Error(), "newer version") {
		t.Errorf("got %v, want an error about a newer version", err)
	}
}

func TestSnapshotReturnsItsObjects(t *testing.T) {
	var data bytes.Buffer
	writer, err := index.NewSnapshotWriter(&data, fsm.Tampering{})
	noError(t, "beginning", err)

	random := rand.New(rand.NewPCG(1, 2))
	objects := make([]index.Object, 100)
	for i := range objects {
		objects[i] = randomObject(random)
		noError(t, "adding", writer.Add(objects[i]))
	}

	_, err = writer.Close()
	noError(t, "ending", err)

	reader, err := index.NewSnapshotReader(&data)
	noError(t, "opening", err)
	defer reader.Close()

	for _, want := range objects {
		got, err := reader.Next()
		noError(t, "reading", err)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}

	if _, err := reader.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("after the last object: got %v, want %v", err, io.EOF)
	}
}

// These are the states in the package documentation.
func TestStatesDecideWhatIsServed(t *testing.T) {
	earlier, deleted := time.Unix(0, 15), time.Unix(0, 20)
	tests := []struct {
		name   string
		object index.Object
		want   []time.Time // the zero time stands for now
	}{
		{name: "in use", object: index.Object{}, want: []time.Time{{}, earlier}},
		{name: "unverified", object: index.Object{Unverified: true}, want: []time.Time{{}, earlier}},
		{name: "lost", object: index.Object{Lost: index.Missing}},
		{name: "undescribed", object: index.Object{Lost: index.NoMetadata}},
		{name: "deleted", object: index.Object{Deleted: deleted}, want: []time.Time{earlier}},
		{name: "discarded", object: index.Object{Deleted: deleted, Discarded: true}},
		{name: "stored later", object: index.Object{Created: time.Unix(0, 30)}, want: []time.Time{{}}},
		{
			name:   "revived",
			object: index.Object{Created: time.Unix(0, 30), Earlier: []index.Period{{From: 10, Until: 20}}},
			want:   []time.Time{{}, earlier},
		},
	}

	for _, test := range tests {
		for _, at := range []time.Time{{}, earlier} {
			_, got := test.object.AsOf(at)
			if want := slices.Contains(test.want, at); got != want {
				t.Errorf("%s, served as of %v: got %v, want %v", test.name, at, got, want)
			}
		}
	}
}
