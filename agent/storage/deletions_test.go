package storage_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bcm/agent/storage"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

// prune deletes blobs after it has stored their list.
func prune(t *testing.T, s *storagetest.Storage, names ...string) {
	t.Helper()
	list, content := blob.NewDeletionList(names)
	put(t, s, list, content)
	for _, name := range names {
		noError(t, s.Backend.Delete(ns, name, false))
	}
}

// update brings a secondary copy up to date.
func update(t *testing.T, to, from *storagetest.Storage, confirmed fsm.Digest) *fsm.CopyReport {
	t.Helper()
	out, err := to.Copy(t.Context(), from, ns, func(o *fsm.Order) { o.Recorded, o.Confirmed = true, confirmed })
	noError(t, err)

	return out.Copy
}

func TestCopyDeletesOnlyWhatIsListedAndConfirmed(t *testing.T) {
	onEachBackend(t, func(t *testing.T, start startTwo) {
		a, b := start(t, disk.Options{})
		update(t, b, a, 0)

		prune(t, a, "p0")
		first := update(t, b, a, 0)
		prune(t, a, "p1", "p2", "p3", "p4", "p5", "p6")
		second := update(t, b, a, first.Pruned)
		wantEqual(t, "blobs kept after the confirmation of fewer", second.Extra, 7)

		third := update(t, b, a, second.Pruned)
		wantEqual(t, "deleted blobs", third.Trimmed, 7)
		digest := a.Backend.Stored(ns).Digest
		wantEqual(t, "comparison", third.Comparison, fsm.Comparison{Source: digest, Result: digest})

		noError(t, a.Backend.Delete(ns, "p7", false))
		put(t, a, "p8", []byte("new"))
		last := update(t, b, a, second.Pruned)
		wantEqual(t, "ahead after a deletion without a list", last.Ahead, true)

		b.Reopen()
		wantEqual(t, "contents after that", b.Backend.Stored(ns).Digest, digest)
	})
}

func TestCopyKeepsTheLastIndex(t *testing.T) {
	a, b := twoStorages(t, disk.Options{})
	update(t, b, a, 0)
	prune(t, a, "x1")
	confirmed := update(t, b, a, 0).Pruned

	out, err := b.Copy(t.Context(), a, ns, func(o *fsm.Order) {
		o.Confirmed, o.Repository.HasBackups = confirmed, true
	})
	if err == nil || out.Copy.Trimmed > 0 {
		t.Errorf("got %+v and %v, want a refusal", out.Copy, err)
	}
}

func TestStorageGetsItsOwnDeletedBlobsBack(t *testing.T) {
	onEachBackend(t, func(t *testing.T, start startTwo) {
		a, _ := start(t, disk.Options{KeepDeleted: time.Hour})
		want := all(t, a, time.Time{})
		noError(t, a.Backend.Delete(ns, "p0", false))

		_, err := a.Copy(t.Context(), a, ns, func(o *fsm.Order) { o.ToPrimary, o.Deleted = true, true })
		noError(t, err)
		same(t, "the blobs", want, all(t, a, time.Time{}))
	})
}

func TestOnlyAPruneStoresLists(t *testing.T) {
	s := storagetest.Start(t, disk.Options{KeepFree: 1 << 60}) // even on a full disk
	for rights, want := range map[storage.Rights]error{0: blob.ErrNoGrant, storage.Delete: nil} {
		s.Allow("n1", ns, storage.Read|storage.Write|rights)
		c, err := blob.NewClient(s.Client("n1"), []string{s.URL}, ns, blob.Options{})
		noError(t, err)

		name, content := blob.NewDeletionList([]string{"p0"})
		if _, err := c.Put(t.Context(), name, content, false); !errors.Is(err, want) {
			t.Errorf("rights %v: got %v, want %v", rights, err, want)
		}
	}
}

func TestEqualCopiesSendNoListing(t *testing.T) {
	onEachBackend(t, func(t *testing.T, start startTwo) {
		a, b := start(t, disk.Options{})
		var listings atomic.Int64
		a.Wrap(func(h http.Handler) http.Handler {
			return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				answer := httptest.NewRecorder()
				h.ServeHTTP(answer, r)
				listings.Add(int64(strings.Count(answer.Body.String(), `"p0"`)))
				h.ServeHTTP(w, r)
			})
		})

		for i := range 2 {
			update(t, b, a, 0)
			wantEqual(t, fmt.Sprint("listings after copy ", i), listings.Load(), 1)
		}
	})
}
