package storage_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

func quiet() hclog.Logger { return hclog.NewNullLogger() }

// Files are damaged, truncated, deleted and misplaced. The scrub must find all of it, and a
// repair must restore everything from the other storage.
func TestScrubAndRepair(t *testing.T) {
	for _, restart := range []bool{false, true} {
		t.Run(fmt.Sprint("restart ", restart), func(t *testing.T) {
			a, b := twoStorages(t, disk.Options{})
			if _, err := b.Copy(t.Context(), a, ns); err != nil {
				t.Fatal(err)
			}

			whole := all(t, a, time.Time{})
			flip(t, a, "p1")
			if err := errors.Join(
				os.Truncate(file(t, a, "p2"), 100),
				os.Truncate(file(t, a, "p3"), 3),
				os.Remove(file(t, a, "p4")),
				os.Rename(file(t, a, "x1"), filepath.Join(filepath.Dir(file(t, a, "p5")), "stray")),
			); err != nil {
				t.Fatal(err)
			}

			if restart {
				a.Reopen()
			}
			out, err := a.Scrub(t.Context(), ns, "one")
			noError(t, err)
			wantEqual(t, "out.Copy.Found", out.Copy.Found, 5)
			wantEqual(t, "out.Copy.Lost", out.Copy.Lost, 5)
			if q, _ := filepath.Glob(filepath.Join(a.Dir, "quarantine", ns, "*")); len(q) != 4 {
				t.Errorf("in quarantine: %v", q)
			}
			if _, err := a.Store.Get(ns, "p1"); !errors.Is(err, blob.ErrMissing) {
				t.Errorf("a damaged blob is served: %v", err)
			}
			if restart {
				a.Reopen()
			}

			u, err := a.Store.Usage()
			noError(t, err)
			wantEqual(t, "u.Lost", u.Lost, 5)
			wantEqual(t, "u.Damaged", u.Damaged, 0)
			out, err = a.Copy(t.Context(), b, ns, func(o *fsm.Order) { o.Repair = true })
			noError(t, err)
			wantEqual(t, "the repair: out.Copy.Lost", out.Copy.Lost, 0)
			wantEqual(t, "the repair: out.Stats.Files", out.Stats.Files, 5)

			same(t, "after the repair", whole, all(t, a, time.Time{}))
			out, err = a.Scrub(t.Context(), ns, "two")
			noError(t, err)
			wantEqual(t, "the next scrub: out.Copy.Found", out.Copy.Found, 0)
			wantEqual(t, "the next scrub: len(out.Warnings)", len(out.Warnings), 0)
		})
	}
}

// A repair restores lost blobs but not pruned ones.
func TestRepairIgnoresPrunedBlobs(t *testing.T) {
	a, b := twoStorages(t, disk.Options{})
	if _, err := b.Copy(t.Context(), a, ns); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(a.Store.Delete(ns, "p0", false), os.Remove(file(t, a, "p4"))); err != nil {
		t.Fatal(err)
	}

	a.Reopen()

	// Blobs that the source has lost aren't trimmed from the copy.
	out, err := b.Copy(t.Context(), a, ns, func(o *fsm.Order) { o.Trim = fsm.TrimAll })
	if err != nil || out.Copy.Trimmed != 1 {
		t.Errorf("trimmed %+v %v", out.Copy, err)
	}
	if _, err := a.Copy(t.Context(), b, ns, func(o *fsm.Order) { o.Repair = true }); err != nil {
		t.Fatal(err)
	}
	if _, err := a.Store.Stat(ns, "p0"); !errors.Is(err, blob.ErrMissing) {
		t.Errorf("a pruned blob came back: %v", err)
	}
	if _, err := a.Store.Stat(ns, "p4"); err != nil {
		t.Errorf("a lost blob did not come back: %v", err)
	}
}

func TestRepairWithoutIntactSource(t *testing.T) {
	a, b := twoStorages(t, disk.Options{})
	if err := os.Remove(file(t, a, "p4")); err != nil {
		t.Fatal(err)
	}
	if _, err := a.Scrub(t.Context(), ns, "one"); err != nil {
		t.Fatal(err)
	}

	out, err := a.Copy(t.Context(), b, ns, func(o *fsm.Order) { o.Repair = true })
	noError(t, err)
	wantEqual(t, "out.Copy.Lost", out.Copy.Lost, 1)
	wantEqual(t, "len(out.Warnings)", len(out.Warnings), 1)
	if !strings.Contains(out.Warnings[0], "also lacks the 1 blob") {
		t.Fatalf("got %q, want it to contain %q", out.Warnings[0], "1 blobs are lost")
	}

	put(t, a, "p4", []byte("stored anew"))
	if lost := a.Store.Lost(ns); len(lost) != 0 {
		t.Errorf("a blob that was stored again still counts as lost: %v", lost)
	}
}

// An interrupted scrub continues where it stopped, also after a restart.
func TestScrubResumes(t *testing.T) {
	a, _ := twoStorages(t, disk.Options{})
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("enough"))

	if _, err := a.Scrub(ctx, ns, "one"); err == nil {
		t.Fatal("a cancelled scrub succeeded")
	}

	state := filepath.Join(a.Dir, "scrub-"+ns+".json")
	err := os.WriteFile(
		state,
		[]byte(`{"run":"one","after":"p5","report":{"blobs":7,"bytes":60006,"found":1,"problem":["p2: missing"]}}`),
		0o600,
	)
	if err != nil {
		t.Fatal(err)
	}

	a.Reopen()
	out, err := a.Scrub(t.Context(), ns, "one")
	noError(t, err)
	wantEqual(t, "resumed: out.Stats.Files", out.Stats.Files, 10)
	wantEqual(t, "resumed: out.Copy.Found", out.Copy.Found, 1)
	wantEqual(t, "resumed: len(out.Warnings)", len(out.Warnings), 1)
	if _, err := os.Stat(state); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the saved state was not removed: %v", err)
	}
	if err := os.WriteFile(state, []byte(`{"run":"other","after":"p5"}`), 0o600); err != nil {
		t.Fatal(err)
	}

	out, err = a.Scrub(t.Context(), ns, "two")
	if err != nil || out.Stats.Files != 10 {
		t.Errorf("another run did not start from the beginning: %+v %v", out.Stats, err)
	}
}

// The holder of the maintenance lease may replace the engine's maintenance record. The old
// content can be read for as long as a deleted blob.
func TestReplacedBlobsAreKept(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	opt := disk.Options{KeepDeleted: time.Hour, Clock: func() time.Time { return now }}
	s := storagetest.Start(t, opt)
	const note = "kopia.maintenance"

	write := func(text string) {
		offer := backend.Upload{
			Namespace: ns,
			Name:      note,
			Size:      int64(len(text)),
			Sum:       sha256.Sum256([]byte(text)),
			Replace:   true,
		}
		if _, err := s.Store.Put(offer, strings.NewReader(text)); err != nil {
			t.Fatal(err)
		}
	}

	text := func(asOf time.Time) string {
		r, err := s.Store.GetAsOf(ns, note, asOf)
		if err != nil {
			return err.Error()
		}
		data, err := io.ReadAll(r)
		if err := errors.Join(err, r.Close()); err != nil {
			t.Fatal(err)
		}

		return string(data)
	}

	var at []time.Time
	for _, version := range []string{"one", "two", "three"} {
		write(version)
		at = append(at, now)
		now = now.Add(time.Minute)
	}

	for range 2 { // again after a restart
		got := text(time.Time{}) + " " + text(at[0]) + " " + text(at[1]) + " " + text(at[2])
		if got != "three one two three" {
			t.Errorf("%s", got)
		}
		u, err := s.Store.Usage()
		noError(t, err)
		wantEqual(t, "u.Used", u.Used, 11)
		wantEqual(t, "u.Namespaces[0].Deleted", u.Namespaces[0].Deleted, 6)
		wantEqual(t, "u.Lost", u.Lost, 0)

		s.Reopen()
	}

	now = at[2].Add(time.Hour)
	s.Store.SetPermits(backend.AllPermits())
	n, err := s.Store.Reap()
	wantEqual(t, "n", n, 2)
	noError(t, err)
	wantEqual(t, "text(time.Time{})", text(time.Time{}), "three")
}

func TestDeletedBlobsAreKept(t *testing.T) {
	s := storagetest.Start(t, disk.Options{MinAge: time.Nanosecond, KeepDeleted: time.Hour})
	put(t, s, "p1", []byte("old"))
	put(t, s, "x1", []byte("the one"))
	whole, before := all(t, s, time.Time{}), time.Now()

	for _, name := range []string{"p1", "x1"} {
		if err := s.Store.Delete(ns, name, false); err != nil {
			t.Fatal(err)
		}
	}

	put(t, s, "x1", []byte("another one"))
	for range 2 {
		same(t, "as of before", whole, all(t, s, before))
		now := all(t, s, time.Time{})
		if len(now) != 1 || now["x1"] == whole["x1"] {
			t.Errorf("now: %v", now)
		}

		u, err := s.Store.Usage()
		noError(t, err)
		wantEqual(t, "u.Used", u.Used, 21)
		wantEqual(t, "u.Namespaces[0].Deleted", u.Namespaces[0].Deleted, 10)
		wantEqual(t, "u.Lost", u.Lost, 0)
		n, err := s.Store.Reap()
		if n != 0 || err != nil {
			t.Errorf("removed %d too early: %v", n, err)
		}

		s.Reopen()
	}

	offer := backend.Upload{
		Namespace: ns,
		Name:      "p2",
		Size:      1,
		Quota:     21,
	}
	if _, err := s.Store.Put(offer, strings.NewReader("x")); !errors.Is(err, blob.ErrNoRoom) {
		t.Errorf("deleting a blob freed its space at once: %v", err)
	}

	store := reopened(t, s, disk.Options{KeepDeleted: time.Nanosecond})
	store.SetPermits(backend.AllPermits())
	n, err := store.Reap()
	if n != 2 || err != nil {
		t.Errorf("removed %d, %v", n, err)
	}

	u, err := store.Usage()
	if err != nil || u.Used != 11 {
		t.Errorf("usage afterwards %+v %v", u, err)
	}
	if left, _ := filepath.Glob(filepath.Join(s.Dir, "trash", ns, "*")); len(left) > 0 {
		t.Errorf("left in the trash: %v", left)
	}
}
