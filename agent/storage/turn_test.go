package storage_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

func turn(o *fsm.Order) {
	o.IsTurn, o.Recorded = true, true
	o.DeleteDestroyed = true
}

func TestTurnDeletesOnlyWhatTheSourceHasDestroyed(t *testing.T) {
	a, usb := twoStorages(t, disk.Options{KeepDeleted: time.Nanosecond})
	hasAfterTurn := func(name string) bool {
		_, err := usb.Copy(t.Context(), a, ns, turn)
		noError(t, err)

		return all(t, usb, time.Time{})[name] != ""
	}

	wantEqual(t, "copied", hasAfterTurn("p0"), true)
	prune(t, a, "p0")
	wantEqual(t, "kept while it is in the source's trash", hasAfterTurn("p0"), true)

	a.Backend.SetPermits(backend.AllPermits())
	_, err := a.Backend.Reap()
	noError(t, err)
	wantEqual(t, "kept after that", hasAfterTurn("p0"), false)
}

func TestTurnReadsBackBeforeItCopiesIndexes(t *testing.T) {
	a := storagetest.Start(t, disk.Options{})
	usb := a.StartAnother("usb", disk.Options{})
	put(t, a, "kopia.repository", []byte("format"))
	put(t, a, "p0", []byte("data"))
	put(t, a, "x1", []byte("index"))

	var once sync.Once
	a.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/p0") { // the key is stored by now
				once.Do(func() { flip(t, usb, "kopia.repository") })
			}
			next.ServeHTTP(w, r)
		})
	})

	_, err := usb.Copy(t.Context(), a, ns, turn)
	if err == nil || !strings.Contains(err.Error(), "doesn't return blob kopia.repository as it was written") {
		t.Errorf("got %v, want the damage", err)
	}
	if indexes, _ := usb.Backend.List(ns, "x", time.Time{}); len(indexes) > 0 {
		t.Errorf("the disk has the indexes %v", indexes)
	}
}

func TestFullTurnHealsTheDisk(t *testing.T) {
	a, usb := twoStorages(t, disk.Options{})
	_, err := usb.Copy(t.Context(), a, ns, turn)
	noError(t, err)
	flip(t, usb, "p3")

	_, err = usb.Copy(t.Context(), a, ns, turn, func(o *fsm.Order) { o.Full = true })
	noError(t, err)
	wantEqual(t, "p3", all(t, usb, time.Time{})["p3"], all(t, a, time.Time{})["p3"])
}

func TestTurnSaysThatTheDiskIsTooSmall(t *testing.T) {
	a := storagetest.Start(t, disk.Options{})
	usb := a.StartAnother("usb", disk.Options{KeepFree: 1 << 60})
	put(t, a, "p0", []byte("data"))

	_, err := usb.Copy(t.Context(), a, ns, turn)
	if err == nil || !strings.Contains(err.Error(), "too small") {
		t.Errorf("got %v, want that the disk is too small", err)
	}
}
