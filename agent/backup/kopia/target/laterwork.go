package target

import (
	"errors"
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

// listAndPass are the permissions with which the group and others read what is in a directory.
const listAndPass os.FileMode = 0o055

func (t *Target) isMountedSinceRestore(rel string) bool {
	if !t.isUndo || rel == "." {
		return false
	}

	return isMount(t.openDir, rel) && !t.WasMountRead(rel)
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

// wouldOpen reports whether an undo might let users into a directory that keeps them out now. It may protect files that
// the restore has added, or later work, and no time stamp proves that it doesn't.
func (t *Target) wouldOpen(f *File, existing os.FileInfo) bool {
	if !t.isUndo || f.Virtual || isUnfinished(existing) {
		return false
	}

	acls := t.compareACLs(f)
	isClosed := acls.exist || existing.Mode()&listAndPass != listAndPass
	storedList := t.owners.MapXattr(attributes.AccessACL, f.Attributes.Xattrs[attributes.AccessACL])
	stored := attributes.AdmissionOf(uint32(f.Mode.Perm()), storedList)
	present := attributes.AdmissionOf(uint32(existing.Mode().Perm()), acls.posix)
	admitsMore := acls.isOpaque || !t.sameOwner(f, existing) || stored.MayExceed(present)

	return isClosed && admitsMore
}
