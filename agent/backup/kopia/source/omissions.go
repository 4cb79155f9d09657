package source

import (
	"path"
	"slices"
	"strings"

	"bcm/agent/backup"
	"bcm/fsm"
)

// Omissions returns what a backup with these warnings lacks. It names the original paths, because those in
// the snapshot change when the source gets another path.
func (s *Source) Omissions(warnings []backup.Warning) fsm.Omissions {
	var all fsm.Omissions
	for _, w := range warnings {
		switch {
		case slices.Contains(s.Missing, w):
			all = append(all, fsm.Omission{Path: path.Clean(w.Path)})
		case w.Missing:
			all = append(all, fsm.Omission{Path: s.readPath(w.Path)})
		case w.Partial:
			all = append(all, fsm.Omission{Path: s.readPath(w.Path), Entries: 1})
		}
	}

	return all.Summarise()
}

// readPath returns the path on this host for one in the snapshot. Other texts are returned as they are.
func (s *Source) readPath(stored string) string {
	if path.IsAbs(stored) {
		return stored
	}

	first, rest, _ := strings.Cut(stored, "/")
	for _, t := range s.sourcePaths {
		if s.singleDir {
			return path.Join(t.path, stored)
		}
		if t.name == first {
			return path.Join(t.path, rest)
		}
	}

	return stored
}
