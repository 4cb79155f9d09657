package target

import (
	"bytes"
	"errors"
	"os"
	"path"
	"syscall"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
)

// errNotStored keeps an entry that no undo could bring back.
var errNotStored = errors.New("it stays, because it has appeared or changed since the undo backup; " +
	"stop the program that writes to it and restore again, or add --no-undo")

// beforeLoss must succeed before an entry in the state st is replaced or removed.
func (t *Target) beforeLoss(rel string, st *unix.Stat_t) error {
	if t.Replaced == nil {
		return nil
	}

	folder, err := t.resolved()
	switch {
	case err != nil:
		return targetError(err)
	case t.dryRun:
		t.Replaced.Add(folder, rel)
	case !t.Replaced.IsStored(path.Join(folder, rel), st):
		return targetError(errNotStored)
	}

	return nil
}

// beforeLossAt is like beforeLoss for the entry that is at a path now, if there is one.
func (t *Target) beforeLossAt(rel string) error {
	if t.Replaced == nil {
		return nil
	}

	existing, err := t.lstat(rel)
	if err != nil {
		return targetError(ignoreMissing(err))
	}

	return t.beforeLoss(rel, statOf(existing))
}

// checkStillStored repeats the check of beforeLoss just before a written file takes the place of another.
func (t *Target) checkStillStored(f *File) error {
	if t.Replaced == nil || f.replaced == nil {
		return nil
	}

	existing, err := t.lstat(f.Path)
	if err != nil {
		return targetError(ignoreMissing(err))
	}

	now := statOf(existing)
	if now.Size != f.replaced.Size || now.Mtim != f.replaced.Mtim {
		return targetError(errNotStored)
	}

	return nil
}

func (t *Target) isRehearsal() bool { return t.dryRun && t.Replaced != nil }

// noteIdentical spares the real restore a second reading of a file. One with several names may still be linked anew.
func (t *Target) noteIdentical(f *File, existing os.FileInfo) {
	st := statOf(existing)
	if !t.isRehearsal() || st.Nlink > 1 || f.Attributes.LinkKey != "" {
		return
	}

	if folder, err := t.resolved(); err == nil {
		t.Replaced.MarkIdentical(path.Join(folder, f.Path), st)
	}
}

// IsStillIdentical reports whether the rehearsal of this restore has compared a file, and it has not changed since.
func (t *Target) IsStillIdentical(rel string) bool {
	if t.Replaced == nil || t.dryRun {
		return false
	}

	folder, err := t.resolved()
	return err == nil && t.Replaced.IsStillIdentical(path.Join(folder, rel), func() (*unix.Stat_t, error) {
		existing, err := t.lstat(rel)
		if err != nil {
			return nil, err
		}
		return statOf(existing), nil
	})
}

// noteDirAttributes lets the undo backup store an existing directory whose owner, mode or attributes will change.
func (t *Target) noteDirAttributes(d Dir, f *File) error {
	if !t.isRehearsal() || !d.Reclaimed {
		return nil
	}

	dir, err := t.openDir(d.Path)
	if err != nil {
		return targetError(err)
	}
	defer func() { _ = dir.Close() }() // it was only read from

	existing, err := dir.Stat()
	if err != nil {
		return targetError(err)
	}

	if t.sameRights(f, existing) && !t.changesXattrs(int(dir.Fd()), f) {
		return nil
	}

	return t.beforeLoss(d.Path, statOf(existing))
}

// changesXattrs reports whether setDirAttributes would change an extended attribute of an open directory.
func (t *Target) changesXattrs(fd int, f *File) bool {
	existing, _ := attributes.Xattrs(fd) // then all that the backup has count as changes
	for name, value := range f.Attributes.Xattrs {
		if !bytes.Equal(existing[name], t.owners.MapXattr(name, value)) {
			return true
		}
	}

	for name := range existing {
		_, isWanted := f.Attributes.Xattrs[name]
		if !isWanted && (name == attributes.AccessACL || t.isStaleXattr(name)) {
			return true
		}
	}

	return false
}

// statOf returns the parts of a state that [backup.Replaced] compares.
func statOf(info os.FileInfo) *unix.Stat_t {
	st := info.Sys().(*syscall.Stat_t)
	return &unix.Stat_t{
		Ino:   st.Ino,
		Nlink: st.Nlink,
		Mode:  st.Mode,
		Uid:   st.Uid,
		Gid:   st.Gid,
		Size:  st.Size,
		Mtim:  unix.Timespec(st.Mtim),
		Ctim:  unix.Timespec(st.Ctim),
	}
}
