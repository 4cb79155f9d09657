package storage

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/storage/disk"
	"bcm/fsm"
	"bcm/internal/giveup"
)

// newReaperEnv returns a storage that keeps deleted blobs for an hour.
func newReaperEnv(t *testing.T) *housekeeperEnv {
	k := newHousekeeperEnv(t, disk.Options{MinAge: time.Nanosecond, KeepDeleted: time.Hour})
	k.answer()
	mustPut(t, k.store, "r", "x1", []byte("stays"))

	return k
}

func (k *housekeeperEnv) answer(permits ...fsm.Permit) {
	k.keeper.keep(fsm.Order{Permits: permits}, 0)
	time.Sleep(time.Minute)
}

// deleteBlob stores a blob of five bytes, and deletes it.
func (k *housekeeperEnv) deleteBlob(name string) {
	mustPut(k.t, k.store, "r", name, []byte("goner"))
	time.Sleep(time.Second)
	noError(k.t, k.store.Delete("r", name, false))
}

func (k *housekeeperEnv) expiry() fsm.Expiry {
	k.mu.Lock()
	defer k.mu.Unlock()

	return k.known["r"].Expiry
}

func (k *housekeeperEnv) wantDeleted(when string, bytes int64) {
	k.t.Helper()
	wantEqual(k.t, "deleted bytes "+when, k.store.Stored("r").Deleted, bytes)
}

func TestOnlyThePermittedBatchIsDestroyed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newReaperEnv(t)
		k.deleteBlob("p1")
		time.Sleep(50 * time.Minute)
		wantEqual(t, "the request before the time", k.expiry(), fsm.Expiry{})

		time.Sleep(time.Hour)
		k.wantDeleted("without an answer", 5)

		before := k.expiry().Batch
		k.restart()
		k.answer(fsm.Permit{Repository: "r", Batch: before, Granted: true})
		k.wantDeleted("with a permit from before a restart", 5)

		first := k.expiry().Batch
		k.deleteBlob("p2")
		k.answer(fsm.Permit{Repository: "r", Batch: first, Refused: true})
		time.Sleep(2 * time.Hour)
		k.wantDeleted("after a refusal", 10)

		k.answer(fsm.Permit{Repository: "r", Batch: first, Granted: true})
		time.Sleep(time.Hour)
		k.wantDeleted("with the first permit", 5)

		k.answer(fsm.Permit{Repository: "r", Batch: k.expiry().Batch, Granted: true})
		k.wantDeleted("with the second permit", 0)
		wantEqual(t, "the request at the end", k.expiry(), fsm.Expiry{})
	})
}

// The agent passes an empty order when the standing order disappears, as it does when the node loses its role.
func TestEmptyOrderPermitsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newReaperEnv(t)
		k.deleteBlob("p1")

		k.keeper.keep(fsm.Order{}, 0)
		time.Sleep(3 * time.Hour)
		k.wantDeleted("after their time", 5)
	})
}

func TestGivingUpNeedsAPermit(t *testing.T) {
	for name, c := range map[string]struct {
		permit fsm.Permit
		want   error
		left   int64
	}{
		"granted": {fsm.Permit{Granted: true}, nil, 0},
		"refused": {fsm.Permit{Refused: true}, giveup.ErrHeld, 5},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := newReaperEnv(t)
				k.deleteBlob("p1")

				result := make(chan error)
				go func() { result <- giveup.Request(t.Context(), k.dir, k.store.Mailbox().Storage) }()

				time.Sleep(40 * time.Second)
				k.answer(fsm.Permit{Batch: k.expiry().Batch})
				time.Sleep(10 * time.Minute)
				k.wantDeleted("during a long check", 5)

				c.permit.Batch = k.expiry().Batch
				k.answer(c.permit)
				if err := <-result; !errors.Is(err, c.want) {
					t.Errorf("got %v, want %v", err, c.want)
				}

				k.wantDeleted("at the end", c.left)
			})
		})
	}
}
