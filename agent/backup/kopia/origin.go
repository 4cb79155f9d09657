package kopia

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm/options"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"
)

var errNoOrigin = errors.New("the backup doesn't contain the original path; specify a directory to restore to")

// tagPaths stores the source paths in the tags of a snapshot.
func tagPaths(tags map[string]string, paths []string) error {
	if len(paths) == 0 {
		return nil // the source is a command
	}

	text, err := json.Marshal(paths)
	tags[tagSource] = string(text)
	return err
}

// sources returns the original paths of a snapshot's source on the client. It returns none if
// the source was a command or the paths are unknown.
func sources(m *snapshot.Manifest) []string {
	var paths []string
	if err := json.Unmarshal([]byte(m.Tags[tagSource]), &paths); err != nil {
		return nil
	}
	return paths
}

// candidates returns the paths in a snapshot that the given path may mean. The first is the
// path itself, so that all listed paths work. The others are for a path on the client.
func candidates(m *snapshot.Manifest, at string) []string {
	all := []string{at}
	paths := sources(m)
	for i, name := range source.Names(paths) {
		rest, err := filepath.Rel(paths[i], path.Clean("/"+at))
		if err != nil || !filepath.IsLocal(rest) {
			continue // not in this source
		}
		if m.RootEntry.Name != tree.VirtualRoot {
			name = "" // the source is the root itself
		}

		all = append(all, path.Join("/", tree.StoredName(name), rest))
	}

	// Where sources overlap, the inner one has the files, and the outer one only a link to them.
	slices.SortStableFunc(all[1:], func(a, b string) int { return strings.Count(a, "/") - strings.Count(b, "/") })
	return all
}

// locate returns the entry that a path means in a snapshot, and its path there.
func locate(
	ctx context.Context,
	rep repo.Repository,
	m *snapshot.Manifest,
	at string,
) (entry *tree.Entry, inside string, err error) {
	for _, way := range candidates(m, at) {
		entry, missing := tree.Find(ctx, rep, tree.Root(m), way)
		if !errors.Is(missing, backup.ErrNotFound) {
			return entry, way, missing
		}
		err = cmp.Or(err, missing) // the first error contains the path as the caller gave it
	}

	return nil, "", err
}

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
		_, folder, err = locate(ctx, rep, m, at)
		return folder, nil, err
	}

	all := make([]string, len(only))
	for i, sub := range only {
		if _, all[i], err = locate(ctx, rep, m, strings.TrimRight(at, "/")+"/"+sub); err != nil {
			return "", nil, err
		}
	}

	folder, below = options.Choose(all)
	return folder, below, nil
}

// partsByOrigin returns the parts of a snapshot with their original directories, for a restore
// to the origin. Each source path is one part.
func partsByOrigin(
	ctx context.Context, rep repo.Repository, m *snapshot.Manifest, all *tree.Selection, t backup.Target,
) ([]restorePart, error) {
	paths := sources(m)
	if len(paths) == 0 {
		return nil, fmt.Errorf("%w: %w", backup.ErrTarget, errNoOrigin)
	}

	if m.RootEntry.Name != tree.VirtualRoot {
		t.Dir = paths[0]
		return []restorePart{{pick: all, to: t}}, nil
	}

	names := source.Names(paths)
	parts, err := all.Parts(ctx, rep)
	if err != nil {
		return nil, err
	}

	var found []restorePart
	for _, p := range parts {
		name, err := tree.DiskName(p.Entry.Name)
		i := slices.Index(names, name)
		if err != nil || i < 0 {
			return nil, fmt.Errorf("%w: %q: %w", backup.ErrTarget, p.Entry.Name, errNoOrigin)
		}

		to, one := t, restorePart{pick: p, inside: name}
		to.Dir = paths[i]
		if p.Entry.Type != snapshot.EntryTypeDirectory {
			to.Dir, one.name = filepath.Split(filepath.Clean(paths[i]))
		}

		one.to = to
		found = append(found, one)
	}

	return found, nil
}
