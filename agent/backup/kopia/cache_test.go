package kopia

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/storage"
	"bcm/agent/storage/backend"
)

// read returns a blob from the storage.
func (w *testEnv) read(name string) []byte {
	w.t.Helper()
	r, err := w.Store.Get(ns, name)
	if err != nil {
		w.t.Fatal(err)
	}
	defer r.Close()

	data, err := io.ReadAll(r)
	if err != nil {
		w.t.Fatal(err)
	}

	return data
}

// cachedFiles returns the files in kopia's local cache.
func (w *testEnv) cachedFiles() (files []string) {
	w.t.Helper()
	err := filepath.WalkDir(w.repo.CacheDir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			files = append(files, path)
		}
		return err
	})
	if err != nil || len(files) < 3 {
		w.t.Fatalf("cached are %q, %v", files, err)
	}

	return files
}

// After a power failure, cached files may be empty, truncated or contain zeros. They must not
// be mistaken for the content of the repository.
func TestDamagedCacheIsReplaced(t *testing.T) {
	damage := map[string]func(data []byte) []byte{
		"empty":   func([]byte) []byte { return nil },
		"cut off": func(data []byte) []byte { return data[:len(data)/2] },
		"zeros":   func(data []byte) []byte { return make([]byte, len(data)) },
		"zeros at end": func(data []byte) []byte {
			return append(data[:len(data)/2:len(data)/2], make([]byte, len(data)-len(data)/2)...)
		},
	}

	for name, spoil := range damage {
		for _, again := range []string{"a new process", "the same process"} {
			if name == "zeros at end" && again == "the same process" {
				continue // this only happens after a power failure
			}

			t.Run(name+", "+again, func(t *testing.T) {
				w := newRepository(t, Options{MaxOpen: 1})
				dir := t.TempDir()
				writeRandomFiles(t, dir, 120, 3000)
				first := w.backup(dir)
				if _, err := w.engine.Browse(t.Context(), w.repo, first.ID, "/"); err != nil {
					t.Fatal(err)
				}
				if err := w.engine.Close(); err != nil {
					t.Fatal(err)
				}

				for _, file := range w.cachedFiles() {
					data, err := os.ReadFile(file)
					if err := errors.Join(err, os.WriteFile(file, spoil(data), 0o600)); err != nil {
						t.Fatal(err)
					}
				}

				if again == "a new process" {
					w.engine = newEngine(t, Options{})
				}

				writeFiles(t, dir, map[string]string{"more": "data"})
				if _, err := w.engine.Browse(t.Context(), w.repo, first.ID, "/"); err != nil {
					t.Errorf("browse: %v", err)
				}
				second := w.backup(dir)
				wantEqual(t, "the second backup: second.Files", second.Files, 121)
				wantEqual(t, "the second backup: second.NewFiles", second.NewFiles, 1)
				wantEqual(t, "the second backup: second.WarningCount", second.WarningCount, 0)

				w.verify()
				assertSameTree(t, dir, w.restore(second.ID))
			})
		}
	}
}

// If a local disk is full, the error names this node's disk instead of the repository.
func TestErrorOfLocalDisk(t *testing.T) {
	for _, errno := range []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS} {
		own := fmt.Errorf("unable to write an index: %w", &os.PathError{
			Op:   "write",
			Path: "/var/lib/bcm/cache/x",
			Err:  errno,
		})

		for what, err := range map[string]error{
			"reading": provider.ClassifyRead(own),
			"writing": classifyWrite(t.Context(), own),
		} {
			if !errors.Is(err, backup.ErrDisk) || errors.Is(err, backup.ErrCorrupt) {
				t.Errorf("%s: %v", what, err)
			}
			text := backup.WithNodeName(err, "backup-1").Error()
			if !strings.HasPrefix(text, "node backup-1: can't write to its own disk") ||
				!strings.Contains(text, "/var/lib/bcm/cache/x") {
				t.Errorf("%s says %q", what, text)
			}
		}
	}

	if err := backup.WithNodeName(backup.ErrCorrupt, "backup-1"); err != backup.ErrCorrupt {
		t.Errorf("an error of the repository names the node: %v", err)
	}
}

// Only a limited number of repositories stays open, and unused ones are closed.
func TestUnusedRepositoriesAreClosed(t *testing.T) {
	w := newRepository(t, Options{MaxOpen: 2, IdleTimeout: 300 * time.Millisecond})
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"f": "data"})
	snap := w.backup(dir)
	head := w.read("kopia.repository")

	var all sync.WaitGroup
	for i := range 10 {
		repo := w.repo
		repo.Namespace = fmt.Sprintf("many%d", i)
		w.Allow("n1", repo.Namespace, storage.Read|storage.Write)
		_, err := w.Store.Put(backend.Upload{
			Namespace: repo.Namespace,
			Name:      "kopia.repository",
			Size:      int64(len(head)),
			Sum:       sumOf(head),
		}, bytes.NewReader(head))
		if err != nil {
			t.Fatal(err)
		}

		all.Go(func() {
			if _, err := w.engine.Browse(t.Context(), repo, snap.ID, "/"); !errors.Is(err, backup.ErrNotFound) {
				t.Errorf("browsing an empty repository: %v", err)
			}
		})
	}

	all.Wait()
	open := func() int {
		w.engine.mu.Lock()
		defer w.engine.mu.Unlock()
		return len(w.engine.open)
	}
	if n := open(); n > 2 {
		t.Errorf("%d repositories are open", n)
	}

	for end := time.Now().Add(20 * time.Second); open() > 0 && time.Now().Before(end); {
		<-time.After(20 * time.Millisecond)
	}

	if n := open(); n > 0 {
		t.Errorf("%d unused repositories are open", n)
	}
	entries, err := w.engine.Browse(t.Context(), w.repo, snap.ID, "/")
	if err != nil || names(entries) != "f" {
		t.Errorf("opened again: %v %v", entries, err)
	}
}

func sumOf(data []byte) [32]byte { return sha256.Sum256(data) }
