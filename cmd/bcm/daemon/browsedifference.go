package daemon

import (
	"context"

	"bcm/agent/backup"
	"bcm/api/backend"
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
	err = f.engine.Compare(ctx, repo, from, to, at, func(c backup.Change) {
		change := backend.FileChange{File: fileOf(c.Entry, c.Path), Change: string(c.Kind)}
		change.OriginalPath, change.SourcePath = c.Origin.Original, c.Origin.Source
		change.OldSize, change.Files = c.OldSize, c.Files
		if !c.Mode.IsDir() {
			change.Files = 1
		}

		visit(change)
	})
	if err != nil {
		return f.apiError(err, at)
	}

	return nil
}
