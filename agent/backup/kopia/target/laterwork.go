package target

import (
	"errors"
	"io/fs"
	"os"
	"path"

	"bcm/agent/backup/kopia/attributes"
)

// The errors of an undo that finds something new in place of a directory.
var (
	errNewMount = errors.New("another file system was mounted here after the restore; unmount it, and undo again")
	errNewLink  = errors.New("it is a link to another folder now, and an undo follows no links; " +
		"put the folder back, and undo again")
)

func (t *Target) isMountedSinceRestore(rel string) bool {
	return t.isUndo && rel != "." && isMount(t.openDir, rel) && !t.WasMountRead(rel)
}

// wasNeverReplaced reports whether an undo meets the very file that its backup has read. The restore has stopped before
// it, so any difference is somebody's later work.
func (t *Target) wasNeverReplaced(f *File, existing os.FileInfo) bool {
	if !t.isUndo || f.Attributes.Identity == "" {
		return false
	}

	in, err := t.openDir(path.Dir(f.Path))
	if err != nil {
		return false
	}
	defer func() { _ = in.Close() }() // it was only read from

	return attributes.IdentityOf(int(in.Fd()), path.Base(f.Path), statOf(existing).Ino) == f.Attributes.Identity
}

// protectsLaterWork reports whether an undo would open a directory in which somebody has worked since the restore.
func (t *Target) protectsLaterWork(f *File, existing os.FileInfo) bool {
	if !t.isUndo || f.Virtual || isUnfinished(existing) {
		return false
	}

	isClosed := existing.Mode().Perm()&0o055 != 0o055
	admitsMore := f.Mode.Perm()&^existing.Mode().Perm()&0o077 != 0 || !t.sameOwner(f, existing)

	return isClosed && admitsMore && t.hasChangedSinceBackup(f.Path)
}

// hasChangedSinceBackup is also true for a directory that can't be read.
func (t *Target) hasChangedSinceBackup(rel string) bool {
	dir, err := t.root.OpenRoot(rel)
	if err != nil {
		return true
	}
	defer func() { _ = dir.Close() }() // it was only read from

	errChanged := errors.New("changed")
	return fs.WalkDir(dir.FS(), ".", func(_ string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		info, err := e.Info()
		if err == nil && info.ModTime().After(t.BackedUpAt) {
			return errChanged
		}

		return err
	}) != nil
}
