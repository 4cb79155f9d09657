package source

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/kopia/kopia/fs"
	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/inflight"
	"bcm/agent/folders"
	"bcm/internal/filename"
)

// skipReason says why the content of a directory is left out. It completes the sentence "It is
// ...".
type skipReason string

const (
	ownData         skipReason = "the data of a node of this grid"
	otherFileSystem skipReason = "on another file system"
	kernelFiles     skipReason = "a file system of the kernel"
	snapshotCopy    skipReason = "a snapshot"
	readOnlyImage   skipReason = "a read-only image"
	containerMount  skipReason = "the mount of a container"
	backupMount     skipReason = "a mounted backup"
	nestedSubvolume skipReason = "a subvolume of its own, which the snapshot doesn't contain"
)

// maxNotes is how many directories are logged for each reason.
const maxNotes = 10

// excluded reports whether an entry of a directory is left out. name is its name on disk.
func (s *reader) excluded(in *dirNode, name string, e fs.Entry) bool {
	rel := path.Join(in.relToSource, name)
	if in.sourcePath.includes(rel) {
		return false
	}
	if !in.onlyForNestedPaths && !s.source.excludes.Excludes(in.sourcePath.origin, rel, e.IsDir()) {
		return false
	}

	// An unreadable entry may be a directory that belongs in the backup. Then it must be reported.
	if _, unreadable := e.(*unreadableNode); unreadable {
		excludedAsDirectory := in.onlyForNestedPaths || s.source.excludes.Excludes(in.sourcePath.origin, rel, true)

		return excludedAsDirectory && !in.sourcePath.includesBelow(rel)
	}

	d, ok := e.(*dirNode)
	if ok && in.sourcePath.includesBelow(rel) {
		d.onlyForNestedPaths = true
		return false
	}

	return true
}

// skipContent reports whether the content of an open directory is left out. names are the first
// names in it.
func (s *reader) skipContent(d *dirNode, names []string) bool {
	if d.parent == nil || d.sourcePath.includes(d.relToSource) { // a source path is never left out
		return false
	}

	why := s.whyLeftOut(d, names)
	if why == "" {
		return false
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.skipped = append(s.skipped, SkippedFolder{Path: d.rel, Origin: d.origin(), Reason: string(why)})
	d.onlyForNestedPaths = d.sourcePath.includesBelow(d.relToSource)

	return !d.onlyForNestedPaths
}

// skipBackupMount reports whether an entry of a directory is a mounted backup that no source path leads into.
func (s *reader) skipBackupMount(in *dirNode, name string) bool {
	rel := path.Join(in.relToSource, name)
	if in.sourcePath.includes(rel) || in.sourcePath.includesBelow(rel) || !isBackupMount(in.opened, name) {
		return false
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	s.skipped = append(s.skipped, SkippedFolder{
		Path:   path.Join(in.rel, filename.Stored(name)),
		Origin: path.Join(in.origin(), name),
		Reason: string(backupMount),
	})
	return true
}

// whyLeftOut returns the reason to leave out the content of an open directory, or "".
func (s *reader) whyLeftOut(d *dirNode, names []string) skipReason {
	fd := int(d.opened.Fd())
	mayBeOwnData := folders.MayBeOwnData(names)

	// Only these cases ask the file system.
	if mayBeOwnData || d.stat.Dev != d.parent.stat.Dev || d.stat.Ino == placeholderInode {
		d.limiter().acquire()
		defer d.limiter().release()
	}

	switch {
	case mayBeOwnData && folders.IsOwnData(fd, "."):
		return ownData
	case s.excludeSnapshots && isSnapshotPath(d.origin()) && isSnapshotFolder(d, fd):
		return snapshotCopy
	case d.stat.Ino == placeholderInode && fileSystemOf(fd) == unix.BTRFS_SUPER_MAGIC:
		return nestedSubvolume
	case d.stat.Dev == d.parent.stat.Dev:
		return ""
	case kernelFileSystems[fileSystemOf(fd)]:
		return kernelFiles
	case s.oneFileSystem:
		return otherFileSystem
	case s.excludeSnapshots:
		return whyRedundant(d, fd)
	}

	return ""
}

// isSnapshotFolder reports whether a folder with the name of one has snapshots. Anybody can make a plain folder of that
// name. On a share, the name is all that a client sees.
func isSnapshotFolder(d *dirNode, fd int) bool {
	isOfZFS := fileSystemOf(fd) == zfsMagic && path.Base(path.Dir(d.origin())) == ".zfs"
	isMountOrSubvolume := d.stat.Dev != d.parent.stat.Dev || attributes.IsMountRoot(fd)

	return isMountOrSubvolume || isOfZFS || inflight.IsRemote(fd)
}

// whyRedundant says why a file system only repeats data that is stored elsewhere, or returns "".
func whyRedundant(d *dirNode, fd int) skipReason {
	switch kind := fileSystemOf(fd); {
	case imageFileSystems[kind], kind == unix.FUSE_SUPER_MAGIC && snapPath.MatchString(d.origin()):
		return readOnlyImage
	case kind == unix.OVERLAYFS_SUPER_MAGIC && containerPath.MatchString(d.origin()):
		return containerMount
	case kind == unix.BTRFS_SUPER_MAGIC && d.stat.Ino == subvolumeInode && isBtrfsSnapshot(fd):
		return snapshotCopy
	}

	return ""
}

// skippedNotes returns lines for the log about the directories whose content was left out.
func (s *reader) skippedNotes() (notes []string) {
	byReason := map[string][]string{}
	for _, dir := range s.skipped {
		byReason[dir.Reason] = append(byReason[dir.Reason], dir.Origin)
	}

	for _, why := range slices.Sorted(maps.Keys(byReason)) {
		if skipReason(why) == kernelFiles {
			continue // nobody expects them in a backup
		}

		dirs := sortedSet(byReason[why])
		for _, dir := range dirs[:min(len(dirs), maxNotes)] {
			notes = append(notes, fmt.Sprintf("%s: left out because it is %s", dir, why))
		}

		if more := len(dirs) - maxNotes; more > 0 {
			notes = append(notes, fmt.Sprintf("%d more: left out because each is %s", more, why))
		}
	}

	return notes
}
