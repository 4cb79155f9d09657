package kopia

import (
	"context"

	kfs "github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
	"github.com/kopia/kopia/snapshot/snapshotfs"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
)

// write runs a write session of kopia, bypassing the engine.
func (w *testEnv) write(do func(ctx context.Context, rw repo.RepositoryWriter) error) {
	w.t.Helper()
	h, err := w.engine.acquire(w.t.Context(), w.repo, modeWritable)
	if err != nil {
		w.t.Fatal(err)
	}
	defer w.engine.release(h)

	if err := repo.WriteSession(w.t.Context(), h.rep, repo.WriteSessionOptions{Purpose: "test"}, do); err != nil {
		w.t.Fatal(err)
	}
}

// craftFile stores the content of a file and returns its directory entry.
func (w *testEnv) craftFile(name, content string) *snapshot.DirEntry {
	w.t.Helper()
	e := &snapshot.DirEntry{
		Name:        name,
		Type:        snapshot.EntryTypeFile,
		Permissions: 0o644,
		FileSize:    int64(len(content)),
	}

	w.write(func(ctx context.Context, rw repo.RepositoryWriter) (err error) {
		ow := rw.NewObjectWriter(ctx, object.WriterOptions{})
		defer ow.Close()

		if _, err := ow.Write([]byte(content)); err != nil {
			return err
		}

		e.ObjectID, err = ow.Result()
		return err
	})

	return e
}

// craftDir stores a directory and returns its entry.
func (w *testEnv) craftDir(name string, change func(*snapshot.DirManifest)) *snapshot.DirEntry {
	w.t.Helper()
	dir := &snapshot.DirManifest{StreamType: tree.StreamType, Summary: &kfs.DirectorySummary{TotalDirCount: 1}}
	change(dir)
	e := &snapshot.DirEntry{
		Name:        name,
		Type:        snapshot.EntryTypeDirectory,
		Permissions: 0o755,
		DirSummary:  dir.Summary,
	}

	w.write(func(ctx context.Context, rw repo.RepositoryWriter) (err error) {
		e.ObjectID, err = snapshotfs.WriteDirManifest(ctx, rw, name, dir, "")
		return err
	})

	return e
}

// craft stores a snapshot that no backup would create.
func (w *testEnv) craft(change func(root *snapshot.DirManifest)) backup.SnapshotID {
	w.t.Helper()
	root := w.craftDir("root", change)
	man := &snapshot.Manifest{Source: snapshot.SourceInfo{Host: "evil", UserName: "x", Path: "/"}, RootEntry: root}
	w.write(func(ctx context.Context, rw repo.RepositoryWriter) error {
		_, err := snapshot.SaveSnapshot(ctx, rw, man)
		return err
	})

	return backup.SnapshotID(man.ID)
}
