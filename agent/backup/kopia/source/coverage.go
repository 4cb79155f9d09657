package source

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"bcm/agent/backup"
	"bcm/agent/backup/exclude"
	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
	"bcm/internal/filename"
)

// plannedCoverage returns the part of the coverage that is known before the source is read.
func (s *Source) plannedCoverage(given fsm.Source, roots []exclude.Root) attributes.Coverage {
	c := attributes.Coverage{
		Origins:          map[string]string{},
		FileSystems:      map[string]string{},
		FileSystemIDs:    map[string]fsm.FileSystemID{},
		Roots:            roots,
		Excludes:         given.Exclude,
		ExcludeSnapshots: given.ExcludeSnapshots,
	}

	mounts := realMounts()
	for _, root := range roots {
		c.FileSystems[root.Path] = mountOf(mounts, resolveLinks(root.Path))
		c.FileSystemIDs[root.Path] = identifyFileSystem(root.Path)
	}

	for _, t := range s.sourcePaths {
		name := filename.Stored(t.name)
		if s.singleDir {
			name = "."
		}

		c.Origins[name] = t.origin
		for _, rel := range t.nested {
			stored := path.Join(name, filename.Stored(rel))
			c.Nested = append(c.Nested, stored)

			isAboutPath := func(w backup.Warning) bool { return path.Clean(w.Path) == path.Join(t.path, rel) }
			if slices.ContainsFunc(s.Missing, isAboutPath) {
				c.Skipped = append(c.Skipped, stored)
			}
		}
	}

	return c
}

// isMount reports whether an open directory inside the source is a mount point or a subvolume.
func (d *dirNode) isMount() bool {
	return d.parent != nil && (d.stat.Dev != d.parent.stat.Dev || attributes.IsMountRoot(int(d.opened.Fd())))
}

// recordMount records a directory if it is a mount point.
func (s *reader) recordMount(d *dirNode) {
	if !d.isMount() {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.coverage.Mounts = append(s.coverage.Mounts, d.rel)
}

// rootAttributes returns the attributes to store in the root directory.
func (s *reader) rootAttributes() attributes.Root {
	if s.IsPart {
		return attributes.Root{}
	}

	if s.top != nil { // kopia closes it only after it is stored
		s.top.recheckUnreadable(0)
	}

	skipped := s.unreadable()

	s.mu.Lock()
	a, c := s.root, s.coverage
	for _, dir := range s.skipped {
		skipped = append(skipped, dir.Path)
	}
	s.mu.Unlock()

	c.Skipped = sortedSet(c.Skipped, skipped)
	c.Mounts = sortedSet(c.Mounts)
	c.FileSystemIDs = s.source.withMountIDs(&c)

	for _, p := range s.parents {
		s.owners.Add(p.User, p.Group, p.Xattrs)
	}

	root := s.owners.Root(a)
	root.Parents, root.Coverage = s.parents, &c
	return root
}

// unreadable returns the paths that couldn't be read, or the root if they are too many to list.
func (s *reader) unreadable() (paths []string) {
	warnings, count := s.Warnings()
	if count > int64(len(warnings)) {
		return []string{"."}
	}

	for _, w := range warnings {
		if w.Missing {
			paths = append(paths, path.Clean(w.Path))
		}
	}

	return paths
}

func sortedSet(lists ...[]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

// Scope tells which paths a stored backup has read and which it left out. Its paths are relative to
// the root of the snapshot, with the names as they are on disk.
type Scope struct {
	coverage *attributes.Coverage
	excludes *exclude.List
}

// NewScope returns the scope of a backup.
func NewScope(c *attributes.Coverage) (*Scope, error) {
	excludes, err := exclude.New(c.Excludes, c.Roots)
	return &Scope{c, excludes}, err
}

// CheckLinks returns an error if a directory on this host is reached through a symlink, unless the
// backup has followed the same link.
func (s *Scope) CheckLinks(dir string) error {
	to := resolveLinks(dir)
	followed := func(root exclude.Root) bool { return root.Path == dir && slices.Contains(root.Aliases, to) }
	if to == dir || slices.ContainsFunc(s.coverage.Roots, followed) {
		return nil
	}

	return fmt.Errorf("%s leads to %s, and an exact restore follows no links; name the real folder as the target",
		dir, to)
}

// CheckFileSystem returns an error if a directory belongs to a source path that is now on a file system which
// was not mounted during the backup. The backup then has what lies hidden below that.
func (s *Scope) CheckFileSystem(dir string) error {
	mounts := realMounts()
	for source, then := range s.coverage.FileSystems {
		now := mountOf(mounts, resolveLinks(source))
		_, concerned := relativeTo(source, dir)
		_, hidesIt := relativeTo(then, now)
		if concerned && hidesIt && now != then {
			return fmt.Errorf("the file system at %s was not mounted during this backup, so an exact restore could "+
				"empty it; choose another backup, or name %s as the target if the data has moved there", now, dir)
		}
	}

	return nil
}

// LinkedFile returns the file that a source path leads to, if the path is a link and the backup has
// followed it to the same place. The file need not exist any more.
func (s *Scope) LinkedFile(link string) (file string, ok bool) {
	file, err := backup.ResolveLinks(link)
	if err != nil {
		return "", false
	}

	followed := func(root exclude.Root) bool { return root.Path == link && slices.Equal(root.Aliases, []string{file}) }
	return file, slices.ContainsFunc(s.coverage.Roots, followed)
}

// Links returns where the source paths have led.
func (s *Scope) Links() (links fsm.ResolvedPaths) {
	for _, root := range s.coverage.Roots {
		for _, alias := range root.Aliases {
			links = append(links, fsm.ResolvedPath{Path: root.Path, Target: alias})
		}
	}

	return links
}

// WasMount reports whether a file system was mounted at a path during the backup.
func (s *Scope) WasMount(at string) bool { return containsPath(s.coverage.Mounts, at) }

// WasMountRead reports whether the backup has read a file system that was mounted at a path. It
// hasn't read the empty directory that a snapshot has in place of a subvolume.
func (s *Scope) WasMountRead(at string) bool {
	return s.WasMount(at) && !containsPath(s.coverage.Skipped, at)
}

// LeftOut reports whether the backup left a path out, or would have if it had existed.
func (s *Scope) LeftOut(at string, dir bool) bool {
	top, rel := ".", at
	if _, singleDir := s.coverage.Origins["."]; !singleDir {
		top, rel, _ = strings.Cut(at, "/")
	}

	root, ok := s.coverage.Origins[filename.Stored(top)]
	if !ok || containsPath(s.coverage.Skipped, ".") || containsPath(s.coverage.Skipped, top) {
		return true
	}

	for rel = path.Clean(rel); rel != "."; rel, dir = path.Dir(rel), true {
		switch at := path.Join(top, rel); {
		case containsPath(s.coverage.Skipped, at):
			return true
		case slices.Contains(s.coverage.Nested, filename.Stored(at)):
			return false
		case s.excludes.Excludes(root, rel, dir):
			return true
		case s.coverage.ExcludeSnapshots && isSnapshotPath(path.Join(root, rel)):
			return true
		}
	}

	return false
}

// containsPath reports whether a path on disk is in a sorted list of stored paths.
func containsPath(sorted []string, at string) bool {
	_, found := slices.BinarySearch(sorted, filename.Stored(at))
	return found
}
