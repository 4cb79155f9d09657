package kopia

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/storagetest"
)

// A verification that reads no files still notices damage in the packs that prunes have written.
func TestCheckReadsOnlyTheSuccessors(t *testing.T) {
	t.Parallel()

	w := newFullEnv(t, func(*storagetest.Storage) {})
	w.backup(randomFolder(t, 2, 7))
	old := w.packs()
	w.deleteAndPrune(6)

	var o backup.VerifyOptions
	lists, err := w.Store.List(ns, blob.DeletionListPrefix, time.Time{})
	noError(t, err)
	for _, list := range lists {
		o.ReadBack = append(o.ReadBack, list.Name)
	}

	damage := func(areOld bool) (n int) {
		for _, path := range w.packs() {
			if filepath.Base(path)[0] == 'p' && slices.Contains(old, path) == areOld {
				data, err := os.ReadFile(path)
				noError(t, err)

				data[len(data)/2] ^= 1
				noError(t, os.WriteFile(path, data, 0o600))
				n++
			}
		}

		return n
	}

	wantEqual(t, "some packs were not rewritten", damage(true) > 0, true)
	_, err = w.engine.Verify(t.Context(), w.repo, o, nil)
	noError(t, err)

	wantEqual(t, "some packs were rewritten", damage(false) > 0, true)
	_, err = w.engine.Verify(t.Context(), w.repo, o, nil)
	want(t, "a check", err, backup.ErrCorrupt)
}
