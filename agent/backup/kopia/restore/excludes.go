package restore

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/kopia/kopia/snapshot"

	"bcm/agent/backup/exclude"
	"bcm/agent/backup/kopia/manifests"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
)

// ErrAllExcluded is returned if the excludes leave nothing of the selected paths.
var ErrAllExcluded = errors.New("the excludes cover all selected paths; remove a pattern, or select other paths")

// excludes decides which paths a restore leaves alone. Its paths are relative to the root of the snapshot, with
// the names on disk. A nil value excludes nothing.
type excludes struct {
	patterns []string
	list     *exclude.List
	origins  map[string]string // the source paths by their names in the root; "." is the root itself
	sources  map[string]bool   // whether the source path with a name is excluded as a whole
	used     map[string]bool   // the patterns that match a source path
}

// newExcludes reads patterns as the task of a backup would. Backups of older versions have recorded no roots.
func newExcludes(patterns []string, m *snapshot.Manifest, roots []exclude.Root) (x *excludes, err error) {
	x = &excludes{
		patterns: patterns,
		origins:  map[string]string{},
		sources:  map[string]bool{},
		used:     map[string]bool{},
	}

	paths := manifests.SourcePaths(m)
	switch {
	case len(paths) == 0: // the output of a command
		x.origins["."] = "/"
	case m.RootEntry.Name != tree.VirtualRoot:
		x.origins["."] = path.Clean(paths[0])
	default:
		for i, name := range source.RootEntryNames(paths) {
			x.origins[name] = path.Clean(paths[i])
		}
	}

	for name, origin := range x.origins {
		x.sources[name] = x.coversSource(origin)
		if !slices.ContainsFunc(roots, func(r exclude.Root) bool { return r.Path == origin }) {
			roots = append(slices.Clip(roots), exclude.Root{Path: origin})
		}
	}

	x.list, err = exclude.New(patterns, roots)
	return x, err
}

// coversSource reports whether a whole path among the patterns names a source path or a folder above it. Tasks
// have no use for that, so their list looks only inside the source paths.
func (x *excludes) coversSource(origin string) (covered bool) {
	for _, pattern := range x.patterns {
		text, exception := strings.CutPrefix(pattern, "!")
		if !path.IsAbs(text) || exclude.FirstElement(text) != exclude.FirstElement(origin) {
			continue
		}

		one, err := exclude.New([]string{text}, []exclude.Root{{Path: "/"}}) // the caller reports invalid ones
		for at := origin; err == nil && len(at) > 1; at = path.Dir(at) {
			if one.Excludes("/", at[1:], true) {
				covered, x.used[pattern] = !exception, true
			}
		}
	}

	return covered
}

// matches reports whether an entry is excluded. It doesn't check the directories above it.
func (x *excludes) matches(at string, dir bool) bool {
	if x == nil {
		return false
	}

	name, rel := ".", at
	if x.origins["."] == "" {
		name, rel, _ = strings.Cut(at, "/")
	}

	origin := x.origins[name]
	switch {
	case origin == "":
		return false
	case path.Clean(rel) == ".":
		return x.sources[name] || !dir && x.list.Excludes(path.Dir(origin), path.Base(origin), false)
	}

	return x.list.Excludes(origin, rel, dir)
}

// covers reports whether an entry or a directory above it is excluded.
func (x *excludes) covers(at string, dir bool) bool {
	return x.matches(at, dir) || at != "." && x.covers(path.Dir(at), true)
}

// filter returns the filter for selections, or nil if nothing is excluded.
func (x *excludes) filter() tree.Filter {
	if x == nil {
		return nil
	}
	return func(at string, e *tree.Entry) bool { return x.matches(at, e.Mode().IsDir()) }
}

// apply returns the destinations that aren't excluded, and filters their selections.
func (x *excludes) apply(all []destination) (remaining []destination, _ error) {
	if x == nil {
		return all, nil
	}

	for _, dest := range all {
		s := dest.selection
		s.Filter, s.Path = x.filter(), path.Clean(dest.snapshotPath)
		if !x.covers(s.Path, s.Entry.Mode().IsDir()) {
			remaining = append(remaining, dest)
		}
	}
	if len(remaining) == 0 {
		return nil, refuse(ErrAllExcluded)
	}

	return remaining, nil
}

// selectedSize is like [tree.Selection.Size], but reads the directories to subtract the excluded entries.
func (r *restorer) selectedSize(ctx context.Context, s *tree.Selection) (files, others, bytes int64) {
	if s.Filter == nil || !s.Entry.Mode().IsDir() {
		return s.Size()
	}

	r.meter.AddDone(1, 0)
	others = 1
	for child, err := range s.ChildrenFrom(ctx, r.rep, "") {
		if err != nil || ctx.Err() != nil {
			return s.Size() // the restore reports the error
		}

		f, o, n := r.selectedSize(ctx, child)
		files += f
		others += o
		bytes += n
	}

	return files, others, bytes
}
