package kopia

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	kfs "github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"
	"github.com/kopia/kopia/snapshot/snapshotfs"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

// withOptions returns the same repository with another engine.
func (w *testEnv) withOptions(opt Options) *testEnv {
	other := *w
	other.engine = newEngine(w.t, opt)
	other.repo.CacheDir = w.t.TempDir()

	return &other
}

// backupAsTask makes a backup, which must succeed, and returns it with its root.
func (w *testEnv) backupAsTask(task string, s fsm.Source) (snap backup.Snapshot, root *snapshot.DirEntry) {
	w.t.Helper()
	snap, err := w.engine.Backup(w.t.Context(), w.repo, s, backup.BackupOptions{Client: "c1", Task: task}, nil)
	noError(w.t, err)

	w.write(func(ctx context.Context, rw repo.RepositoryWriter) error {
		m, err := manifests.LoadComplete(ctx, rw, snap.ID)
		noError(w.t, err)
		root = m.RootEntry
		return nil
	})

	return snap, root
}

// fillFolder creates files with different contents directly in a directory.
func fillFolder(t testing.TB, dir string, from, to int) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}

	for i := from; i < to; i++ {
		name := fmt.Sprintf("%08x-message.eml", uint32(i)*2654435761)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(name), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// A folder that is read in batches is stored as the same object, and its files are unchanged for
// the next backup.
func TestBatchesStoreTheSameObjects(t *testing.T) {
	t.Parallel()

	plain := newRepository(t, Options{})
	for seed := range testenv.Seeds(3, 30) {
		batched := plain.withOptions(Options{HugeFolder: []int{1, 3, 9}[seed%3], Parallel: 1 + int(seed)*3%8})
		f := newRandomTree(t, seed)
		for range 60 {
			f.grow()
		}

		fillFolder(t, f.root+"/all excluded", 0, 12)
		writeFiles(t, f.root, map[string]string{`a","type":"f"/x`: "", `b},{"name":`: "", "caf\xe9": "", "cafz": ""})

		source := fsm.Source{Paths: []string{f.root}, Exclude: []string{"*.eml"}}
		if seed%2 == 1 {
			other := t.TempDir()
			fillFolder(t, other, 0, 1)
			source.Paths = append(source.Paths, other)
		}

		for round := range 2 {
			wanted, wantRoot := plain.backupAsTask(fmt.Sprint("plain", seed), source)
			got, gotRoot := batched.backupAsTask(fmt.Sprint("batched", seed), source)
			if !reflect.DeepEqual(gotRoot, wantRoot) {
				t.Errorf("seed %d, round %d: got the root %v with %+v, want %v with %+v",
					seed, round, gotRoot.ObjectID, gotRoot.DirSummary, wantRoot.ObjectID, wantRoot.DirSummary)
			}
			if got.NewFiles != wanted.NewFiles {
				t.Errorf("seed %d, round %d: got %d new files, want %d", seed, round, got.NewFiles, wanted.NewFiles)
			}

			for range 10 {
				f.change()
			}
		}
	}
}

// A folder that was huge in the last backup and is small now still has its unchanged files.
func TestHugeFolderShrinks(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{HugeFolder: 8})
	dir := t.TempDir()
	fillFolder(t, dir, 0, 30)
	w.backup(dir)

	names, err := filepath.Glob(dir + "/*")
	noError(t, err)

	for i, name := range names {
		if i%6 != 0 {
			noError(t, os.Remove(name))
		}
	}

	snap := w.backup(dir)
	if snap.Files != 5 || snap.NewFiles != 0 {
		t.Errorf("got %d files, %d of them new; want 5 and 0", snap.Files, snap.NewFiles)
	}
}

// unfinishedCounts returns the number of entries in the root of each incomplete snapshot. kopia's
// own reader must find the same names in them.
func (w *testEnv) unfinishedCounts() (counts []int) {
	w.t.Helper()
	w.write(func(ctx context.Context, rw repo.RepositoryWriter) error {
		noError(w.t, rw.Refresh(ctx))
		all, err := manifests.All(ctx, rw)
		noError(w.t, err)

		for _, m := range all {
			var got, want []string
			for e, err := range tree.Entries(ctx, rw, tree.Root(m)) {
				noError(w.t, err)
				got = append(got, e.Name)
			}

			entries, err := kfs.GetAllEntries(ctx, snapshotfs.EntryFromDirEntry(rw, m.RootEntry).(kfs.Directory))
			noError(w.t, err)

			for _, e := range entries {
				want = append(want, e.Name())
			}

			if slices.Sort(want); !slices.Equal(got, want) {
				w.t.Errorf("got the names %q, want %q", got, want)
			}

			counts = append(counts, len(got))
		}

		return nil
	})

	return counts
}

// Checkpoints and a cancelled backup keep what was read of a huge folder.
func TestUnfinishedHugeFolder(t *testing.T) {
	t.Parallel()

	const files, subdirs = 100, 3
	dir := t.TempDir()
	fillFolder(t, dir, 0, files-subdirs)

	for i := range subdirs {
		fillFolder(t, fmt.Sprintf("%s/%d", dir, i), 0, 1)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	observer := newRepository(t, Options{})
	waitForCheckpoint := func(entries int) {
		for deadline := time.Now().Add(20 * time.Second); time.Now().Before(deadline); {
			if slices.Max(append(observer.unfinishedCounts(), 0)) >= entries {
				return
			}
		}

		t.Errorf("got checkpoints with %v entries, want one with %d", observer.unfinishedCounts(), entries)
	}

	var steps atomic.Int32 // two for each file
	w := observer.withOptions(Options{
		HugeFolder:         16,
		Parallel:           1,
		CheckpointInterval: 30 * time.Millisecond,
		CancelGrace:        time.Minute,
		testHook: func() {
			switch step := int(steps.Add(1)); step {
			case 50, 100:
				waitForCheckpoint(step/2 - subdirs - 1)
			case 130:
				cancel()
				waitForCheckpoint(step/2 - subdirs - 1)
			}
		},
	})

	source := fsm.Source{Paths: []string{dir}}
	stopped, err := w.engine.Backup(ctx, w.repo, source, backup.BackupOptions{Client: "c1", Task: "t1"}, nil)
	want(t, "the cancelled backup", err, backup.ErrCanceled)

	most := slices.Max(observer.unfinishedCounts())
	if stopped.Files < 60 || int64(most) != stopped.Files {
		t.Errorf("got %d stored entries and %d counted files, want the same number of at least 60", most, stopped.Files)
	}

	snap := observer.withOptions(Options{HugeFolder: 16}).backup(dir)
	if snap.NewFiles != files-stopped.Files {
		t.Errorf("got %d new files, want %d", snap.NewFiles, files-stopped.Files)
	}

	assertSameTree(t, dir, w.restore(snap.ID))
}

// A backup fails if it can't write its temporary files. It must not just leave the folder out.
func TestHugeFolderWithoutTemporaryFiles(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	fillFolder(t, dir+"/huge", 0, 20)

	var w *testEnv
	var steps atomic.Int32
	w = newRepository(t, Options{
		HugeFolder: 4,
		Parallel:   1,
		testHook: func() {
			if steps.Add(1) == 1 {
				noError(t, os.Rename(w.repo.CacheDir, filepath.Join(t.TempDir(), "gone")))
				noError(t, os.WriteFile(w.repo.CacheDir, nil, 0o600))
			}
		},
	})

	_, err := w.engine.Backup(t.Context(), w.repo, fsm.Source{Paths: []string{dir}}, backup.BackupOptions{}, nil)
	want(t, "the backup", err, backup.ErrDisk)
	noError(t, os.Remove(w.repo.CacheDir))
}

// Hard links, the attributes of folders and exact restores are right when their lists are in
// temporary files.
func TestRestoreWithTemporaryFiles(t *testing.T) {
	t.Parallel()

	w := newRepository(t, Options{HugeFolder: 2})
	for seed := range testenv.Seeds(2, 20) {
		f := newRandomTree(t, seed)
		for range 60 {
			f.grow()
		}

		writeFiles(t, f.root, map[string]string{"caf\xe9/\xff": "linked", "cafz": "", "caf\U0010FFFF": ""})
		noError(t, os.Link(f.root+"/caf\xe9/\xff", f.root+"/link\xfe"))

		id := w.backup(f.root).ID
		dir := w.restore(id)
		sameByRsync(t, f.root, dir)

		const added = 150
		fillFolder(t, dir, 0, added)
		fillFolder(t, dir+"/added", 0, added)

		exact := backup.Target{Dir: dir, Exact: true, Overwrite: fsm.Always}
		stats, err := w.engine.Restore(t.Context(), w.repo, id, "/", exact, nil)
		noError(t, err)
		sameByRsync(t, f.root, dir)

		i := slices.IndexFunc(stats.Changes, func(c fsm.Change) bool { return c.Kind == fsm.RemovedFile })
		if i < 0 || stats.Changes[i].Count != 2*added+1 {
			t.Errorf("seed %d: got the changes %+v, want %d removed entries", seed, stats.Changes, 2*added+1)
		}
	}
}
