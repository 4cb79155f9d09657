package kopia

import (
	"fmt"
	"testing"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
)

// closedStore may be closed again.
type closedStore struct{ backend.Store }

func (closedStore) Close() error { return nil }

// A storage confirms a blob only when its content and its name are on the disk.
func TestBackupOutlivesAPowerCutOfItsStorage(t *testing.T) {
	for _, kind := range []string{"ext4", "xfs"} {
		for _, commitJournal := range []bool{false, true} {
			t.Run(fmt.Sprint(kind, " ", commitJournal), func(t *testing.T) {
				d := newLoopDisk(t, t.TempDir(), kind)
				s := storagetest.Start(t, disk.Options{MinAge: time.Nanosecond})
				s.Dir = d.dir
				s.Reopen()

				source := powerCutSource(t)
				w := newRepositoryOn(t, s, Options{})
				id := w.backup(source).ID

				d.cutPower(commitJournal)
				s.Kill()
				_ = s.Backend.Close() // its disk is gone
				s.Backend = closedStore{s.Backend}
				reboot([]*loopDisk{d})
				s.Reopen()

				wantEqual(t, "lost blobs", fmt.Sprint(s.Store.Lost(ns)), "[]")
				assertSameTree(t, source, newTestEnvOn(t, s, Options{}).restore(id))
			})
		}
	}
}
