package target

import (
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
)

// lostAndFound is the directory that a new file system may already have.
const lostAndFound = "lost+found"

// prepareExistingDir prepares an existing directory for its content, and returns which attributes
// to set afterwards.
func (t *Target) prepareExistingDir(f *File, existing os.FileInfo, whole bool) finishAction {
	top := f.Path == "."
	unrelated := top && !t.origin && !t.exact // a folder such as /tmp, which only receives the files

	switch {
	case f.Virtual:
		return finishNothing
	case isUnfinished(existing):
		return finishAll
	case !top && f.Empty && isMount(t.root, f.Path) && !t.WasMountRead(f.Path):
		return finishNothing // the backup only has the mount point, whose rights protect nothing
	case t.countsAsNew(f, whole):
		t.markUnfinished(f.Path)
		return finishAll
	case whole && t.overwrite == fsm.Always && !unrelated:
		return finishAll
	case existing.ModTime().Equal(f.Modified) && t.overwrite != fsm.Beside: // a partial restore leaves this time
		return finishTime
	}

	return finishNothing
}

// mayNarrow reports whether the attributes of the backup may take rights to an existing directory away.
func (t *Target) mayNarrow(f *File, existing os.FileInfo) bool {
	sameRights := t.sameOwner(f, existing) && t.sameMode(f, existing) && len(f.Attributes.Xattrs) == 0
	return !sameRights && !isUnfinished(existing)
}

// countsAsNew reports whether an existing directory counts as new: an empty target, or an empty
// file system in it, such as the replacement of a lost disk.
func (t *Target) countsAsNew(f *File, whole bool) bool {
	if f.Path == "." {
		return (whole || t.origin) && t.wasEmpty
	}

	return !f.Empty && isMount(t.root, f.Path) && isEmpty(t.root, f.Path)
}

// markUnfinished keeps others out of a directory until it gets its attributes, as if this restore
// had created it.
func (t *Target) markUnfinished(rel string) {
	if !t.dryRun {
		_ = t.root.Chmod(rel, unfinishedMode) // FinishDir reports it if permissions can't be set
	}
}

// isNewDisk reports whether an empty file system is mounted at an absolute path.
func isNewDisk(dir string) bool {
	in, err := os.OpenRoot(filepath.Dir(dir))
	if err != nil {
		return false
	}
	defer func() { _ = in.Close() }() // it was only read from

	name := filepath.Base(dir)
	return isMount(in, name) && isEmpty(in, name)
}

// isEmpty reports whether a directory contains no more than a new file system does.
func isEmpty(root *os.Root, rel string) bool {
	dir, err := root.OpenFile(rel, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return false
	}
	defer func() { _ = dir.Close() }() // it was only read from

	names, err := dir.Readdirnames(2)
	return errors.Is(err, io.EOF) || slices.Equal(names, []string{lostAndFound})
}

// isMount reports whether a directory is a mount point or a subvolume.
func isMount(root *os.Root, rel string) bool {
	in, err := root.Open(path.Dir(rel))
	if err != nil {
		return false
	}
	defer func() { _ = in.Close() }() // it was only read from

	return attributes.IsMount(int(in.Fd()), path.Base(rel))
}

// leadsToDir reports whether a link in the target leads to a directory, wherever that is.
func (t *Target) leadsToDir(rel string) bool {
	to, err := os.Stat(filepath.Join(t.dir, rel))
	return err == nil && to.IsDir()
}
