package restore

import (
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
	"bcm/internal/filename"
)

var errNoOrigin = errors.New("the backup doesn't contain the original path; specify a directory to restore to")

// locateAll converts the paths of a restore to paths in the snapshot: a single one, or a
// directory and some paths below it. On the client, their common directory may have been a
// different one.
func locateAll(
	ctx context.Context,
	rep repo.Repository,
	m *snapshot.Manifest,
	at string,
	only []string,
) (folder string, below []string, err error) {
	if len(only) == 0 {
		_, folder, err = manifests.Locate(ctx, rep, m, at)
		return folder, nil, err
	}

	all := make([]string, len(only))
	for i, sub := range only {
		if _, all[i], err = manifests.Locate(ctx, rep, m, strings.TrimRight(at, "/")+"/"+sub); err != nil {
			return "", nil, err
		}
	}

	folder, below = fsm.CommonFolder(all)
	return folder, below, nil
}

// destinationsByOrigin returns the original directory of each source path, for a restore to the origin.
func destinationsByOrigin(
	ctx context.Context, rep repo.Repository, m *snapshot.Manifest, all *tree.Selection, t backup.Target,
) ([]destination, error) {
	paths := manifests.SourcePaths(m)
	if len(paths) == 0 {
		return nil, fmt.Errorf("%w: %w", backup.ErrTarget, errNoOrigin)
	}

	if m.RootEntry.Name != tree.VirtualRoot {
		t.Dir = paths[0]
		return []destination{{selection: all, target: t}}, nil
	}

	names := source.RootEntryNames(paths)
	sourcePaths, err := all.Children(ctx, rep)
	if err != nil {
		return nil, err
	}

	var found []destination
	for p, err := range sourcePaths {
		if err != nil {
			return nil, err
		}

		name, err := filename.OnDisk(p.Entry.Name)
		i := slices.Index(names, name)
		if err != nil || i < 0 {
			return nil, fmt.Errorf("%w: %q: %w", backup.ErrTarget, p.Entry.Name, errNoOrigin)
		}

		dest := destination{
			selection:    p,
			target:       t,
			snapshotPath: name,
		}

		dest.target.Dir = paths[i]
		if p.Entry.Type != snapshot.EntryTypeDirectory {
			dest.target.Dir, dest.name = filepath.Split(filepath.Clean(paths[i]))
		}

		found = append(found, dest)
	}

	return found, nil
}

// selectDestinations returns what to restore into which directories.
func selectDestinations(
	ctx context.Context,
	rep repo.Repository,
	id backup.SnapshotID,
	at string,
	t backup.Target,
) ([]destination, error) {
	m, err := manifests.LoadComplete(ctx, rep, id)
	if err != nil {
		return nil, err
	}

	root, err := tree.RootWithAttributes(ctx, rep, m)
	if err != nil {
		return nil, err
	}

	p, err := selectEntries(ctx, rep, root, at, t)
	if errors.Is(err, backup.ErrNotFound) { // some paths are those on the client
		if at, t.Only, err = locateAll(ctx, rep, m, at, t.Only); err == nil {
			p, err = selectEntries(ctx, rep, root, at, t)
		}
	}

	if err != nil {
		return nil, err
	}
	if t.ToOrigin {
		return destinationsByOrigin(ctx, rep, m, p, t)
	}

	dest := destination{
		selection:    p,
		target:       t,
		snapshotPath: tree.DiskPath(at),
	}
	if t.Scratch {
		return []destination{dest}, nil
	}

	dest.above, err = foldersAbove(ctx, rep, m, root, at)
	if err == nil && p.Entry.Type != snapshot.EntryTypeDirectory {
		dest.parent, err = tree.Find(ctx, rep, root, path.Dir(path.Clean("/"+at)))
	}

	return []destination{dest}, err
}

// selectEntries selects the entries to restore. For a restore to the origin, the selection starts
// at the root, which has one entry for each source path.
func selectEntries(
	ctx context.Context,
	rep repo.Repository,
	root *tree.Entry,
	at string,
	t backup.Target,
) (*tree.Selection, error) {
	if !t.ToOrigin {
		return tree.Select(ctx, rep, root, at, t.Only)
	}

	only := []string{at}
	if len(t.Only) > 0 {
		only = nil
		for _, sub := range t.Only {
			only = append(only, path.Join(at, sub))
		}
	}

	if strings.Trim(at, "/") == "" {
		only = t.Only
	}

	return tree.Select(ctx, rep, root, "/", only)
}

// destination is a target directory with the entries that are restored into it. A restore to the origin
// has one for each source path.
type destination struct {
	selection *tree.Selection
	target    backup.Target
	name      string // new name of a single file or link; empty for its own name

	snapshotPath string       // its path in the snapshot, with the names on disk
	parent       *tree.Entry  // of a single file or link that doesn't return to its origin
	above        target.Above // empty for the origin, and for a drill
}

// fileName returns the name that a single file or link gets in the target.
func (d destination) fileName() (string, error) {
	if d.name != "" {
		return d.name, nil
	}
	return filename.OnDisk(d.selection.Entry.Name)
}
