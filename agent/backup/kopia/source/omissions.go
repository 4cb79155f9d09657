package source

import (
	"path"
	"slices"
	"strings"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
	"bcm/internal/filename"
)

// Omissions returns what a backup with these warnings lacks, with the findings of [Source.Examine].
// It names paths on this host, because those in the snapshot change when the source gets another path.
func (s *Source) Omissions(warnings []backup.Warning) fsm.Omissions {
	all := slices.Clone(s.findings)
	for _, w := range warnings {
		switch {
		case slices.Contains(s.Missing, w):
			all = append(all, fsm.Omission{Path: path.Clean(w.Path)})
		case w.Missing:
			all = append(all, fsm.Omission{Path: s.readPath(w.Path)})
		case w.Silent:
			all = append(all, fsm.Omission{Path: s.readPath(w.Path), Kind: fsm.SilentChange})
		case w.Partial:
			all = append(all, fsm.Omission{Path: s.readPath(w.Path), Entries: 1})
		}
	}

	return all.Summarise()
}

// readPath returns the path on this host for one in the snapshot. Other texts are returned as they are.
func (s *Source) readPath(stored string) string {
	t, rest := s.pathOf(stored)
	if t != nil && !path.IsAbs(stored) {
		return path.Join(t.path, rest)
	}
	return stored
}

// originOf returns the original path for one in the snapshot.
func (s *Source) originOf(stored string) string {
	if t, rest := s.pathOf(stored); t != nil {
		return path.Join(t.origin, tree.DiskPath(rest))
	}
	return stored
}

// pathOf returns the source path that has a path of the snapshot, or nil, and the rest of that path.
func (s *Source) pathOf(stored string) (t *sourcePath, rest string) {
	if s.singleDir {
		return &s.sourcePaths[0], stored
	}

	first, rest, _ := strings.Cut(stored, "/")
	for i := range s.sourcePaths {
		if filename.Stored(s.sourcePaths[i].name) == first {
			return &s.sourcePaths[i], rest
		}
	}

	return nil, stored
}

// storedPath returns the path in the snapshot for one inside a source path.
func (s *Source) storedPath(t *sourcePath, rel string) string {
	if !s.singleDir {
		rel = path.Join(t.name, rel)
	}
	return filename.Stored(rel)
}
