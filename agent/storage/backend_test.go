package storage_test

import (
	"testing"
	"time"

	"bcm/agent/storage"
	"bcm/agent/storage/storagetest"

	"github.com/hashicorp/go-hclog"
)

func TestStoreIsABackend(t *testing.T) {
	storagetest.TestBackend(t, func(t *testing.T, clock func() time.Time) storage.Backend {
		s, err := storage.Open(
			t.TempDir(),
			storage.Options{MinAge: storagetest.MinAge, KeepDeleted: 24 * time.Hour, Clock: clock},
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
