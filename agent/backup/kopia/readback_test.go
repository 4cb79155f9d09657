package kopia

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/storage"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
)

// pruneIntoTrash deletes the unwanted backups, and prunes until their packs are expired. It destroys nothing.
func (w *fullEnv) pruneIntoTrash() {
	_, err := w.engine.Forget(w.t.Context(), w.repo, w.unwanted...)
	noError(w.t, err)

	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)
	copied := w.repo
	copied.Copies = new(blob.Copies)
	for range 6 {
		w.clock.advance(25 * time.Hour)
		_, err := w.engine.Prune(w.t.Context(), copied, &lease{}, nil)
		noError(w.t, err)
	}

	w.clock.advance(25 * time.Hour)
	expired, err := w.Store.Expired(ns)
	noError(w.t, err)
	wantEqual(w.t, "some packs are expired", len(expired.DataPacks) > 0, true)
}

// check verifies without reading files, as the gate does before a storage destroys its deleted data.
func (w *testEnv) check(urls ...string) error {
	trash := backup.Trash{Namespace: ns, URLs: urls, HTTP: w.repo.HTTP}
	_, err := w.engine.Verify(w.t.Context(), w.repo, backup.VerifyOptions{Trash: []backup.Trash{trash}}, nil)

	return err
}

// changeFiles changes a byte in the middle of each file.
func changeFiles(t *testing.T, paths []string) {
	t.Helper()
	wantEqual(t, "there are files to change", len(paths) > 0, true)

	for _, path := range paths {
		data, err := os.ReadFile(path)
		noError(t, err)

		data[len(data)/2] ^= 1
		noError(t, os.WriteFile(path, data, 0o600))
	}
}

// splitPacks returns the stored packs that are among some older ones, and the others.
func (w *testEnv) splitPacks(older []string) (stayed, added []string) {
	for _, path := range w.packs() {
		if slices.Contains(older, path) {
			stayed = append(stayed, path)
		} else {
			added = append(added, path)
		}
	}

	return stayed, added
}

func TestCheckReadsThePacksWithDeletedContents(t *testing.T) {
	t.Parallel()

	w := newFullEnv(t, func(*storagetest.Storage) {})
	w.backup(randomFolder(t, 2, 7))
	old := w.packs()
	w.pruneIntoTrash()

	stayed, rewritten := w.splitPacks(old)
	changeFiles(t, stayed)
	want(t, "a check with damage that the deleted data can't heal", w.check(w.URL), nil)

	changeFiles(t, rewritten)
	want(t, "a check with damage in the rewritten packs", w.check(w.URL), backup.ErrCorrupt)
}

// The prune has found no use for the contents, and a later backup stores them again.
func TestCheckReadsDataThatWasStoredAgain(t *testing.T) {
	t.Parallel()

	w := newFullEnv(t, func(*storagetest.Storage) {})
	dir := randomFolder(t, 2, 7)
	w.unwanted = append(w.unwanted, w.backup(dir).ID)
	w.pruneIntoTrash()

	old := w.packs()
	w.backup(dir)
	want(t, "a check of intact packs", w.check(w.URL), nil)

	_, added := w.splitPacks(old)
	changeFiles(t, added)
	want(t, "a check with damage in the new packs", w.check(w.URL), backup.ErrCorrupt)
}

func TestCheckReadsAllPacksIfDeletedOnesAreUnreadable(t *testing.T) {
	for name, hideTrash := range map[string]func(w *fullEnv) (urls []string){
		"no address": func(*fullEnv) []string { return nil },
		"no table of contents": func(w *fullEnv) []string {
			deleted, err := filepath.Glob(filepath.Join(w.Dir, "trash", ns, "p*"))
			noError(w.t, err)

			data, err := os.ReadFile(deleted[0])
			clear(data[len(data)-100:])
			noError(w.t, err, os.WriteFile(deleted[0], data, 0o600))

			return []string{w.URL}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			w := newFullEnv(t, func(*storagetest.Storage) {})
			w.backup(randomFolder(t, 2, 7))
			old := w.packs()
			w.pruneIntoTrash()

			w.engine.opt.Storage.OutageTimeout = time.Second
			urls := hideTrash(w)
			want(t, "a check of intact packs", w.check(urls...), nil)

			stayed, _ := w.splitPacks(old)
			changeFiles(t, stayed[:1])
			want(t, "a check with damage in any pack", w.check(urls...), backup.ErrCorrupt)
		})
	}
}

// changeBehindKernel changes a byte of a file on the device. The kernel's memory keeps the right one.
func (d *loopDisk) changeBehindKernel(path string, offset int) {
	content, err := os.ReadFile(path)
	noError(d.t, err)

	image, err := os.ReadFile(d.image)
	noError(d.t, err)

	at := bytes.Index(image, content[offset:offset+48])
	wantEqual(d.t, "the device has the file", at >= 0, true)

	device, err := os.OpenFile(d.image, os.O_WRONLY, 0)
	noError(d.t, err)

	_, err = device.WriteAt([]byte{^image[at]}, int64(at))
	noError(d.t, err, device.Close())

	cached, err := os.ReadFile(path)
	noError(d.t, err)
	wantEqual(d.t, "the kernel hides the change", bytes.Equal(cached, content), true)
}

func TestChecksReadTheDiskAndNotTheKernelsMemory(t *testing.T) {
	const inHeader, inContent = 16, 100

	scrubFindsIt := func(w *testEnv, _ backup.SnapshotID) bool {
		out, err := w.Scrub(w.t.Context(), ns, "scrub")
		return err == nil && out.Copy.Found == 1
	}
	verificationFindsIt := func(w *testEnv, id backup.SnapshotID) bool {
		all := backup.VerifyOptions{Percent: 100, Expected: []backup.SnapshotID{id}}
		_, _ = w.engine.Verify(w.t.Context(), w.repo, all, nil) // it passes if the snapshot can do without the index

		return len(w.Store.Lost(ns)) == 1
	}

	for name, c := range map[string]struct {
		blob    string
		offset  int
		findsIt func(*testEnv, backup.SnapshotID) bool
	}{
		"a scrub":                    {"p*", inContent, scrubFindsIt},
		"a scrub of a header":        {"p*", inHeader, scrubFindsIt},
		"a verification":             {"p*", inContent, verificationFindsIt},
		"a verification of a header": {"p*", inHeader, verificationFindsIt},
		"a verification of an index": {"xn*", inContent, verificationFindsIt},
	} {
		t.Run(name, func(t *testing.T) {
			d := newLoopDisk(t, t.TempDir(), "ext4")
			s := storagetest.Start(t, disk.Options{})
			s.Dir = d.dir
			s.Reopen()

			w := newRepositoryOn(t, s, Options{})
			id := w.backup(randomFolder(t, 1, 1)).ID
			wantEqual(t, "damage in an intact repository", c.findsIt(w, id), false)

			paths, err := filepath.Glob(filepath.Join(w.Dir, "blobs", ns, "*", c.blob))
			noError(t, err)
			d.changeBehindKernel(paths[0], c.offset)
			wantEqual(t, "damage after the change", c.findsIt(w, id), true)

			s.Kill()
			noError(t, s.Store.Close())
		})
	}
}
