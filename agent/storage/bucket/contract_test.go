package bucket_test

import (
	"crypto/rand"
	"testing"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/internal/testenv"
	"bcm/internal/testenv/s3server"
)

func TestStoreIsABackend(t *testing.T) {
	kinds := []struct {
		name     string
		features s3server.Features
		lock     fsm.LockMode
		long     bool
	}{
		{"compliance", s3server.Locking, fsm.ComplianceLock, false},
		{"plain", s3server.Plain, fsm.NoLock, false},
		{"governance", s3server.Locking, fsm.GovernanceLock, true},
		{"versions", s3server.Versioned, fsm.NoLock, true},
	}

	s3server.Each(t, func(t *testing.T, server *s3server.Server) {
		for _, kind := range kinds {
			t.Run(kind.name, func(t *testing.T) {
				if kind.long {
					testenv.Long(t, "further kinds of buckets")
				}

				b := server.NewBucket(t, kind.features).Writer(t)
				storagetest.TestBackend(t, func(t *testing.T, clock func() time.Time) backend.Store {
					opt := storagetest.BucketOptions(b, kind.lock)
					opt.S3.Prefix = rand.Text()
					opt.MinAge, opt.KeepDeleted = storagetest.MinAge, storagetest.KeepDeleted
					opt.Clock = clock

					s := storagetest.OpenBucket(t, t.TempDir(), opt)
					s.Elect(fsm.Fence{Index: 1})

					return s
				})
			})
		}
	})
}
