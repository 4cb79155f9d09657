package bucket_test

import (
	"crypto/sha256"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"bcm/agent/storage/bucket/index"
	"bcm/fsm"
	"bcm/internal/testenv"
	"bcm/internal/testenv/s3server"
)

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

		wantError(t, "changing", x.Apply(change), nil)
	}

	wantError(t, "closing", x.Close(), nil)
	x = openIndex(t, dir)

	compare := func(what string, objects iter.Seq2[index.Object, error], selected func(index.Object) bool) int64 {
		var got, want []index.Object
		for o, err := range objects {
			wantError(t, what, err, nil)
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

	got := x.Totals(ns)
	if got.Blobs != all-deleted-lost || got.Deleted != deleted || got.Lost != lost {
		t.Errorf("got %+v, want %d objects, of which %d are deleted and %d lost", got, all, deleted, lost)
	}
}

func TestIndexOfNewerVersionIsRefused(t *testing.T) {
	dir := t.TempDir()
	x := openIndex(t, dir)
	wantError(t, "setting the version", x.SetValue("format", 2), nil)
	wantError(t, "closing", x.Close(), nil)

	_, err := index.Open(filepath.Join(dir, "index.db"))
	wantText(t, err, "newer version")
}

// The index is filled directly, and the bucket has none of its objects. So this measures a restart,
// and not the building of an index.
func TestStartWithMillionObjects(t *testing.T) {
	testenv.Long(t, "fills an index with a million objects")

	const objects = 1_000_000

	n := newSerialNode(t, s3server.Locking).start() // other tests would count towards heap and CPU
	n.stop()
	fillIndex(t, n.dir, objects)

	n.open() // not as the owner, which would soon find that the objects are missing
	cpu := cpuTime()
	all, err := n.List(ns, "", time.Time{})
	listed, listing := len(all), cpuTime()-cpu
	n.stop()

	before := liveHeap()
	n.proxy.Reset()
	began := time.Now()

	n.start()
	started := time.Since(began)
	requests, heap := len(slices.DeleteFunc(n.proxy.Requests(), isAboutBlob)), liveHeap()-before

	file, _ := os.Stat(filepath.Join(n.dir, "index.db"))
	t.Logf("start until writable: %v, %d requests, heap %d kB; index file %d MB; CPU for listing all: %v",
		started, requests, heap/1000, file.Size()/1e6, listing)

	if listed != objects || heap > 10e6 || requests > 60 {
		t.Errorf("got %d blobs (%v), %d bytes of heap and %d requests; want %d, at most 10 MB and at most 60",
			listed, err, heap, requests, objects)
	}
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // fails only for invalid arguments

	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// fillIndex adds objects with names, versions and locks like real ones.
func fillIndex(t *testing.T, dir string, count int) {
	x, now := openIndex(t, dir), time.Now()

	var batch []index.Object
	for i := range count {
		sum := sha256.Sum256(fmt.Append(nil, i))
		batch = append(batch, index.Object{
			Namespace:   ns,
			Name:        fmt.Sprintf("p%08x%x-s%x", i, sum[:12], sum[12:22]),
			Version:     fmt.Sprintf("%x", sum[:18]),
			ETag:        fmt.Sprintf("%x", sum[16:]),
			Size:        20 * mebibyte,
			Sum:         sum,
			Created:     now,
			Mode:        fsm.ComplianceLock,
			LockedUntil: now.Add(29*24*time.Hour + time.Duration(i)),
		})

		if len(batch) == 10_000 {
			wantError(t, "filling the index", x.Put(batch...), nil)
			batch = nil
		}
	}

	wantError(t, "closing the index", x.Close(), nil)
}

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&stats)

	return int64(stats.HeapAlloc)
}
