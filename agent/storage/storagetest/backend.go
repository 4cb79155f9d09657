package storagetest

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// MinAge is the minimum age that a backend under test must have.
const MinAge = time.Hour

// KeepDeleted is how long a backend under test must keep deleted blobs.
const KeepDeleted = 24 * time.Hour

// OpenBackend opens an empty backend with the settings [MinAge] and [KeepDeleted]. It must use clock
// for the times of blobs and deletions.
type OpenBackend func(t *testing.T, clock func() time.Time) backend.Store

// TestBackend tests what [backend.Store] promises.
func TestBackend(t *testing.T, open OpenBackend) {
	for name, test := range map[string]func(*backendEnv){
		"blobs are stored whole or not at all": (*backendEnv).testAtomicPut,
		"blobs never change":                   (*backendEnv).testImmutableBlobs,
		"lists are sorted":                     (*backendEnv).testSortedLists,
		"young blobs can't be deleted":         (*backendEnv).testMinAge,
		"the past can be read":                 (*backendEnv).testReadAsOf,
		"quotas hold":                          (*backendEnv).testQuota,
		"a scrub finds nothing":                (*backendEnv).testScrubOfIntactBlobs,

		"any range can be read":              (*backendEnv).testRanges,
		"an open blob outlives its deletion": (*backendEnv).testOpenBlobIsDeleted,
		"one of parallel uploads wins":       (*backendEnv).testParallelUploads,
		"uploads in progress count":          (*backendEnv).testReservation,
		"copies keep their time":             (*backendEnv).testGivenTime,
		"a deleted blob can be stored again": (*backendEnv).testStoreAgain,
		"deleted blobs are kept and counted": (*backendEnv).testKeepDeleted,
		"expired blobs wait for a permit":    (*backendEnv).testExpiryNeedsPermit,
		"a purge waits for the countdown":    (*backendEnv).testPurge,
		"a release can be taken back":        (*backendEnv).testRetain,
		"a countdown waits for young blobs":  (*backendEnv).testCountdownOfYoungBlobs,
		"a loss can come from elsewhere":     (*backendEnv).testAddLost,
	} {
		t.Run(name, func(t *testing.T) {
			b := &backendEnv{T: t}
			b.now.Store(new(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)))
			b.Store = open(t, b.clock)
			test(b)
		})
	}
}

// backendEnv is a backend under test with its clock.
type backendEnv struct {
	*testing.T
	backend.Store
	now atomic.Pointer[time.Time] // a store may read it in the background
}

const namespace = "r1"

func (b *backendEnv) clock() time.Time { return *b.now.Load() }

func (b *backendEnv) advance(d time.Duration) { b.now.Store(new(b.clock().Add(d))) }

func newUpload(name, content string) (backend.Upload, io.Reader) {
	return backend.Upload{
		Namespace: namespace,
		Name:      name,
		Size:      int64(len(content)),
		Sum:       sha256.Sum256([]byte(content)),
	}, bytes.NewReader([]byte(content))
}

func (b *backendEnv) put(name, content string) {
	b.Helper()
	if _, err := b.Put(newUpload(name, content)); err != nil {
		b.Fatalf("put %s: %v", name, err)
	}
}

// content returns the content of a blob, "" if it is missing.
func (b *backendEnv) content(name string, asOf time.Time) string {
	b.Helper()
	r, err := b.GetAsOf(namespace, name, asOf)
	if errors.Is(err, blob.ErrMissing) {
		return ""
	}
	if err != nil {
		b.Fatalf("get %s: %v", name, err)
	}
	defer r.Close()

	data, err := io.ReadAll(r)
	if err != nil || r.Sum != sha256.Sum256(data) || r.Size != int64(len(data)) || r.Name != name {
		b.Errorf("blob %s: %q, %+v, %v", name, data, r.Info, err)
	}

	return string(data)
}

func (b *backendEnv) names(prefix string, asOf time.Time) (names []string) {
	b.Helper()
	all, err := b.List(namespace, prefix, asOf)
	if err != nil {
		b.Fatal(err)
	}

	for _, info := range all {
		names = append(names, info.Name)
	}

	return names
}

func (b *backendEnv) testAtomicPut() {
	b.put("p1", "data")
	b.put("p0", "")
	if got := b.content("p1", time.Time{}); got != "data" {
		b.Errorf("content %q", got)
	}

	o, _ := newUpload("p2", "data")
	if _, err := b.Put(o, bytes.NewReader([]byte("da"))); !errors.Is(err, io.ErrUnexpectedEOF) {
		b.Errorf("a body that is too short: %v", err)
	}
	if _, err := b.Put(o, bytes.NewReader([]byte("atad"))); err == nil {
		b.Error("a wrong checksum was accepted")
	}

	_, err := b.Put(backend.Upload{Namespace: namespace, Name: "../p3"}, bytes.NewReader(nil))
	if !errors.Is(err, blob.ErrName) {
		b.Errorf("a bad name: %v", err)
	}
	if got := b.names("", time.Time{}); !slices.Equal(got, []string{"p0", "p1"}) {
		b.Errorf("after failed uploads there are %q", got)
	}

	u := b.Stored(namespace)
	if u.Blobs != 2 || u.Used != 4 || u.Reserved != 0 {
		b.Errorf("usage %+v", u)
	}
}

func (b *backendEnv) testImmutableBlobs() {
	b.put("p1", "first")
	info, err := b.Put(newUpload("p1", "second"))
	if !errors.Is(err, blob.ErrExists) || info.Sum != sha256.Sum256([]byte("first")) {
		b.Errorf("storing it again: %v, %+v", err, info)
	}
	if got := b.content("p1", time.Time{}); got != "first" {
		b.Errorf("content %q", got)
	}

	b.put("kopia.maintenance", "one")
	o, body := newUpload("kopia.maintenance", "two")
	o.Replace = true
	_, err = b.Put(o, body)
	if err != nil || b.content("kopia.maintenance", time.Time{}) != "two" {
		b.Errorf("replacing a blob: %v", err)
	}
}

func (b *backendEnv) testSortedLists() {
	for _, name := range []string{"q2", "p9", "p10", "q1"} {
		b.put(name, name)
	}

	if got := b.names("", time.Time{}); !slices.Equal(got, []string{"p10", "p9", "q1", "q2"}) {
		b.Errorf("all: %q", got)
	}
	if got := b.names("q", time.Time{}); !slices.Equal(got, []string{"q1", "q2"}) {
		b.Errorf("with a prefix: %q", got)
	}

	all, err := b.List("unknown", "", time.Time{})
	if err != nil || len(all) > 0 {
		b.Errorf("an unknown namespace: %v, %v", all, err)
	}
}

func (b *backendEnv) testMinAge() {
	b.put("p1", "data")
	b.put("s1", "session")
	if err := b.Delete(namespace, "p1", false); !errors.Is(err, blob.ErrTooYoung) {
		b.Errorf("deleting a new blob: %v", err)
	}
	if err := b.Delete(namespace, "s1", true); err != nil {
		b.Errorf("deleting a new blob of any age: %v", err)
	}

	b.advance(MinAge)
	if err := b.Delete(namespace, "p1", false); err != nil {
		b.Errorf("deleting an old blob: %v", err)
	}
	if err := b.Delete(namespace, "p1", false); !errors.Is(err, blob.ErrMissing) {
		b.Errorf("deleting it again: %v", err)
	}
	if got := b.names("", time.Time{}); len(got) > 0 {
		b.Errorf("there still are %q", got)
	}
}

func (b *backendEnv) testReadAsOf() {
	b.put("p1", "old")
	before := b.clock().Add(time.Minute)
	b.advance(2 * MinAge)
	b.put("p2", "new")

	if err := b.Delete(namespace, "p1", false); err != nil {
		b.Fatal(err)
	}
	if got := b.names("", before); !slices.Equal(got, []string{"p1"}) {
		b.Errorf("as of before there are %q", got)
	}

	old, now := b.content("p1", before), b.content("p1", time.Time{})
	if old != "old" || now != "" {
		b.Errorf("the deleted blob has %q as of before, %q now", old, now)
	}
	if b.content("p2", before) != "" {
		b.Error("a blob can be read as of before it was stored")
	}
}

func (b *backendEnv) testQuota() {
	o, body := newUpload("p1", "12345")
	o.Quota = 8
	if _, err := b.Put(o, body); err != nil {
		b.Fatal(err)
	}

	o, body = newUpload("p2", "12345")
	o.Quota = 8
	if _, err := b.Put(o, body); !errors.Is(err, blob.ErrNoRoom) {
		b.Errorf("beyond the quota: %v", err)
	}
}

func (b *backendEnv) testScrubOfIntactBlobs() {
	b.put("p1", "data")
	b.put("q1", "directory")
	report, err := b.Scrub(context.Background(), namespace, "run", backend.Throttle{},
		func(_, _ backend.ScrubReport) {})
	if err != nil || report.Blobs != 2 || report.Bytes != 13 || report.Damaged != 0 {
		b.Errorf("%+v, %v", report, err)
	}
	if lost := b.Lost(namespace); len(lost) > 0 {
		b.Errorf("lost: %q", lost)
	}
	if gone, err := b.GiveUp(context.Background(), namespace, []string{"p1"}, backend.Throttle{}); gone != 0 {
		b.Errorf("a blob that is there was given up: %v", err)
	}
}
