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

func isPrivate(dir os.FileInfo) bool { return dir.Mode()&listAndPass != listAndPass }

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
	earlier, present := t.admissions(f, existing, acls)
	isClosed := acls.exist || isPrivate(existing)
	admitsMore := acls.isOpaque || !t.sameOwner(f, existing) || earlier.MayExceed(present)

	return isClosed && admitsMore
}

// admitsNewcomers reports whether a directory may admit users whom it kept out before the restore.
func (t *Target) admitsNewcomers(f *File, existing os.FileInfo) bool {
	acls := t.compareACLs(f)
	earlier, present := t.admissions(f, existing, acls)
	wasOpen := plainPermissions(f)&uint32(listAndPass) == uint32(listAndPass)
	admitsMore := acls.isOpaque || !t.sameOwner(f, existing) || present.MayExceed(earlier)

	return !wasOpen && admitsMore
}

func (t *Target) admissions(f *File, existing os.FileInfo, acls aclComparison) (earlier, present attributes.Admission) {
	list := t.owners.MapXattr(attributes.AccessACL, f.Attributes.Xattrs[attributes.AccessACL])

	return attributes.AdmissionOf(uint32(f.Mode.Perm()), list),
		attributes.AdmissionOf(uint32(existing.Mode().Perm()), acls.posix)
}

// lockOut closes a directory whose earlier and present permissions each admit users whom the others keep out. Only an
// owner whom both have keeps it; otherwise the agent's user gets it.
func (t *Target) lockOut(f *File, existing os.FileInfo, rel string) error {
	if t.dryRun {
		return nil
	}

	dir, err := t.openDir(rel)
	if err != nil {
		return targetError(err)
	}

	// The bits of the group are also the mask of an access control list.
	err = dir.Chmod(existing.Mode() & (0o700 | os.ModeSetgid))
	owner, _ := t.owners.IDs(f.User, f.Group)
	if t.canChown && int(statOf(existing).Uid) != owner {
		err = errors.Join(err, dir.Chown(os.Geteuid(), -1))
	}

	return targetError(errors.Join(err, dir.Close()))
}
