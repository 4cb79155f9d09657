package manifests

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
	"bcm/internal/filename"
)

// SetSourcePaths stores the source paths in the tags of a snapshot.
func SetSourcePaths(tags map[string]string, paths []string) error {
	if len(paths) == 0 {
		return nil // the source is a command
	}

	encoded, err := json.Marshal(paths)
	tags[tagSource] = string(encoded)
	return err
}

// SourcePaths returns the original paths of a snapshot's source on the client. It returns none if
// the source was a command or the paths are unknown.
func SourcePaths(m *snapshot.Manifest) []string {
	var paths []string
	if err := json.Unmarshal([]byte(m.Tags[tagSource]), &paths); err != nil {
		return nil
	}
	return paths
}

// SetLinks stores where the source paths with links have led.
func SetLinks(tags map[string]string, links fsm.ResolvedPaths) error {
	if len(links) == 0 {
		return nil
	}

	encoded, err := json.Marshal(links)
	tags[tagLinks] = string(encoded)
	return err
}

func linksOf(m *snapshot.Manifest) (links fsm.ResolvedPaths) {
	_ = json.Unmarshal([]byte(m.Tags[tagLinks]), &links) // most snapshots have none
	return links
}

// CandidatePaths returns the paths in a snapshot that the given path may mean. The first is the
// path itself, so that all listed paths work. The others are for a path on the client.
func CandidatePaths(m *snapshot.Manifest, at string) []string {
	all := []string{at}
	paths := SourcePaths(m)
	for i, name := range source.RootEntryNames(paths) {
		rest, err := filepath.Rel(paths[i], path.Clean("/"+at))
		if err != nil || !filepath.IsLocal(rest) {
			continue // not in this source
		}
		if m.RootEntry.Name != tree.VirtualRoot {
			name = "" // the source is the root itself
		}

		all = append(all, path.Join("/", filename.Stored(name), rest))
	}

	// Where sources overlap, the inner one has the files, and the outer one only a link to them.
	slices.SortStableFunc(all[1:], func(a, b string) int { return strings.Count(a, "/") - strings.Count(b, "/") })
	return all
}

// Locate returns the entry that a path means in a snapshot, and its path there.
func Locate(
	ctx context.Context,
	rep repo.Repository,
	m *snapshot.Manifest,
	at string,
) (entry *tree.Entry, inside string, err error) {
	for _, candidate := range CandidatePaths(m, at) {
		entry, missing := tree.Find(ctx, rep, tree.Root(m), candidate)
		if !errors.Is(missing, backup.ErrNotFound) {
			return entry, candidate, missing
		}
		err = cmp.Or(err, missing) // the first error contains the path as the caller gave it
	}

	return nil, "", err
}
