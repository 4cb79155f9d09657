package kopia

import (
	"bytes"
	"io"
	"math/rand/v2"
	"net/http"
	"path"
	"slices"
	"sync/atomic"
	"testing"

	"bcm/agent/backup"
	"bcm/agent/backup/volume"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
)

// newStripedRepository returns a repository with three stripes, their storages, and their namespaces.
func newStripedRepository(t *testing.T) (*testEnv, []*storagetest.Storage, []string) {
	t.Helper()
	w := newRepository(t, Options{})
	cluster, names := newVolumeCluster(w, disk.Options{}), []string{ns, volumeName(0), volumeName(1)}
	w.repo.Volumes.Stripes = func() []string { return names }
	return w, []*storagetest.Storage{w.Storage, cluster.extend(), cluster.extend()}, names
}

// beforePacks calls a function before a storage takes a data pack. If that returns false, it refuses the pack.
func beforePacks(s *storagetest.Storage, accept func(*http.Request) bool) {
	s.Wrap(func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodPut || !volume.IsPack(path.Base(r.URL.Path)) || accept(r) {
				next.ServeHTTP(rw, r)
				return
			}

			io.Copy(io.Discard, r.Body)
			rw.Header().Set(blob.HeaderError, blob.CodeForbidden)
			rw.WriteHeader(http.StatusForbidden)
		})
	})
}

func TestStripesShareThePacks(t *testing.T) {
	t.Parallel()

	w, storages, names := newStripedRepository(t)
	limitPacks(storages[2], 0)
	dir := randomFolder(t, 8, 1)
	snap := w.backup(dir)

	for i, s := range storages {
		if packs := w.blobNames(s, names[i], "p"); (len(packs) == 0) != (i == 2) {
			t.Errorf("stripe %d has %d packs, want none only on the full one", i, len(packs))
		}
	}

	w.verify()
	assertSameTree(t, dir, w.withoutCache().restore(snap.ID))
}

// kopia takes a pack for stored as soon as its upload has begun.
func TestNoIndexNamesAPackWhoseUploadFails(t *testing.T) {
	t.Parallel()

	w, storages, _ := newStripedRepository(t)
	w.backup(randomFolder(t, 1, 1))
	before := w.blobNames(w.Storage, ns, "x")

	var refuses atomic.Bool
	refuses.Store(true)
	for _, s := range storages {
		beforePacks(s, func(*http.Request) bool { return !refuses.Load() })
	}

	dir := t.TempDir()
	writeRandomFiles(t, dir, 2, 1000) // the only pack is sent just before the index
	_, err := w.tryBackup(dir)
	want(t, "the backup", err, backup.ErrForbidden)
	if got := w.blobNames(w.Storage, ns, "x"); !slices.Equal(got, before) {
		t.Errorf("got the indexes %v, want %v as before", got, before)
	}

	refuses.Store(false)
	assertSameTree(t, dir, w.withoutCache().restore(w.backup(dir).ID))
}

func TestRangesOfAStripedImage(t *testing.T) {
	t.Parallel()

	w, storages, _ := newStripedRepository(t)
	dir, image := t.TempDir(), make([]byte, 12<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(image[:9<<20]) // the zeros repeat a chunk
	writeFiles(t, dir, map[string]string{"disk.img": string(image)})

	file, err := w.engine.Open(t.Context(), w.repo, w.backup(dir).ID, "disk.img")
	want(t, "open", err, nil)
	defer file.Close()

	r := rand.New(rand.NewPCG(1, 1))
	for i := range 60 {
		at := r.IntN(len(image))
		got := make([]byte, min(1<<(i%23), len(image)-at))
		_, _ = file.Seek(int64(at), io.SeekStart)
		_, err := io.ReadFull(file, got)
		if err != nil || !bytes.Equal(got, image[at:at+len(got)]) {
			t.Fatalf("%d bytes at %d differ from the image; error: %v", len(got), at, err)
		}

		var sent int64
		for _, s := range storages {
			sent += s.Server.Traffic().Out.Load()
		}
		if i == 0 && sent > 1<<20 {
			t.Errorf("one byte has cost %d, want about one chunk", sent)
		}
	}
}
