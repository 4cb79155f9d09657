package storage_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
)

// checkLost checks which blobs a storage has lost, before and after a restart.
func checkLost(t *testing.T, s *storagetest.Storage, names ...string) {
	t.Helper()
	for range 2 {
		u, err := s.Store.Usage()
		lost := s.Store.Lost(ns)
		if err != nil || !slices.Equal(lost, names) || u.Lost != len(names) || u.Damaged != 0 {
			t.Errorf("%v is lost, want %v: %+v %v", lost, names, u, err)
		}

		s.Reopen()
	}
}

// Blobs that were given up no longer count as lost, also on copies. Restored files are kept.
func TestGiveUp(t *testing.T) {
	a, b := twoStorages(t, disk.Options{})
	if _, err := b.Copy(t.Context(), a, ns); err != nil {
		t.Fatal(err)
	}

	back, err := os.ReadFile(file(t, a, "p5"))
	place := file(t, a, "p5")
	err = errors.Join(err, os.Remove(file(t, a, "p4")), os.Remove(place),
		os.Remove(file(t, b, "p4")), os.Truncate(file(t, a, "p2"), 3))
	if err != nil {
		t.Fatal(err)
	}

	a.Reopen()
	b.Reopen()
	trim := func(o *fsm.Order) { o.Trim = fsm.TrimBounded }
	if _, err := b.Copy(t.Context(), a, ns, trim); err != nil {
		t.Fatal(err)
	}

	checkLost(t, b, "p4")
	if err := os.WriteFile(place, back, 0o600); err != nil {
		t.Fatal(err)
	}

	out, err := a.Do(t.Context(), fsm.Order{
		ID:         "one",
		Kind:       fsm.ScrubOrder,
		Role:       fsm.RoleStorage,
		GiveUp:     true,
		Repository: &fsm.RepositoryAccess{Namespace: ns},
	})
	noError(t, err)
	wantEqual(t, "out.Stats.Deleted", out.Stats.Deleted, 2)
	wantEqual(t, "out.Copy.Lost", out.Copy.Lost, 0)

	checkLost(t, a)
	if _, err := a.Store.Stat(ns, "p5"); err != nil {
		t.Errorf("a restored blob: %v", err)
	}
	if q, _ := filepath.Glob(filepath.Join(a.Dir, "quarantine", ns, "p2~*")); len(q) != 1 {
		t.Errorf("in quarantine: %v", q)
	}
	if _, err := b.Copy(t.Context(), a, ns); err != nil {
		t.Fatal(err)
	}

	checkLost(t, b)
}

// The right to delete covers lost blobs. A blob that never existed is reported as missing.
func TestDeleteLostBlob(t *testing.T) {
	a, _ := twoStorages(t, disk.Options{})
	if err := errors.Join(os.Remove(file(t, a, "p4")), os.Truncate(file(t, a, "p2"), 3)); err != nil {
		t.Fatal(err)
	}

	a.Reopen()
	for _, name := range []string{"p4", "p2"} {
		if err := a.Store.Delete(ns, name, false); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if err := a.Store.Delete(ns, name, false); !errors.Is(err, blob.ErrMissing) {
			t.Errorf("%s again: %v", name, err)
		}
	}

	if err := a.Store.Delete(ns, "never", false); !errors.Is(err, blob.ErrMissing) {
		t.Errorf("a blob that never existed: %v", err)
	}

	checkLost(t, a)
}

// If the disk fails, restored files may only seem to be damaged.
func TestGiveUpStopsOnFailingDisk(t *testing.T) {
	a, _ := twoStorages(t, disk.Options{})
	const unreadable = 20
	var places []string
	for i := range unreadable {
		name := fmt.Sprintf("p9%02d", i)
		put(t, a, name, []byte(name))
		places = append(places, file(t, a, name))
		if err := os.Remove(places[i]); err != nil {
			t.Fatal(err)
		}
	}

	if _, err := a.Scrub(t.Context(), ns, "one"); err != nil {
		t.Fatal(err)
	}

	for _, place := range places {
		if err := os.Mkdir(place, 0o700); err != nil { // it can be opened, but not read
			t.Fatal(err)
		}
	}

	n, err := a.Store.GiveUp(t.Context(), ns, a.Store.Lost(ns), backend.Throttle{})
	left := a.Store.Lost(ns)
	if err == nil || n != 16 || len(left) != unreadable-16 {
		t.Errorf("gave up %d of %d blobs, %d are left: %v", n, unreadable, len(left), err)
	}
}
