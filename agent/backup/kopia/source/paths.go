package source

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/exclude"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/inflight"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// sourcePath is a path of the source. It is kept open so that moving it has no effect.
type sourcePath struct {
	fd       *os.File // the directory itself, or the parent directory of a file
	diskName string   // name on disk, relative to fd
	name     string   // name in the snapshot
	path     string   // the path that is read, which may be in a file system snapshot
	origin   string   // the path under which the backup shows the files
	nested   []string // other paths of the source that are read as part of it, relative to it
	remote   bool     // it is on a network, cluster or FUSE file system

	device, inode uint64
}

// includes reports whether a relative path is a path of the source itself.
func (t *sourcePath) includes(rel string) bool { return slices.Contains(t.nested, rel) }

// includesBelow reports whether a path of the source lies below a relative path.
func (t *sourcePath) includesBelow(rel string) bool {
	return slices.ContainsFunc(t.nested, func(p string) bool { return strings.HasPrefix(p, rel+"/") })
}

// openPaths opens the paths of a source. partRoots is nil unless it is opened for a part.
func openPaths(s fsm.Source, partRoots *[]exclude.Root) (*Source, error) {
	if len(s.Paths) == 0 {
		return nil, fmt.Errorf("%w: neither paths nor a command", backup.ErrSource)
	}

	src := &Source{Key: strings.Join(s.Paths, ":")}
	src.reader = &reader{
		source:           src,
		oneFileSystem:    s.OneFileSystem,
		excludeSnapshots: s.ExcludeSnapshots,
		limits:           newReadLimits(0, 0, false),
	}

	planned := src.plan(s)
	var errs []error
	var roots []exclude.Root
	for i, name := range RootEntryNames(src.Paths) {
		t := planned[i]
		t.name = name
		if partRoots == nil {
			roots = append(roots, t.root())
		}

		if err := src.open(t); err != nil {
			errs = append(errs, withAdvice(t.path, err))
			src.addMissing(t.path, err)
		}
	}

	if len(src.sourcePaths) == 0 {
		return nil, fmt.Errorf("%w: %w", backup.ErrSource, errors.Join(errs...))
	}

	if err := src.checkNoNodeKey(); err != nil {
		return nil, err
	}

	src.singleDir = len(planned) == 1 && src.sourcePaths[0].diskName == "."
	if partRoots == nil {
		src.reader.parents = attributes.ParentsOf(src.Paths)
	} else {
		roots = *partRoots
	}

	var err error
	if src.excludes, err = exclude.New(s.Exclude, roots); err != nil {
		src.Close()
		return nil, fmt.Errorf("%w: %w", backup.ErrSource, err)
	}

	src.planned = src.plannedCoverage(s, roots)
	src.reader.coverage = src.planned
	src.inspector = sync.OnceValue(src.newInspector)

	return src, nil
}

// addMissing records a path that can't be read.
func (s *Source) addMissing(path string, err error) {
	s.Missing = append(s.Missing, backup.Warning{
		Path:    path,
		Reason:  provider.Reason(err),
		Missing: true,
	})
}

// plan returns the paths that get an entry of their own in the snapshot, and sets s.Paths. A path
// inside another one is read as part of it, so that "/" and "/home" make one tree.
func (s *Source) plan(given fsm.Source) (planned []sourcePath) {
	for i, path := range given.Paths {
		if slices.ContainsFunc(given.Paths, func(outer string) bool { return nestedIn(outer, path) != "" }) {
			if _, err := os.Stat(path); err != nil {
				s.addMissing(path, err)
			}
			continue
		}

		t := sourcePath{path: path, origin: filepath.Clean(given.Origins()[i])}
		for _, inner := range given.Paths {
			if rel := nestedIn(path, inner); rel != "" {
				t.nested = append(t.nested, rel)
			}
		}

		planned = append(planned, t)
		s.Paths = append(s.Paths, t.origin)
	}

	return planned
}

// nestedIn returns the relative path by which a backup of outer reaches inner. It returns "" if
// inner lies elsewhere, or behind a link.
func nestedIn(outer, inner string) string {
	rel, ok := strings.CutPrefix(inner, strings.TrimSuffix(outer, "/")+"/")
	if !ok {
		return ""
	}

	target, err := filepath.EvalSymlinks(inner)
	if err == nil && target != filepath.Join(resolveLinks(outer), rel) {
		return ""
	}

	return rel
}

// resolveLinks returns a path without links, or the path itself if it can't be followed.
func resolveLinks(path string) string {
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return path
	}

	return target
}

// root describes the path for the excludes.
func (t *sourcePath) root() exclude.Root {
	root := exclude.Root{Path: t.origin}
	aliases := []string{filepath.Clean(t.path), resolveLinks(t.path)}
	if t.origin != aliases[0] {
		aliases = append(aliases, resolveLinks(t.origin))
	}

	for _, alias := range aliases {
		if !slices.Contains(root.AllPaths(), alias) {
			root.Aliases = append(root.Aliases, alias)
		}
	}

	for _, path := range root.AllPaths() {
		name := exclude.FirstElement(path)
		info, err := os.Lstat(filepath.Join(t.path, name))
		if err == nil && info.IsDir() && name != "" {
			root.RepeatedNames = append(root.RepeatedNames, name)
		}
	}

	return root
}

// open opens one path. If the path itself is a link, open follows it.
func (s *Source) open(t sourcePath) error {
	path := t.path
	if !filepath.IsAbs(path) || strings.ContainsRune(path, 0) {
		return fmt.Errorf("%q is not an absolute path", path)
	}

	refreshParents(path)
	realPath, err := filepath.EvalSymlinks(path)
	if errors.Is(err, os.ErrNotExist) {
		// The error of EvalSymlinks may name a parent folder instead of the path.
		return &os.PathError{
			Op:   "open",
			Path: path,
			Err:  os.ErrNotExist,
		}
	}

	if err != nil {
		return err
	}

	in, diskName := realPath, "."
	fd, err := os.OpenFile(in, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if errors.Is(err, unix.ENOTDIR) {
		in, diskName = filepath.Split(realPath)
		fd, err = os.OpenFile(in, os.O_RDONLY|unix.O_DIRECTORY, 0)
	}

	if err != nil {
		return err
	}

	e, err := s.reader.entryAt(nil, fd, diskName, t.name)
	if special, ok := e.(*specialNode); ok {
		err = &os.PathError{
			Op:   "back up",
			Path: path,
			Err:  fmt.Errorf("it is %s: specify a file, a directory or a command", kindOf(special.mode)),
		}
	}

	if err != nil {
		return errors.Join(err, fd.Close())
	}

	st := e.(interface{ disk() *diskNode }).disk().stat
	t.device, t.inode = st.Dev, st.Ino
	t.fd, t.diskName = fd, diskName
	t.remote = inflight.IsRemote(int(fd.Fd()))
	s.sourcePaths = append(s.sourcePaths, t)

	if opened, err := backup.PathOfOpen(fd); err == nil { // a link may have changed meanwhile
		realPath = filepath.Join(opened, diskName)
	}
	if path = filepath.Clean(path); path != realPath {
		target := strings.ToValidUTF8(realPath, "\uFFFD")
		s.Links = append(s.Links, fsm.ResolvedPath{Path: path, Target: target, Owner: st.Uid})
	}

	return nil
}

// RootEntryNames returns the name that each path has in the root of a snapshot: its last element,
// or the whole path if two have the same last element.
func RootEntryNames(paths []string) []string {
	count := map[string]int{}
	names := make([]string, len(paths))
	for i, path := range paths {
		names[i] = filepath.Base(filepath.Clean(path))
		if names[i] == tree.VirtualRoot {
			names[i] = "root" // the name "/" is reserved for tree.VirtualRoot
		}
		if path == "/" && len(paths) > 1 {
			names[i] = "rootfs" // so that /root still means the folder of that name
		}

		count[names[i]]++
	}

	taken := map[string]bool{}
	for i, path := range paths {
		if count[names[i]] > 1 && path != "/" {
			names[i] = strings.ReplaceAll(strings.Trim(filepath.Clean(path), "/"), "/", "_")
		}

		for taken[names[i]] {
			names[i] += "_"
		}

		taken[names[i]] = true
	}

	return names
}

// withAdvice says what to do about a source path that does not exist.
func withAdvice(path string, err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%s does not exist; mount it, or correct the path", path)
	}
	return err
}
