package source

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/exclude"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/folders"
	"bcm/fsm"
	"bcm/internal/filename"
	"bcm/internal/mounttable"
)

// This file finds data that belongs to a backup but lies outside it: the files that a database or an image points
// to, and the file systems that the snapshot of a folder doesn't contain.

// shareType matches the types of mounts whose server may not answer.
var shareType = regexp.MustCompile(`^(nfs4?|cifs|smb3|ceph|9p|lustre|fuse\..*)$`)

// otherTask is one path of another task of the client.
type otherTask struct {
	root          exclude.Root
	excludes      *exclude.List
	hasExcludes   bool
	oneFileSystem bool // it reads no mounts or subvolumes below the path
}

func otherTasks(sources []fsm.Source) (all []otherTask) {
	for _, s := range sources {
		var roots []exclude.Root
		for i, origin := range s.Origins() {
			roots = append(roots, exclude.Root{Path: origin, Aliases: s.Paths[i : i+1]})
		}

		excludes, err := exclude.New(s.Exclude, roots)
		if err != nil {
			continue // its backups fail
		}

		for i, root := range roots {
			all = append(all, otherTask{root, excludes, len(s.Exclude) > 0, s.OneFileSystem || root.Path != s.Paths[i]})
		}
	}

	return all
}

// reads reports whether the task backs up a path, or reads its own snapshot there.
func (t otherTask) reads(at string, isDir bool) bool {
	if slices.Contains(t.root.AllPaths(), at) {
		return true
	}

	top := resolveLinks(t.root.Path)
	rel, within := relativeTo(top, resolveLinks(at))
	if !within {
		return false
	}

	for rel = path.Clean(rel); rel != "."; rel, isDir = path.Dir(rel), true {
		if t.excludes.Excludes(t.root.Path, rel, isDir) {
			return false
		}
	}

	var outer, inner unix.Stat_t
	return !t.oneFileSystem || unix.Stat(top, &outer) == nil && unix.Stat(at, &inner) == nil && outer.Dev == inner.Dev
}

// covers is like reads, but a folder doesn't count if the task excludes all of its files.
func (t otherTask) covers(at string, isDir bool) bool {
	isSnapshot := at != t.root.Path && slices.Contains(t.root.Aliases, at)
	reads := t.reads(at, isDir)
	if !reads || !isDir || !t.hasExcludes || isSnapshot {
		return reads
	}

	isUnread := func(at string, isDir bool) bool { return !t.reads(at, isDir) }
	return containsFile(at, isUnread) || !containsFile(at, skipNothing)
}

func skipNothing(string, bool) bool { return false }

func (x *examiner) isInOtherTask(at string, isDir bool) bool {
	return slices.ContainsFunc(x.others, func(t otherTask) bool { return t.covers(at, isDir) })
}

// hasFiles reports whether a path on this host is or has a regular file that skip doesn't leave out. An unreadable
// folder may have some, and so may a path that has just vanished.
func (x *examiner) hasFiles(top string, skip func(at string, isDir bool) bool) bool {
	defer x.source.Inspector().acquire()()
	return containsFile(top, skip)
}

// containsFile is hasFiles without a slot of the inspector, which its caller may hold already.
func containsFile(top string, skip func(at string, isDir bool) bool) (found bool) {
	_ = filepath.WalkDir(top, func(at string, e fs.DirEntry, err error) error {
		isDir := e == nil || e.IsDir()
		skipped := at != top && filename.IsAbsent(at, err) || skip(at, isDir)
		switch {
		case skipped && isDir:
			return fs.SkipDir
		case !skipped && (err != nil || e.Type().IsRegular()):
			found = true
			return fs.SkipAll
		}

		return nil
	})

	return found
}

func hasStoredFiles(e *tree.Entry) bool {
	if e == nil {
		return false
	}

	files, _, _ := e.TreeSize()
	return files > 0
}

// linkOnDisk reverses [filename.Stored] for the target of a link.
func linkOnDisk(stored string) string {
	names := strings.Split(stored, "/")
	for i := range names {
		if name, err := filename.OnDisk(names[i]); err == nil {
			names[i] = name
		}
	}

	return strings.Join(names, "/")
}

// targetOf returns the original path without links to which a link or an image of the snapshot points.
func (x *examiner) targetOf(from, to string) string {
	if !path.IsAbs(to) {
		to = path.Join(resolveLinks(path.Dir(x.source.originOf(from))), to)
	}

	return resolveLinks(path.Clean(to))
}

// checkNeeded returns the stored path and entry of an original path that the data at neededBy needs. If the
// snapshot lacks it, the entry is nil, and it is an omission unless another task has it.
func (x *examiner) checkNeeded(ctx context.Context, neededBy, target string) (string, *tree.Entry) {
	absent := isMissing(target)
	missing := absent && !strings.HasPrefix(target, "/dev/") // an inactive volume has no device
	for _, t := range x.source.sourcePaths {
		for _, top := range []string{resolveLinks(t.origin), resolveLinks(t.path)} {
			if rel, within := relativeTo(top, target); within {
				at := x.source.storedPath(&t, rel)
				if e := x.find(ctx, at); hasStoredFiles(e) {
					return at, e
				}

				missing = missing && isMissing(path.Join(t.path, rel)) // the original may be on another machine
			}
		}
	}

	switch {
	case x.isDispensable(neededBy):
	case missing: // it has no kind, because another task would not help
		x.add(fsm.Omission{Path: target}, neededBy, "it needs "+filename.Stored(target)+", which doesn't exist: "+
			"mount or restore it, or correct the reference. If that is a path in a container or on another machine, "+
			"check that a task has its files, and accept the backup")
	case !absent && x.hasFiles(target, x.isInOtherTask):
		x.add(fsm.Omission{Path: target, Kind: fsm.OutsideSource}, neededBy,
			"it needs "+filename.Stored(target)+", which no task of the client backs up: add a task for that path")
	}

	return "", nil
}

func isMissing(at string) bool {
	_, err := os.Stat(at)
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOTDIR) || errors.Is(err, unix.ELOOP)
}

// checkMounts finds the file systems and subvolumes below the original paths that their copies lack.
func (x *examiner) checkMounts(ctx context.Context) {
	s := x.source
	for _, t := range s.sourcePaths {
		if t.origin == path.Clean(t.path) || s.reader.oneFileSystem {
			continue
		}

		mounts := realMounts()
		if t.remote && !shareType.MatchString(typeOf(mounts, resolveLinks(t.origin))) {
			continue // the original is on another machine
		}

		for _, original := range sortedSet(mountsBelow(mounts, []string{t.origin}), s.subvolumesBelow(t.origin)) {
			rel, _ := relativeTo(t.origin, original)
			at := s.storedPath(&t, rel)

			// Unless it was mounted there too, a snapshot has the files that the mount hides.
			showsHidden := t.isReadOnly() && !slices.Contains(s.reader.coverage.Mounts, at)
			isStored := hasStoredFiles(x.find(ctx, at)) && !showsHidden
			if !isStored && x.hasWantedFiles(&t, original, typeOf(mounts, path.Join(resolveLinks(t.origin), rel))) {
				x.add(fsm.Omission{Path: original, Kind: fsm.OutsideSource}, at, "it is a file system or subvolume "+
					"of its own, which the snapshot doesn't contain: add a task for it, or exclude it")
			}
		}
	}
}

// subvolumesBelow returns the lasting subvolumes below an original path that its snapshot has left empty.
func (s *Source) subvolumesBelow(top string) (paths []string) {
	for _, dir := range s.reader.skipped {
		_, within := relativeTo(top, dir.Origin)
		if within && skipReason(dir.Reason) == nestedSubvolume && !isTransient(dir.Origin, top) {
			paths = append(paths, dir.Origin)
		}
	}

	return paths
}

// typeOf returns the type of the file system that has a path without links.
func typeOf(all []mounttable.Mount, at string) string {
	point := mountOf(all, at)
	for _, m := range slices.Backward(all) {
		if m.Point == point {
			return m.Type
		}
	}

	return ""
}

// hasWantedFiles reports whether a mount below the original of t has files that the client's backups should have.
func (x *examiner) hasWantedFiles(t *sourcePath, mount, fileSystem string) bool {
	s := x.source
	isUnwanted := func(at string, isDir bool) bool {
		rel, _ := relativeTo(t.origin, at)
		isRead := slices.ContainsFunc(s.sourcePaths, func(p sourcePath) bool { return p.path == at })

		return isRead || isSnapshotPath(at) || path.Base(at) == ".snapshots" ||
			s.Inspector().LeftOut(s.storedPath(t, rel), isDir) || x.isInOtherTask(at, isDir)
	}

	switch {
	case fileSystem == mounttable.BackupType || isUnwanted(mount, true):
		return false
	case shareType.MatchString(fileSystem):
		return true
	}

	return x.hasFiles(mount, func(at string, isDir bool) bool {
		isMountedFile := at == mount && !isDir // such as /etc/hosts in a container
		return isMountedFile || isUnwanted(at, isDir) || isDir && hasNoDataOfItsOwn(at)
	})
}

// hasNoDataOfItsOwn reports whether a folder belongs to the kernel or the grid, or is a snapshot or an image.
func hasNoDataOfItsOwn(dir string) bool {
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }() // it was only read from

	kind := fileSystemOf(fd)
	return kernelFileSystems[kind] || imageFileSystems[kind] || folders.IsOwnData(fd, ".") ||
		kind == unix.BTRFS_SUPER_MAGIC && isBtrfsSnapshot(fd)
}
