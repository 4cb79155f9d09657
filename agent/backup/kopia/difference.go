package kopia

import (
	"context"
	"errors"
	"iter"
	"path"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/tree"
)

// Compare calls visit for each entry below a path that differs between two snapshots.
func (e *Engine) Compare(
	ctx context.Context, r backup.Repo, older, newer backup.SnapshotID, at string, visit func(backup.Change),
) error {
	return e.withRepository(ctx, r, modeCached, func(ctx context.Context, h *handle) error {
		var entries [2]*tree.Entry
		var missing error

		for i, id := range []backup.SnapshotID{older, newer} {
			if id == "" {
				continue
			}

			m, err := manifests.LoadComplete(ctx, h.rep, id)
			if err != nil {
				return err
			}

			entry, inside, err := manifests.Locate(ctx, h.rep, m, at)
			switch {
			case errors.Is(err, backup.ErrNotFound):
				missing = err
			case err != nil:
				return err
			default:
				entries[i], at = entry, inside
			}
		}

		if entries[0] == nil && entries[1] == nil {
			return missing
		}

		c := comparison{h.rep, visit}
		return c.compare(ctx, path.Join("/", at), entries[0], entries[1], true)
	})
}

type comparison struct {
	rep   repo.Repository
	visit func(backup.Change)
}

// compare compares two entries, of which one may be nil. With open, it lists a directory that only one
// snapshot has.
func (c comparison) compare(ctx context.Context, at string, older, newer *tree.Entry, open bool) error {
	isDirectory := func(e *tree.Entry) bool { return e != nil && e.Type == snapshot.EntryTypeDirectory }
	sameType := older != nil && newer != nil && older.Mode().Type() == newer.Mode().Type()
	onlyOne := older == nil || newer == nil

	switch {
	case sameType && older.ObjectID == newer.ObjectID: // also for directories: nothing below them differs
	case (sameType || onlyOne && open) && (isDirectory(older) || isDirectory(newer)):
		return c.compareDirectories(ctx, at, older, newer)
	case sameType:
		change := backup.Change{Entry: toEntry(newer), Kind: backup.ChangedEntry, Path: at}
		change.OldSize = older.FileSize
		c.visit(change)
	default:
		if older != nil {
			c.visit(backup.Change{Entry: toEntry(older), Kind: backup.DeletedEntry, Path: at})
		}
		if newer != nil {
			c.visit(backup.Change{Entry: toEntry(newer), Kind: backup.NewEntry, Path: at})
		}
	}

	return nil
}

// compareDirectories reads both directories side by side, so that their size doesn't decide the memory.
func (c comparison) compareDirectories(ctx context.Context, at string, older, newer *tree.Entry) error {
	next, stop := iter.Pull2(c.entries(ctx, older))
	defer stop()

	old, err, _ := next()

	// catchUp compares the older entries up to a name, or all if it is "", and returns the one with that name.
	catchUp := func(name string) (same *tree.Entry) {
		for err == nil && old != nil && same == nil && (name == "" || old.Name <= name) {
			if old.Name == name {
				same = old
			} else if err = c.compare(ctx, path.Join(at, old.Name), old, nil, false); err != nil {
				return nil
			}

			old, err, _ = next()
		}

		return same
	}

	for entry, failure := range c.entries(ctx, newer) {
		if failure != nil {
			return failure
		}

		same := catchUp(entry.Name)
		if err != nil {
			return err
		}
		if err := c.compare(ctx, path.Join(at, entry.Name), same, entry, false); err != nil {
			return err
		}
	}

	catchUp("")
	return err
}

func (c comparison) entries(ctx context.Context, dir *tree.Entry) iter.Seq2[*tree.Entry, error] {
	if dir == nil {
		return func(func(*tree.Entry, error) bool) {}
	}
	return tree.Entries(ctx, c.rep, dir)
}
