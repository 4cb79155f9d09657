package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// MaxSizes is how many paths, and how many mounts, [Sizes] has at most.
const MaxSizes = 1000

// Sizes say what a backup has of each path of its source. The sum alone would hide the loss of one.
type Sizes struct {
	Paths  []PathSize `cbor:"paths"`
	Mounts []PathSize `cbor:"mounts,omitempty"` // the file systems that are mounted below the paths
	Filter uint32     `cbor:"filter"`           // changes with the excludes and similar options
}

// PathSize is what a backup has of one path.
type PathSize struct {
	Path  string `cbor:"path"`
	Files int64  `cbor:"files,omitempty"`
	Bytes int64  `cbor:"bytes,omitempty"`
	Mount string `cbor:"mount,omitempty"` // the mount point of its file system; not set in Sizes.Mounts
	Bare  bool   `cbor:"bare,omitempty"`  // it is empty or missing, whatever the excludes are

	FileSystem FileSystemID `cbor:"file_system,omitzero" since:"17"`
}

// Covers reports whether the source still asks for all that it did in an earlier backup.
func (s *Sizes) Covers(last *Sizes) bool {
	now := byPath(s.Paths)
	removed := slices.ContainsFunc(last.Paths, func(p PathSize) bool { return now[p.Path] == nil })

	return s.Filter == last.Filter && !removed
}

// Anomalies says which paths are suspicious compared with an earlier backup. It ignores what a change
// of the source explains.
func (s *Sizes) Anomalies(last *Sizes) (found []string) {
	paths, mounts := byPath(s.Paths), byPath(s.Mounts)
	sameFilter := s.Filter == last.Filter
	sumTells := len(s.Paths) == 1 && s.Covers(last)

	for i, old := range slices.Concat(last.Paths, last.Mounts) {
		now, mounted := paths[old.Path], mounts[old.Path]
		isMount := i >= len(last.Paths)
		var what string

		switch {
		case old.Files == 0:
		case now != nil && now.Mount != "" && isBelow(old.Mount, now.Mount):
			what = "it is no longer on the file system that was mounted at " + old.Mount
		case isMount && now == nil && mounted == nil && s.reaches(old.Path):
			what = "no file system is mounted there any more"
		case ValueOf(cmp.Or(now, mounted)).FileSystem.IsOtherThan(old.FileSystem):
			what = "it is on another file system than the last time"
		case isMount && mounted != nil && mounted.Files == 0 && sameFilter:
			what = wasEmptied(old)
		case isMount || now == nil || sumTells:
		case now.Files == 0 && (sameFilter || now.Bare):
			what = wasEmptied(old)
		case sameFilter:
			what = FilesAnomaly(&Stats{Files: now.Files, Bytes: now.Bytes}, &Stats{Files: old.Files, Bytes: old.Bytes})
		}

		if what != "" {
			found = append(found, old.Path+": "+what)
		}
	}

	return found
}

func wasEmptied(old PathSize) string {
	return fmt.Sprintf("no file was there, and %d the last time", old.Files)
}

// reaches reports whether a path lies below one of the source.
func (s *Sizes) reaches(path string) bool {
	return slices.ContainsFunc(s.Paths, func(p PathSize) bool { return isBelow(path, p.Path) })
}

func isBelow(path, top string) bool {
	return path != top && strings.HasPrefix(path, strings.TrimSuffix(top, "/")+"/")
}

func byPath(sizes []PathSize) map[string]*PathSize {
	all := make(map[string]*PathSize, len(sizes))
	for i := range sizes {
		all[sizes[i].Path] = &sizes[i]
	}

	return all
}
