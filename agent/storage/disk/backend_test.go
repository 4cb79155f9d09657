package disk_test

import (
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
)

func TestStoreIsABackend(t *testing.T) {
	storagetest.TestBackend(t, func(t *testing.T, clock func() time.Time) backend.Store {
		s, err := disk.Open(
			t.TempDir(),
			disk.Options{MinAge: storagetest.MinAge, KeepDeleted: storagetest.KeepDeleted, Clock: clock},
			hclog.NewNullLogger(),
		)
		if err != nil {
			t.Fatal(err)
		}

		t.Cleanup(func() {
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		})

		return s
	})
}
