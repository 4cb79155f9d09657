package storage_test

import (
	"os"
	"testing"

	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
	"bcm/fsm"
	"bcm/fsm/catalog"
)

func TestShortListOfTheSourceTrimsNothing(t *testing.T) {
	for name, c := range map[string]struct {
		then    func(a *storagetest.Storage) error
		trimmed int64
	}{
		"pruned": {trimmed: 1, then: func(a *storagetest.Storage) error {
			put(t, a, "kopia.maintenance", []byte("later"))
			return nil
		}},
		"without its key": {then: func(a *storagetest.Storage) error {
			return a.Store.Delete(ns, "kopia.repository", false)
		}},
		"without an index":          {then: func(a *storagetest.Storage) error { return os.Remove(file(t, a, "x1")) }},
		"newer than the last prune": {},
	} {
		a, b := twoStorages(t, disk.Options{})
		if c.then == nil {
			put(t, a, "kopia.maintenance", []byte("earlier"))
		}

		put(t, a, "p9", []byte("data"))
		if _, err := b.Copy(t.Context(), a, ns); err != nil {
			t.Fatal(err)
		}

		err := a.Store.Delete(ns, "p9", false)
		if err == nil && c.then != nil {
			err = c.then(a)
		}
		if err != nil {
			t.Fatal(err)
		}

		out, err := b.Copy(t.Context(), a, ns, func(o *fsm.Order) { o.Trim = catalog.TrimBounded })
		if err != nil || out.Copy.Trimmed != c.trimmed || (len(out.Warnings) == 0) != (c.trimmed > 0) {
			t.Errorf("%s: %+v %q %v", name, out.Copy, out.Warnings, err)
		}
	}
}

func TestRefillDoesNotHideNewBackups(t *testing.T) {
	for _, c := range []struct{ newEpoch, newBackup bool }{{true, false}, {false, true}, {true, true}} {
		old, primary := twoStorages(t, disk.Options{})
		if c.newEpoch {
			put(t, old, "xe1", []byte("marker"))
		}
		if c.newBackup {
			put(t, primary, "xn0_new", []byte("index"))
		}

		_, err := primary.Copy(t.Context(), old, ns, func(o *fsm.Order) { o.Doubted = true })
		if (err != nil) != (c.newEpoch && c.newBackup) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
