package target

import (
	"bytes"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
)

// aclComparison says whether an existing directory has access control lists, and whether the backup has others.
type aclComparison struct {
	exist, differ bool
	isOpaque      bool   // the lists that differ can't be compared entry by entry
	posix         []byte // of the existing directory
}

// unknownACLs is the result for a directory that can't be read.
var unknownACLs = aclComparison{exist: true, differ: true, isOpaque: true}

// compareACLs compares a directory of the backup with the one at its path in the target.
func (t *Target) compareACLs(f *File) aclComparison {
	dir, err := t.openDir(f.Path)
	if err != nil {
		return unknownACLs
	}
	defer func() { _ = dir.Close() }() // it was only read from

	return t.compareOpenACLs(int(dir.Fd()), f)
}

// compareACLsAt is like compareACLs for the directory at a path, which may be relative to the open directory fd.
func (t *Target) compareACLsAt(fd int, at string, f *File) aclComparison {
	dir, err := unix.Openat(fd, at, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return unknownACLs
	}
	defer func() { _ = unix.Close(dir) }() // it was only read from

	return t.compareOpenACLs(dir, f)
}

func (t *Target) compareOpenACLs(fd int, f *File) (found aclComparison) {
	existing, err := attributes.Xattrs(fd)
	if err != nil {
		return unknownACLs
	}

	for _, name := range append([]string{attributes.AccessACL}, attributes.NFS4ACLs...) {
		differs := !bytes.Equal(existing[name], t.owners.MapXattr(name, f.Attributes.Xattrs[name]))
		found.exist = found.exist || existing[name] != nil
		found.differ = found.differ || differs
		if differs && name != attributes.AccessACL {
			found.isOpaque = true
		}
	}

	found.posix = existing[attributes.AccessACL]

	return found
}
