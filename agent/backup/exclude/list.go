package exclude

import (
	"fmt"
	"path"
)

// Root is a path of a source.
type Root struct {
	// Path is the clean, absolute path under which the backup shows its files.
	Path string `json:"path"`
	// Aliases are its other paths: the snapshot that is read in its place, and the targets of
	// links.
	Aliases []string `json:"aliases,omitempty"`
	// RepeatedNames lists those first elements of Path and Aliases that are also directories inside
	// the root. For the root /var/chroot, it has "var" if /var/chroot/var exists. The pattern
	// "/var/*/cache" is then read as relative to the root.
	RepeatedNames []string `json:"repeats,omitempty"`
}

// AllPaths returns the path and its aliases.
func (r Root) AllPaths() []string { return append([]string{r.Path}, r.Aliases...) }

// List is the excludes of a source. It is safe for concurrent use.
type List struct {
	patterns []*pattern
	roots    []Root
}

// New reads the patterns of a source with the given roots.
func New(patterns []string, roots []Root) (*List, error) {
	l := &List{roots: roots}
	for _, original := range patterns {
		p, err := parse(original, roots)
		if err != nil {
			return nil, fmt.Errorf("exclude %q is not a valid pattern: %w", original, err)
		}
		l.patterns = append(l.patterns, p)
	}

	return l, nil
}

// Excludes reports whether an entry is left out. root is the Path of a [Root], and rel is the path
// in it, such as "ann/.cache". The last matching pattern decides. The folders above the entry are
// not checked: callers don't enter excluded ones.
func (l *List) Excludes(root, rel string, dir bool) bool {
	if len(l.patterns) == 0 {
		return false
	}

	rel = normalize(rel)
	fullPath := path.Join(root, rel)

	var last *pattern
	for _, p := range l.patterns {
		if !p.match(root, rel, dir) {
			continue
		}

		if last != nil || !p.exception {
			p.firstMatch.CompareAndSwap(nil, &fullPath)
			last = p
		}
	}

	if last == nil {
		l.recordMisses(root, rel, fullPath, dir)
		return false
	}

	return !last.exception
}

// recordMisses records the patterns with which another program would have left out an entry.
func (l *List) recordMisses(root, rel, fullPath string, dir bool) {
	for _, p := range l.patterns {
		wrongType := p.dirOnly && !dir
		if p.otherProgramsGlob == nil || wrongType {
			continue
		}
		if p.firstMiss.Load() != nil || !p.otherProgramsGlob.match(fullPath) {
			continue
		}
		if !p.matchesParent(root, rel) { // otherwise an exception has kept the folder on purpose
			p.firstMiss.Store(&fullPath)
		}
	}
}

// matchesParent reports whether the pattern matches a folder above an entry.
func (p *pattern) matchesParent(root, rel string) bool {
	for dir := path.Dir(rel); dir != "." && dir != "/"; dir = path.Dir(dir) {
		if p.match(root, dir, true) {
			return true
		}
	}

	return false
}

// WholePaths returns the patterns that are read as whole paths.
func (l *List) WholePaths() (original []string) {
	for _, p := range l.patterns {
		if len(p.wholePaths) > 0 {
			original = append(original, p.original)
		}
	}

	return original
}
