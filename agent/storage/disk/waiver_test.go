package disk

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/fsm"
)

func TestWaiverCoversOnlyWhatIsThere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, data := t.TempDir(), []byte("data")
		s := openStore(t, dir, Options{Node: "s1", KeepDeleted: 72 * time.Hour})
		mustPut(t, s, "r", "p-deleted", data)
		time.Sleep(time.Hour)
		noError(t, s.Delete("r", "p-deleted", false))
		mustPut(t, s, "r", "p-young", data)
		mustPut(t, s, "old", "p1", data)
		noError(t, s.StartCountdown("old", fsm.Fence{Index: 1}))
		wantEqual(t, "time left", time.Until(s.deletedUntil(s.namespaces["r"]).Time()), 73*time.Hour)

		s.SetPermits(backend.AllPermits())
		noError(t, s.Waive())
		_, err := s.Reap()
		noError(t, err)
		wantEqual(t, "files in the trash", len(files(t, s.trashDir())), 0)
		noError(t, s.Purge("old"))

		mustPut(t, s, "r", "p-later", data)
		noError(t, s.Delete("r", "p-young", false))
		noError(t, s.StartCountdown("r", fsm.Fence{Index: 2}))
		time.Sleep(time.Minute)
		_, err = s.Reap()
		noError(t, err)

		wantEqual(t, "a later blob is young", errors.Is(s.Delete("r", "p-later", false), blob.ErrTooYoung), true)
		wantEqual(t, "bytes of a later deletion", s.Stored("r").Deleted, 4)
		wantEqual(t, "a later release is due", s.reclaims.Countdown("r").Due, false)
	})
}

func TestWaiverKeepsTheRemainsOfLostBlobs(t *testing.T) {
	s := openStore(t, t.TempDir(), Options{})
	for _, name := range []string{"p-healed", "p-lost"} {
		noError(t, s.AddLost("r", name, []byte("remains")))
	}

	mustPut(t, s, "r", "p-healed", []byte("data"))
	wantEqual(t, "files in the quarantine", len(files(t, s.quarantineDir())), 2)
	noError(t, s.Waive())
	wantEqual(t, "files left there", len(files(t, s.quarantineDir())), 1)

	remains, err := s.Remains(t.Context(), "r", "p-lost", 0, 1)
	noError(t, err)
	noError(t, remains.Close())
}
