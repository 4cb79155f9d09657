package target

import (
	"cmp"
	"errors"
	"os"
	"path"
	"syscall"

	"golang.org/x/sys/unix"

	"bcm/fsm"
)

// PathInTarget is a path relative to a restore's target directory: one name of a file with hard
// links.
type PathInTarget struct {
	Target *Target
	Path   string
}

// SameFile reports whether two names belong to the same file.
func (n PathInTarget) SameFile(other PathInTarget) bool {
	if n.Target.dirMissing || other.Target.dirMissing {
		return false
	}

	a, errA := n.Target.lstat(n.Path)
	b, errB := other.Target.lstat(other.Path)
	return errA == nil && errB == nil && os.SameFile(a, b)
}

// Link gives a file another name. With mustBeNew, it doesn't replace a file that has this name.
func (n PathInTarget) Link(w *Worker, to PathInTarget, mustBeNew bool) error {
	if n.Target.dryRun {
		return nil
	}

	from, err := n.Target.openDir(path.Dir(n.Path))
	if err != nil {
		return err
	}
	defer func() { _ = from.Close() }() // it was only read from

	dir, err := w.open(to.Target, path.Dir(to.Path))
	if err != nil {
		return err
	}

	if !mustBeNew { // the file may not come from a restore, so its data may be only in memory
		if to.Target.linksFlushed.Do(func() { err = to.Target.Flush() }); err != nil {
			return err
		}
	}

	tmp := to.Target.temporaryName()
	if err := unix.Linkat(int(from.Fd()), path.Base(n.Path), dir, tmp, 0); err != nil {
		return err
	}
	if err := rename(dir, tmp, path.Base(to.Path), mustBeNew); err != nil {
		return errors.Join(err, unix.Unlinkat(dir, tmp, 0))
	}

	return nil
}

// claimInode reports whether an existing, equal file counts as the restored copy of f. With
// overwrite "always", each inode counts for only one file of the backup, so that files that were
// hard-linked after the backup become separate again.
func (t *Target) claimInode(f *File, existing os.FileInfo) bool {
	st, ok := existing.Sys().(*syscall.Stat_t)
	if !ok || st.Nlink < 2 || t.overwrite != fsm.Always {
		return true
	}

	file := cmp.Or(f.FirstLink, t.DisplayPath(f.Path))
	holder, _ := t.claimedInodes.LoadOrStore([2]uint64{st.Dev, st.Ino}, file)
	return holder == file
}
