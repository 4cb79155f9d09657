package kopia

import (
	"errors"
	"io/fs"
	"os"
	"testing"

	"bcm/agent/backup"
)

// A storage doesn't notice damage while it serves a part of a pack, so the reader has to tell it.
func TestBackupDoesNotReuseDataThatAReaderFoundDamaged(t *testing.T) {
	t.Parallel()

	readers := map[string]func(w *testEnv, id backup.SnapshotID, source string) error{
		"restore": func(w *testEnv, id backup.SnapshotID, _ string) error {
			_, err := w.engine.Restore(w.t.Context(), w.repo, id, "/", backup.Target{Dir: w.t.TempDir()}, nil)
			return err
		},
		"verification": func(w *testEnv, _ backup.SnapshotID, _ string) error {
			_, err := w.engine.Verify(w.t.Context(), w.repo, backup.VerifyOptions{Percent: 100}, nil)
			return err
		},
		"download": func(w *testEnv, id backup.SnapshotID, source string) (failure error) {
			noError(w.t, fs.WalkDir(os.DirFS(source), ".", func(name string, entry fs.DirEntry, err error) error {
				if err == nil && !entry.IsDir() {
					_, readErr := w.download(id, name)
					failure = errors.Join(failure, readErr)
				}

				return err
			}))

			return failure
		},
	}

	for name, read := range readers {
		t.Run(name, func(t *testing.T) {
			w, source := newRepository(t, Options{}), t.TempDir()
			writeRandomFiles(t, source, 20, 200_000)
			first := w.backup(source)
			rewriteBlobs(t, w.Storage, "p", flipAt(50))

			want(t, "the reader", read(w.withoutCache(), first.ID, source), backup.ErrCorrupt)

			second := w.backup(source)
			wantEqual(t, "the backup says that it has stored data again", healed(second), true)
			assertSameTree(t, source, w.withoutCache().restore(second.ID))
		})
	}
}
