package bucket_test

import (
	"crypto/rand"
	"testing"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/internal/test/testenv/s3server"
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

	for _, name := range []s3server.Kind{s3server.MinIO, s3server.Versitygw, s3server.Garage, s3server.Ceph} {
		for _, kind := range kinds {
			hasUsers := name == s3server.MinIO || name == s3server.Versitygw
			if name == s3server.Garage && kind.features != s3server.Plain || name == s3server.Ceph && kind.long {
				continue
			}

			t.Run(string(name)+"/"+kind.name, func(t *testing.T) {
				if kind.long {
					testenv.Long(t, "further kinds of buckets")
				}

				b := s3server.Shared(t, name).NewBucket(t, kind.features)
				if hasUsers {
					b = b.Writer(t)
				}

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
	}
}
