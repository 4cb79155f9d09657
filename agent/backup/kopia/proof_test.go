package kopia

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/storage/blob"
)

// A backup never succeeds unless a node without a cache can restore it.
func TestBackupAfterDamageIsRestorable(t *testing.T) {
	t.Parallel()

	for _, kind := range []string{"p", "q", "x"} {
		for name, damage := range damages {
			if kind == "p" && name == "changed" {
				continue // only reading all data shows it
			}

			t.Run(kind+" "+name, func(t *testing.T) {
				w, dir, _ := fastRepository(t)
				early := w.blobs(kind)
				w.remember(w.read(keyName))
				w.backup(dir)

				for _, path := range early {
					noError(t, damage(path))
				}

				snap := w.backup(dir)
				assertSameTree(t, dir, w.withoutCache().restore(snap.ID))
			})
		}
	}
}

// The newest snapshot is intact, but the data of its files was in an index that is lost.
func TestUnchangedFilesWithoutIndex(t *testing.T) {
	t.Parallel()

	w, dir, _ := fastRepository(t)
	early := w.blobs("x")
	writeFiles(t, dir, map[string]string{"d00/new": "rewrites two directories"})
	w.backup(dir)
	w.lose(early...)

	snap := w.backup(dir)
	if !healed(snap) || snap.NewFiles != 20 {
		t.Errorf("%+v", snap)
	}

	assertSameTree(t, dir, w.withoutCache().restore(snap.ID))
}

func TestDividedBackupWithoutIndex(t *testing.T) {
	t.Parallel()

	dir := gridOfFiles(t, 4, 5)
	d := newDividedEnv(t, 2, Options{}, dir)
	d.divided()

	// The newest snapshot has its own directories, but shares the data of its files.
	early := d.blobs("x")
	folders, err := filepath.Glob(filepath.Join(dir, "*"))
	noError(t, err)

	for _, folder := range folders {
		writeFiles(t, folder, map[string]string{"new": "file"})
	}

	d.divided()
	d.lose(early...)
	assertSameTree(t, dir, d.withoutCache().restore(d.divided().ID))
}

func TestLossDuringBackup(t *testing.T) {
	t.Parallel()

	const healsAtOnce = keyName
	for _, kind := range []string{"p", "x", healsAtOnce} {
		t.Run(kind, func(t *testing.T) {
			w, dir, _ := fastRepository(t)
			paths := w.blobs(kind)
			loseOnce := sync.OnceFunc(func() {
				for _, path := range paths {
					if err := os.Remove(path); err != nil {
						t.Error(err)
					}
				}
			})

			w.onPut("q", func(int32) { loseOnce() })
			snap, err := w.tryBackup(dir)
			if errors.Is(err, backup.ErrLostMeanwhile) == (kind == healsAtOnce) || (snap.ID == "") != (err != nil) {
				t.Fatalf("%+v, %v", snap, err)
			}

			if kind != healsAtOnce {
				snap = w.backup(dir)
			}
			assertSameTree(t, dir, w.withoutCache().restore(snap.ID))
		})
	}
}

func TestNewBlobsThatMakeABackupCheckItself(t *testing.T) {
	before := []blob.Info{{Name: "xe1"}, {Name: "xw1"}}
	for name, harmless := range map[string]bool{"p1": true, "xn1_a": true, "xe2": false, "xw2": false} {
		var ev evidence
		ev.addListing(before)
		if got := ev.holds(append(before, blob.Info{Name: name})); got != harmless {
			t.Errorf("after a new %s, the evidence holds: %v, want %v", name, got, harmless)
		}
	}
}

// Without its markers, kopia would start again at the first epoch, which is compacted.
func TestLostEpochMarkers(t *testing.T) {
	t.Parallel()

	w, dir, first := fastRepository(t)
	for _, name := range []string{"xe3", "xe4"} {
		w.put(name, []byte("epoch-marker"))
	}

	second := w.backup(dir)
	back := w.lose(w.blobs("xe")...)
	assertSameTree(t, dir, w.withoutCache().restore(second.ID))

	indexes := len(w.blobs("xn4_"))
	third := w.backup(dir)
	back()

	ids := []backup.SnapshotID{first.ID, second.ID, third.ID}
	isListed := func(s backup.Snapshot, id backup.SnapshotID) bool { return s.ID == id }
	all := w.list(backup.Filter{})
	if !slices.EqualFunc(all, ids, isListed) || len(w.blobs("xn4_")) <= indexes {
		t.Errorf("the backup has written to an earlier epoch, or is hidden: %+v", all)
	}
}
