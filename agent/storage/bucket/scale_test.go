package bucket_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"bcm/agent/storage/bucket/index"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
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

// The index is filled directly, and the bucket has none of its objects. So this measures a restart,
// and not the building of an index.
func TestStartWithMillionObjects(t *testing.T) {
	testenv.Large(t, "fills an index with a million objects")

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
