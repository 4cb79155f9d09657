package kopia

import (
	"io/fs"
	"os"
	"slices"
	"testing"

	"bcm/agent/backup"
)

// A scrub takes a damaged pack out of service, but only the damaged file becomes unreadable.
func TestRemainsOfADamagedPack(t *testing.T) {
	t.Parallel()

	w, dir, first := fastRepository(t)
	pack := w.blobs("p")[0]
	data, err := os.ReadFile(pack)
	noError(t, err)
	data[len(data)/3] ^= 1
	noError(t, os.WriteFile(pack, data, 0o600))

	_, _ = w.Scrub(t.Context(), ns, "scrub") // the next check shows its result
	if lost := w.Backend.Lost(ns); len(lost) != 1 {
		t.Fatalf("got the lost blobs %q, want one", lost)
	}

	var read, unreadable int
	noError(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}

		if _, err := w.download(first.ID, name); err == nil {
			read++
		} else {
			unreadable++
			want(t, name, err, backup.ErrCorrupt)
		}

		return nil
	}))

	if read != 19 || unreadable != 1 {
		t.Errorf("read %d files and failed on %d, want 19 and 1", read, unreadable)
	}

	_, err = w.engine.Verify(t.Context(), w.repo, backup.VerifyOptions{}, nil)
	want(t, "verify", err, backup.ErrCorrupt)
}

// The pack with the manifest of one snapshot is lost, and the others can still be restored.
func TestSnapshotsBesideALostManifest(t *testing.T) {
	t.Parallel()

	w, dir, first := fastRepository(t)
	early := w.blobs("q")
	other := t.TempDir()
	writeFiles(t, other, map[string]string{"other": "file"})
	second := w.backup(other)
	w.lose(slices.DeleteFunc(w.blobs("q"), func(path string) bool { return slices.Contains(early, path) })...)

	w = w.withoutCache()
	assertSameTree(t, dir, w.restore(first.ID))

	_, err := w.download(second.ID, "other")
	want(t, "the lost snapshot", err, backup.ErrCorrupt)
}
