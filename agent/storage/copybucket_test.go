package storage_test

import (
	"slices"
	"testing"
	"time"

	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
)

// startTwo starts two storages of one cluster; the first has some blobs.
type startTwo func(*testing.T, disk.Options) (a, b *storagetest.Storage)

// onEachBackend runs a test of copies between two disks and between two buckets.
func onEachBackend(t *testing.T, test func(*testing.T, startTwo)) {
	t.Run("disks", func(t *testing.T) { test(t, twoStorages) })
	t.Run("buckets", func(t *testing.T) { test(t, twoBuckets) })
}

func twoBuckets(t *testing.T, opt disk.Options) (a, b *storagetest.Storage) {
	t.Helper()
	source := storagetest.BucketOptions(s3server.NewBucket(t, s3server.Plain), fsm.NoLock)
	target := storagetest.BucketOptions(s3server.NewBucket(t, s3server.Locking), fsm.ComplianceLock)
	source.KeepDeleted, target.KeepDeleted = opt.KeepDeleted, opt.KeepDeleted

	a = storagetest.StartOnBucket(t, source)
	b = a.StartAnotherOnBucket("storage2", target)
	putSome(t, a)

	return a, b
}

func TestChangedDownloadsDontReachACopy(t *testing.T) {
	proxy := s3server.NewBucket(t, s3server.Plain).Proxy(t)
	a := storagetest.StartOnBucket(t, storagetest.BucketOptions(proxy.Bucket, fsm.NoLock))
	b := a.StartAnother("storage2", disk.Options{})
	putSome(t, a)

	want := all(t, a, time.Time{})
	delete(want, "session")
	proxy.SetFaults(s3server.Faults{Rates: map[s3server.Fault]float64{s3server.ChangedDownload: 1}, Limit: 5})

	out, err := b.Copy(t.Context(), a, ns)

	got := proxy.Injected()[s3server.ChangedDownload]
	if err != nil || got != 5 {
		t.Errorf("got %+v, %v after %d changed downloads; want a complete copy after 5", out.Copy, err, got)
	}

	same(t, "the copy", want, all(t, b, time.Time{}))
}

func TestRottenObjectDoesNotStopACopy(t *testing.T) {
	bucket := s3server.NewBucket(t, s3server.Plain)
	opt := storagetest.BucketOptions(bucket, fsm.NoLock)
	opt.Patience = 3 * time.Second

	a := storagetest.StartOnBucket(t, opt)
	b := a.StartAnother("storage2", disk.Options{})
	b.SourceTimeout = time.Minute // longer than the source's patience, as in a grid
	putSome(t, a)

	want := all(t, a, time.Time{})
	delete(want, "session")
	put(t, a, "protten", make([]byte, 3<<20))
	bucket.Rot(t, "bcm/blobs/"+ns+"/protten", 3<<19)

	out, err := b.Copy(t.Context(), a, ns)
	got := a.Backend.Lost(ns)
	if err != nil || !slices.Equal(got, []string{"protten"}) {
		t.Errorf("got %+v, %v and the lost blobs %q; want a copy without protten", out.Copy, err, got)
	}

	same(t, "the copy", want, all(t, b, time.Time{}))
}
