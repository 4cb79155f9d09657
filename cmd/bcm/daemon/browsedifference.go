package daemon

import (
	"context"
	"path"

	"bcm/agent/backup"
	"bcm/api/backend"
	"bcm/fsm"
)

// Compare visits what differs between two backups of one repository.
func (f storedFiles) Compare(
	ctx context.Context, older, newer backend.Stored, at string, visit func(backend.FileChange),
) error {
	repo, err := f.connector.Repo(newer.Repository)
	if err != nil {
		return err
	}

	from, to := backup.SnapshotID(older.Snapshot), backup.SnapshotID(newer.Snapshot)
	err = f.engine.Compare(ctx, repo, from, to, at, func(c backup.Change) { visit(changeOf(c)) })
	if err != nil {
		return f.apiError(err, at)
	}

	return nil
}

// FindEncrypted visits the files below a path that look encrypted in the newer of two backups.
func (f storedFiles) FindEncrypted(
	ctx context.Context, older, newer backend.Stored, at string, visit func(backend.FileChange),
) error {
	repo, err := f.connector.Repo(newer.Repository)
	if err != nil || older.Snapshot == "" {
		return err
	}

	folder := []string{path.Join("/", at)}
	from, to := backup.SnapshotID(older.Snapshot), backup.SnapshotID(newer.Snapshot)
	err = f.engine.FindEncrypted(ctx, repo, from, to, func(c backup.Change) {
		if fsm.IsWithinAny(c.Path, folder) || fsm.IsWithinAny(c.Origin.Original, folder) {
			visit(changeOf(c))
		}
	})
	if err != nil {
		return f.apiError(err, at)
	}

	return nil
}

func changeOf(c backup.Change) backend.FileChange {
	change := backend.FileChange{File: fileOf(c.Entry, c.Path), Change: string(c.Kind), Successor: c.Successor}
	change.OriginalPath, change.SourcePath = c.Origin.Original, c.Origin.Source
	change.OldSize, change.Files = c.OldSize, c.Files
	if !c.Mode.IsDir() {
		change.Files = 1
	}

	return change
}
