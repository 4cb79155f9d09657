package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia"
	"bcm/api/backend"
	"bcm/fsm"
	"bcm/pki"
)

// storedFiles reads the files in stored backups for the API with the manager's own identity, which
// storages allow to read.
type storedFiles struct {
	managerName string // for error messages
	engine      backup.Engine
	connector   backup.Connector

	origins func(context.Context, backup.Repo, backup.SnapshotID, string) (backup.Origins, error)
}

// newStoredFiles returns a reader of backups. It limits open repositories and caches, because a manager may
// be asked to read any repository, and needs its memory for other work.
func newStoredFiles(node string, holder *pki.Holder, cache string, log hclog.Logger) storedFiles {
	engine := kopia.New(kopia.Options{
		Log:           log,
		MaxOpen:       4,
		IdleTimeout:   2 * time.Minute,
		IndexLifetime: time.Minute,
		PackCacheMiB:  4,
		CacheBytes:    16 << 20,
		CacheDir:      cache,
	})

	return storedFiles{
		managerName: node,
		engine:      engine,
		connector:   backup.NewConnector(holder, cache),
		origins:     engine.Origins,
	}
}

// List returns a page of a directory.
func (f storedFiles) List(
	ctx context.Context,
	s backend.Stored,
	dir string,
	page backend.FilePage,
) (backend.FileListing, error) {
	repo, err := f.connector.Repo(s.Repository)
	if err != nil {
		return backend.FileListing{}, err
	}

	found, err := f.engine.List(ctx, repo, backup.SnapshotID(s.Snapshot), dir, backup.Page(page))
	if err != nil {
		return backend.FileListing{}, f.apiError(err, "folder "+dir)
	}

	origins, err := f.origins(ctx, repo, backup.SnapshotID(s.Snapshot), dir)
	if err != nil {
		return backend.FileListing{}, f.apiError(err, "folder "+dir)
	}

	out := backend.FileListing{Next: found.Next, Total: int(found.Total)}
	for _, e := range found.Entries {
		file := withOrigin(fileOf(e, path.Join(dir, e.Name)), origins)
		file.Name, file.Inode = e.Name, (*backend.Inode)(e.Inode)
		out.Files = append(out.Files, file)
	}

	return out, nil
}

// Snapshots returns the snapshots that a repository contains.
func (f storedFiles) Snapshots(ctx context.Context, s backend.Stored) ([]backend.Snapshot, error) {
	repo, err := f.connector.Repo(s.Repository)
	if err != nil {
		return nil, err
	}

	all, err := f.engine.Snapshots(ctx, repo, backup.Filter{})
	if errors.Is(err, backup.ErrNoRepository) && (!repo.Key.HasBackups || !repo.AsOf.IsZero()) {
		return nil, nil
	}
	if err != nil {
		return nil, f.apiError(err, "snapshots")
	}

	out := make([]backend.Snapshot, 0, len(all))
	for _, snapshot := range all {
		out = append(out, backend.Snapshot{
			ID:        string(snapshot.ID),
			Client:    snapshot.Client,
			Task:      snapshot.Task,
			Backup:    snapshot.Run,
			StartedAt: snapshot.Started.UTC(),
			EndedAt:   snapshot.Ended.UTC(),
			Files:     snapshot.Files,
			Bytes:     snapshot.Bytes,
			TakenAt:   snapshot.Taken,
		})

		if covers := fsm.ValueOf(snapshot.Cursor).Covers; covers.To != 0 {
			out[len(out)-1].CoversFrom, out[len(out)-1].CoversTo = new(covers.From.Time()), new(covers.To.Time())
		}
	}

	return out, nil
}

// Origins returns where a path of the backup was on the client.
func (f storedFiles) Origins(ctx context.Context, s backend.Stored, at string) (paths []string, err error) {
	repo, err := f.connector.Repo(s.Repository)
	if err != nil {
		return nil, err
	}

	all, err := f.origins(ctx, repo, backup.SnapshotID(s.Snapshot), at)
	if err != nil {
		return nil, f.apiError(err, "path "+at)
	}

	for _, origin := range all {
		paths = append(paths, origin.Original)
	}

	return paths, nil
}

// Layout returns the description of the client's disks.
func (f storedFiles) Layout(ctx context.Context, s backend.Stored) (out []backend.LayoutSection, err error) {
	repo, err := f.connector.Repo(s.Repository)
	if err != nil {
		return nil, err
	}

	all, err := f.engine.Layout(ctx, repo, backup.SnapshotID(s.Snapshot))
	if err != nil {
		return nil, f.apiError(err, "snapshot")
	}

	for _, section := range all {
		out = append(out, backend.LayoutSection(section))
	}
	return out, nil
}

// Open returns the contents of a regular file.
func (f storedFiles) Open(ctx context.Context, s backend.Stored, name string) (io.ReadSeekCloser, backend.File, error) {
	repo, err := f.connector.Repo(s.Repository)
	if err != nil {
		return nil, backend.File{}, err
	}

	id := backup.SnapshotID(s.Snapshot)
	e, err := f.engine.Stat(ctx, repo, id, name)
	if err != nil {
		return nil, backend.File{}, f.apiError(err, name)
	}
	if !e.Mode.IsRegular() {
		return nil, backend.File{}, fsm.Errorf(fsm.Invalid, "%s is not a file but a %s", name, typeOf(e))
	}

	r, err := f.engine.Open(ctx, repo, id, name)
	if err != nil {
		return nil, backend.File{}, f.apiError(err, name)
	}

	return r, fileOf(e, name), nil
}

// Walk visits a path and everything below it.
func (f storedFiles) Walk(ctx context.Context, s backend.Stored, name string,
	visit func(rel string, file backend.File, open func() (io.ReadCloser, error)) error) error {
	repo, err := f.connector.Repo(s.Repository)
	if err != nil {
		return err
	}

	var visitErr error
	visitEntry := func(rel string, e backup.Entry, open func() (io.ReadCloser, error)) error {
		visitErr = visit(rel, fileOf(e, path.Join(name, rel)), open)
		return visitErr
	}

	err = f.engine.Walk(ctx, repo, backup.SnapshotID(s.Snapshot), name, visitEntry)
	if visitErr != nil || err == nil {
		return visitErr
	}

	return f.apiError(err, name)
}

// findIn searches backups of one repository for a file name.
func (f storedFiles) findIn(ctx context.Context, q backend.FileQuery) (backend.FileFindings, error) {
	repo, ids, runs, err := f.resolveBackups(q.Backups)
	if err != nil {
		return backend.FileFindings{}, err
	}

	got, err := f.engine.Find(ctx, repo, backup.Query{
		Snapshots: ids,
		Name:      q.Name,
		Timeout:   q.Timeout,
		Limit:     q.Limit,
	})
	if err != nil {
		return backend.FileFindings{}, f.apiError(err, q.Name)
	}

	out := backend.FileFindings{Searched: got.Searched, Partial: got.Partial}
	origins := make(map[backup.SnapshotID]backup.Origins)
	for _, found := range got.Found {
		if _, known := origins[found.Snapshot]; !known {
			if origins[found.Snapshot], err = f.origins(ctx, repo, found.Snapshot, "/"); err != nil {
				return backend.FileFindings{}, f.apiError(err, q.Name)
			}
		}

		file := withOrigin(fileOf(found.Entry, found.Path), origins[found.Snapshot])
		out.Found = append(out.Found, backend.FoundFile{
			File:      file,
			Backup:    runs[found.Snapshot],
			Unchanged: found.OtherSnapshots,
		})
	}

	return out, nil
}

// historyIn returns the versions of a path across backups of one repository.
func (f storedFiles) historyIn(
	ctx context.Context,
	backups []backend.Stored,
	name string,
) ([]backend.FileVersion, error) {
	repo, ids, runs, err := f.resolveBackups(backups)
	if err != nil {
		return nil, err
	}

	versions, err := f.engine.History(ctx, repo, ids, name)
	var unsearched error
	if errors.Is(err, backup.ErrNotFound) {
		unsearched = backend.ErrUnsearched
	} else if err != nil {
		return nil, f.apiError(err, name)
	}

	var out []backend.FileVersion
	for _, v := range versions {
		origins, err := f.origins(ctx, repo, v.Snapshots[0], v.Path)
		if err != nil {
			return nil, f.apiError(err, name)
		}

		row := backend.FileVersion{File: withOrigin(fileOf(v.Entry, v.Path), origins), Object: v.Object}
		for _, id := range v.Snapshots {
			row.Backups = append(row.Backups, runs[id])
		}

		out = append(out, row)
	}

	return out, unsearched
}

// resolveBackups returns the common repository of the backups, their snapshots, and the backup of
// each snapshot.
func (f storedFiles) resolveBackups(
	backups []backend.Stored,
) (repo backup.Repo, ids []backup.SnapshotID, runs map[backup.SnapshotID]string, err error) {
	if repo, err = f.connector.Repo(backups[0].Repository); err != nil {
		return repo, nil, nil, err
	}

	runs = make(map[backup.SnapshotID]string, len(backups))
	for _, s := range backups {
		id := backup.SnapshotID(s.Snapshot)
		ids = append(ids, id)
		runs[id] = s.Backup
	}

	return repo, ids, runs, nil
}

// fileOf describes an entry by the requested path. The path on the client may end in
// another name than the entry in the backup.
func fileOf(e backup.Entry, filePath string) backend.File {
	return backend.File{
		Name:       path.Base(filePath),
		Path:       filePath,
		Type:       typeOf(e),
		Size:       e.Size,
		Mode:       octalMode(e.Mode),
		ModifiedAt: e.Modified.UTC(),
		Owner:      fmt.Sprintf("%d:%d", e.UID, e.GID),
		Target:     e.Link,
	}
}

// withOrigin adds where a file was on the client.
func withOrigin(file backend.File, origins backup.Origins) backend.File {
	origin := origins.Of(file.Path)
	file.OriginalPath = origin.Original
	file.SourcePath = origin.Source

	return file
}

// octalMode formats a mode as chmod takes it.
func octalMode(m fs.FileMode) string {
	bits := uint32(m.Perm())
	for i, special := range []fs.FileMode{fs.ModeSticky, fs.ModeSetgid, fs.ModeSetuid} {
		if m&special != 0 {
			bits |= 0o1000 << i
		}
	}

	return fmt.Sprintf("%04o", bits)
}

func typeOf(e backup.Entry) string {
	switch {
	case e.Mode.IsDir():
		return "directory"
	case e.Mode.IsRegular():
		return "file"
	case e.Mode.Type() == fs.ModeSymlink:
		return "symlink"
	}

	return "other"
}

// apiError converts an engine's error for the API, and names this manager if its own disk is
// the cause.
func (f storedFiles) apiError(err error, name string) error {
	return browseError(backup.WithNodeName(err, f.managerName), name)
}

// browseError converts an engine's error for the API.
func browseError(err error, name string) error {
	return fsm.WithCause(fsm.CauseOf(err), describeBrowseError(err, name))
}

func describeBrowseError(err error, name string) error {
	switch {
	case errors.Is(err, backup.ErrQuery):
		return fsm.Errorf(fsm.Invalid, "%v", err)
	case errors.Is(err, backup.ErrNotFound):
		return fsm.Errorf(fsm.NotFound, "the backup has no %s", name)
	case errors.Is(err, backup.ErrCorrupt):
		return errors.Join(fsm.Errorf(fsm.Unavailable, "the backup cannot be read: %v", err), backup.ErrCorrupt)
	case errors.Is(err, backup.ErrNoRepository):
		return fsm.Errorf(fsm.NotFound, "the storage has no data of this repository, or had none at the requested time")
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return fsm.Errorf(fsm.Unavailable, "the storage did not answer in time: %v", err)
	}

	return fsm.Errorf(fsm.Unavailable, "the backup cannot be read: %v", err)
}
