package kopia

import (
	"fmt"
	"testing"
	"time"

	"github.com/kopia/kopia/repo/maintenance"

	"bcm/agent/storage"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
)

func startDisk(t *testing.T) *storagetest.Storage {
	t.Helper()
	return storagetest.Start(t, disk.Options{MinAge: time.Nanosecond})
}

// eachSeedAndBackend runs a property test with each seed on a disk and on a bucket. The default run
// takes only the first quickSeeds to a bucket.
func eachSeedAndBackend(t *testing.T, seeds, quickSeeds int, test func(*testing.T, uint64, *storagetest.Storage)) {
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { test(t, uint64(seed), startDisk(t)) })
	}

	for seed := range testenv.Size(quickSeeds, seeds) {
		t.Run(fmt.Sprint(seed, " on a bucket"), func(t *testing.T) {
			features, lock := s3server.Locking, fsm.ComplianceLock
			if seed%2 == 1 {
				features, lock = s3server.Plain, fsm.NoLock
			}

			opt := storagetest.BucketOptions(s3server.NewBucket(t, features), lock)
			opt.CacheSize = 1 // so that indexes and directories come from the bucket, too
			test(t, uint64(seed), storagetest.StartOnBucket(t, opt))
		})
	}
}

// Backups and a prune work through a faulty proxy on a locked bucket, and an empty machine restores them.
func TestBackupsAndPruneOnFaultyBucket(t *testing.T) {
	t.Parallel()

	c, proxy := &clock{}, s3server.NewBucket(t, s3server.Locking).Proxy(t)
	opt := storagetest.BucketOptions(proxy.Bucket, fsm.ComplianceLock)
	opt.Clock, opt.CacheSize = c.now, 1

	w := newRepositoryOn(t, storagetest.StartOnBucket(t, opt), Options{now: c.now})
	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	proxy.SetFaults(s3server.Faults{Seed: 1, Rates: s3server.AllFaults(0.04), StallFor: 50 * time.Millisecond})

	useless, keep := t.TempDir(), t.TempDir()
	writeRandomFiles(t, useless, 20, 100_000)
	writeRandomFiles(t, keep, 20, 110_000)
	gone, kept := w.backup(useless), w.backup(keep)

	_, err := w.engine.Forget(t.Context(), w.repo, gone.ID)
	noError(t, err)

	for range 2 {
		c.advance(5 * time.Second)
		_, err = w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone)
		noError(t, err)
	}

	got := w.Backend.Stored(ns)
	if got.Deleted < 2_000_000 || got.Lost > 0 {
		t.Errorf("got %+v, want 2 MB deleted and nothing lost", got)
	}

	w.Dir = t.TempDir()
	w.Reopen()

	fresh := w.withoutCache()
	assertSameTree(t, keep, fresh.restore(kept.ID))
	fresh.verify()
}
