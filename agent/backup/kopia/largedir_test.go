package kopia

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	kfs "github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/maintenance"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/storage"
	"bcm/agent/storage/disk"
	"bcm/agent/storage/storagetest"
)

// Browse returns all entries of a directory.
func (e *Engine) Browse(ctx context.Context, r backup.Repo, id backup.SnapshotID, path string) ([]backup.Entry, error) {
	listing, err := e.List(ctx, r, id, path, backup.Page{Limit: 1 << 30})
	return listing.Entries, err
}

// largeEntries is the number of entries that makes a directory of about 1.7 MiB with the names of
// craftLarge.
const largeEntries = 1200

// craftLarge stores a snapshot whose root is too large to be decoded as a whole. Every nth entry is
// a directory, and each file has its own content. It returns the sorted names.
func (w *testEnv) craftLarge(nth int, change func([]*snapshot.DirEntry)) (backup.SnapshotID, []string) {
	w.t.Helper()
	subdir := w.craftDir("", func(d *snapshot.DirManifest) {
		d.Entries = []*snapshot.DirEntry{w.craftFile("inner", "inner")}
		d.Summary.TotalFileCount = 1
	})

	var names []string
	var dirs, files []*snapshot.DirEntry
	w.write(func(ctx context.Context, rw repo.RepositoryWriter) (err error) {
		for i := 0; i < largeEntries && err == nil; i++ {
			e := subdir.Clone()
			e.Name = fmt.Sprintf(`%05d},{"name":],"summary":%s`, i, strings.Repeat("\x01", 220+i%5)) // 6 bytes in JSON
			names = append(names, e.Name)

			if i%nth == nth-1 {
				dirs = append(dirs, e)
				continue
			}

			out := rw.NewObjectWriter(ctx, object.WriterOptions{})
			fmt.Fprintf(out, "%05d", i)

			e.Type, e.DirSummary = snapshot.EntryTypeFile, nil
			e.FileSize = 5
			e.ObjectID, err = out.Result()
			files = append(files, e)
			out.Close()
		}

		return err
	})

	return w.craft(func(root *snapshot.DirManifest) {
		root.Entries = slices.Concat(dirs, files)
		root.Summary = &kfs.DirectorySummary{TotalFileCount: largeEntries, TotalDirCount: int64(len(dirs) + 1)}
		if change != nil {
			change(root.Entries)
		}
	}), names
}

// Pages of a large directory follow each other without gaps, and each name is found.
func TestLargeDirectory(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	for _, nth := range []int{1, 3, largeEntries + 1} {
		id, all := w.craftLarge(nth, nil)

		var got []string
		for page := (backup.Page{Limit: 500, Count: true}); len(got) == 0 || page.From != ""; {
			listing, err := w.engine.List(t.Context(), w.repo, id, "/", page)
			if err != nil || listing.Total != largeEntries {
				t.Fatalf("one directory in %d: got the total %d and %v, want %d", nth, listing.Total, err, largeEntries)
			}

			for _, e := range listing.Entries {
				got = append(got, e.Name)
			}

			page.From = listing.Next
		}

		if !slices.Equal(got, all) {
			t.Errorf("one directory in %d: got %d names, want the %d sorted ones", nth, len(got), len(all))
		}

		w.write(func(ctx context.Context, rw repo.RepositoryWriter) error {
			m, err := manifests.LoadComplete(ctx, rw, id)
			noError(t, err)
			checkLookups(ctx, t, rw, tree.Root(m), all)
			return nil
		})
	}
}

func checkLookups(ctx context.Context, t *testing.T, rep repo.Repository, dir *tree.Entry, all []string) {
	t.Helper()
	listing, err := tree.Open(ctx, rep, dir)
	if err != nil || !listing.IsLarge() {
		t.Fatalf("got a small directory or %v, want a large one", err)
	}

	random := rand.New(rand.NewPCG(1, 2))
	for _, i := range append(random.Perm(len(all))[:5], 0, 2, len(all)-2, len(all)-1) {
		e, err := listing.Lookup(all[i])
		if e == nil || e.Name != all[i] {
			t.Errorf("entry %d: got %v, %v; want to find it", i, e, err)
		}

		e, err = listing.Lookup(all[i] + "x")
		if e != nil || err != nil {
			t.Errorf("a name after entry %d: got %v, %v; want nothing", i, e, err)
		}
	}
}

func TestUnsortedLargeDirectoryIsDamage(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{})
	w.craftLarge(3, func(all []*snapshot.DirEntry) { all[900], all[1000] = all[1000], all[900] })

	_, err := w.engine.Verify(t.Context(), w.repo, backup.VerifyOptions{}, nil)
	want(t, "the verification", err, backup.ErrCorrupt)
}

// A prune reads a large directory in slices. It must keep the data of every entry.
func TestPruneKeepsLargeDirectory(t *testing.T) {
	t.Parallel()

	c := &clock{}
	store := storagetest.Start(t, disk.Options{MinAge: time.Nanosecond, Clock: c.now})
	w := newRepositoryOn(t, store, Options{now: c.now})
	w.Allow("n1", ns, storage.Read|storage.Write|storage.Delete)

	unused := w.craftFile("unused", "unused")
	w.craftLarge(100, nil)
	c.advance(5 * time.Second)

	_, err := w.engine.prune(t.Context(), w.repo, &lease{}, nil, maintenance.SafetyNone)
	noError(t, err)

	w.write(func(ctx context.Context, rw repo.RepositoryWriter) error {
		noError(t, rw.Refresh(ctx))

		// Depending on the second in which it was deleted, the content is still listed.
		id, _, _ := unused.ObjectID.ContentID()
		info, err := rw.ContentInfo(ctx, id)
		if err == nil && !info.Deleted {
			t.Error("got the unused file, want it to be deleted")
		}

		return nil
	})

	report, err := w.engine.Verify(t.Context(), w.repo, backup.VerifyOptions{}, nil)
	files := int64(largeEntries - largeEntries/100 + 1)
	if err != nil || report.Files != files {
		t.Errorf("got %d files and %v, want %d intact ones", report.Files, err, files)
	}
}
