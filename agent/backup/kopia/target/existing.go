package target

import (
	"os"
	"path"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
)

// prepareExistingDir prepares an existing directory for its content, and returns which attributes
// to set afterwards. See [Dir] for isReclaimed.
func (t *Target) prepareExistingDir(f *File, existing os.FileInfo, whole bool) (_ finishAction, isReclaimed bool) {
	top := f.Path == "."
	unrelated := top && !t.origin && !t.exact // a folder such as /tmp, which only receives the files

	switch {
	case f.Virtual:
		return finishNothing, false
	case isUnfinished(existing):
		t.takeUnfinished(f.Path, existing)
		return finishAll, false
	case t.isUndo && whole: // the undo backup has it for its attributes
		return finishAll, true
	case !top && f.Empty && isMount(t.openDir, f.Path) && !t.WasMountRead(f.Path):
		return finishNothing, false // the backup only has the mount point, whose rights protect nothing
	case !t.isUndo && t.countsAsNew(f, existing, whole):
		t.markUnfinished(f.Path)
		return finishAll, isPrivate(existing) && (t.origin || !top) // an undo must close it again
	case whole && t.overwrite == fsm.Always && !unrelated:
		return finishAll, true
	case existing.ModTime().Equal(f.Modified) && t.overwrite != fsm.Beside: // a partial restore leaves this time
		return finishTime, false
	}

	return finishNothing, false
}

func (t *Target) sameRights(f *File, existing os.FileInfo) bool {
	return t.sameOwner(f, existing) && t.sameMode(f, existing)
}

// countsAsNew reports whether an existing directory counts as new: an empty target, an empty file system in it,
// such as the replacement of a lost disk, a recreated directory, or one that was only made to mount others.
func (t *Target) countsAsNew(f *File, existing os.FileInfo, whole bool) bool {
	dir := filepath.Join(t.mounts().dir, f.Path)
	if f.Path == "." {
		mayTakeTarget := whole && t.confinement == nil // an empty folder in /tmp may be anybody's
		mayTakeOver := t.origin || mayTakeTarget

		return mayTakeOver && (t.wasEmpty || t.isMadeForMounts(dir, f, existing))
	}

	if f.Empty {
		return false
	}

	mayBeNew := t.mayBeRecreated(f, existing) || isMount(t.openDir, f.Path)
	return mayBeNew && isEmpty(t.root, f.Path) || t.isMadeForMounts(dir, f, existing)
}

// mayBeRecreated reports whether a directory has other rights than in the backup, and the restore can change them.
func (t *Target) mayBeRecreated(f *File, existing os.FileInfo) bool {
	st, ok := existing.Sys().(*syscall.Stat_t)
	mayChange := t.canChown || ok && int(st.Uid) == os.Geteuid()

	return existing.IsDir() && mayChange && !t.sameRights(f, existing)
}

// isMadeForMounts reports whether a directory was only created to mount file systems below it. If those have
// files, the machine may be in use. Then the directory must still have the rights that mkdir has given it, in place
// of those from the backup.
func (t *Target) isMadeForMounts(dir string, f *File, existing os.FileInfo) bool {
	st, ok := existing.Sys().(*syscall.Stat_t)
	if !ok || int(st.Uid) != os.Geteuid() || !t.mounts().parents[dir] {
		return false
	}

	related := f.Path != "." || t.origin // a target such as /mnt only receives the files

	isAsCreated := !t.sameRights(f, existing) && existing.Mode().Perm()&0o755 == 0o755

	return t.mounts().holdsOnlyMounts(dir, related && isAsCreated)
}

// markUnfinished keeps others out of a directory until it gets its attributes, as if this restore
// had created it.
func (t *Target) markUnfinished(rel string) {
	if t.dryRun {
		return
	}

	// FinishDir reports it if owners or permissions can't be set.
	if t.canChown { // its owner could open it again, and read files that only the finished directory protects
		_ = t.root.Lchown(rel, 0, -1)
	}
	_ = t.root.Chmod(rel, unfinishedMode)
}

// takeUnfinished keeps the owner out of a directory that a user may have given the mode of an unfinished one.
func (t *Target) takeUnfinished(rel string, existing os.FileInfo) {
	if !t.origin && !backup.IsOwnedByRoot(existing) {
		t.markUnfinished(rel)
	}
}

// isNewParent reports whether an absolute path is an empty file system or a recreated, empty directory.
func (t *Target) isNewParent(dir string, f *File, existing os.FileInfo) bool {
	in, err := os.OpenRoot(filepath.Dir(dir))
	if err != nil {
		return false
	}
	defer func() { _ = in.Close() }() // it was only read from

	name := filepath.Base(dir)
	return (t.mayBeRecreated(f, existing) || isMount(in.Open, name)) && isEmpty(in, name)
}

// isEmpty reports whether a directory contains no more than a new file system does.
func isEmpty(root *os.Root, rel string) bool {
	dir, err := root.OpenFile(rel, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return false
	}
	defer func() { _ = dir.Close() }() // it was only read from

	return backup.IsEmptyDir(dir)
}

// isMount reports whether a directory is a mount point or a subvolume.
func isMount(open func(dir string) (*os.File, error), rel string) bool {
	in, err := open(path.Dir(rel))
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
