package target

import (
	"bytes"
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

	hasACL, changesACL := t.compareACLs(f)
	isClosed := hasACL || existing.Mode()&listAndPass != listAndPass
	admitsMore := changesACL || !t.sameOwner(f, existing) || f.Mode&^existing.Mode()&listAndPass != 0

	return isClosed && admitsMore
}

// compareACLs reports whether an existing directory has access control lists, and whether the backup has others.
func (t *Target) compareACLs(f *File) (exist, differ bool) {
	dir, err := t.openDir(f.Path)
	if err != nil {
		return true, true
	}
	defer func() { _ = dir.Close() }() // it was only read from

	existing, err := attributes.Xattrs(int(dir.Fd()))
	if err != nil {
		return true, true
	}

	for _, name := range append([]string{attributes.AccessACL}, attributes.NFS4ACLs...) {
		exist = exist || existing[name] != nil
		differ = differ || !bytes.Equal(existing[name], f.Attributes.Xattrs[name])
	}

	return exist, differ
}
