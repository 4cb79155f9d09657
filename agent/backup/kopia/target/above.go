package target

import (
	"maps"
	"os"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
)

// Above has the directories that were above the restored files and kept some users out. They are not restored, so
// the target has to keep those users out. For example, /home/alice/docs of mode 755 is restored with mode 700 if
// /home/alice had mode 700.
type Above []*File

// Add adds a directory, unless everybody could pass it. Nil is a directory that the backup doesn't have.
func (a *Above) Add(dir *File) {
	switch {
	case dir == nil:
		*a = append(*a, &File{Mode: 0o700, Attributes: &attributes.Attributes{}})
	case plainPermissions(dir)&0o011 != 0o011:
		*a = append(*a, dir)
	}
}

// permitted returns the permissions that a directory of a group may have.
func (a Above) permitted(group uint32) uint32 {
	for _, dir := range a {
		if dir.Group != group || plainPermissions(dir)&0o010 == 0 {
			return 0o700
		}
	}

	return 0o770
}

// plainPermissions returns the permissions of a file that allow no more than its access control lists do.
func plainPermissions(f *File) uint32 { return f.Attributes.ModeWithoutACLs(uint32(f.Mode.Perm())) }

// narrowed returns the attributes for the open target directory, which has those of f in the backup.
func (t *Target) narrowed(fd int, f *File) *File {
	if len(t.Above) == 0 {
		return f
	}

	var st unix.Stat_t
	permitted := t.Above.permitted(f.Group)
	wasOpen := unix.Fstat(fd, &st) == nil && st.Mode&0o777&^permitted != 0 // so this restore has not created it
	owner, _ := t.owners.IDs(f.User, f.Group)
	if wasOpen || isInPrivateDir(fd, owner) {
		return f
	}

	a := *f.Attributes
	a.Xattrs = maps.Clone(a.Xattrs)
	delete(a.Xattrs, attributes.AccessACL)
	for _, name := range attributes.NFS4ACLs {
		delete(a.Xattrs, name)
	}

	narrow := *f
	narrow.Attributes = &a
	narrow.Mode &^= os.ModePerm | os.ModeSticky // a private directory with the sticky bit counts as unfinished
	narrow.Mode |= os.FileMode(plainPermissions(f) & permitted)

	return &narrow
}

// isInPrivateDir reports whether a directory above an open one keeps out everybody but its owner, who is root, the
// agent's user or the given one.
func isInPrivateDir(fd, owner int) bool {
	var below unix.Stat_t
	for up := ".."; ; up += "/.." {
		var st unix.Stat_t
		if unix.Fstatat(fd, up, &st, 0) != nil {
			return false
		}

		isTrusted := st.Uid == 0 || int(st.Uid) == os.Geteuid() || int(st.Uid) == owner
		if isTrusted && st.Mode&0o011 == 0 {
			return true
		}
		if st.Dev == below.Dev && st.Ino == below.Ino { // the root directory is its own parent
			return false
		}

		below = st
	}
}
