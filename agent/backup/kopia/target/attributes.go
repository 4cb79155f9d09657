package target

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
)

// attributeCalls provides the system calls for setting attributes of a restored file.
type attributeCalls struct {
	chown       func(uid, gid int) error
	chmod       func(mode uint32) error
	setXattr    func(name string, value []byte) error
	removeXattr func(name string) error
}

// callsByFD returns the calls for an open file or directory.
func callsByFD(fd int) attributeCalls {
	return attributeCalls{
		chown:       func(uid, gid int) error { return chown(fd, "", uid, gid) },
		chmod:       func(mode uint32) error { return chmod(fd, mode) },
		setXattr:    func(name string, value []byte) error { return unix.Fsetxattr(fd, name, value, 0) },
		removeXattr: func(name string) error { return unix.Fremovexattr(fd, name) },
	}
}

// chown sets the owner and checks it, because a server that maps root to another user may still report
// success. It changes a name in the open directory, or the open file itself for "". A user of -1 stays as it is.
func chown(fd int, name string, uid, gid int) error {
	const flags = unix.AT_EMPTY_PATH | unix.AT_SYMLINK_NOFOLLOW
	if err := unix.Fchownat(fd, name, uid, gid, flags); err != nil {
		return err
	}

	var st unix.Stat_t
	if err := unix.Fstatat(fd, name, &st, flags); err != nil {
		return err
	}
	if (uid >= 0 && int(st.Uid) != uid) || int(st.Gid) != gid {
		return unix.ENOTSUP
	}

	return nil
}

// chmod sets the permissions and checks them, because some file systems without permissions
// still report success.
func chmod(fd int, mode uint32) error {
	if err := unix.Fchmod(fd, mode); err != nil {
		return err
	}

	var st unix.Stat_t
	if err := unix.Fstat(fd, &st); err != nil {
		return err
	}
	if st.Mode&0o7777 != mode {
		return unix.ENOTSUP
	}

	return nil
}

// callsByName returns the calls for a link or special file, which can't be opened.
func callsByName(dir int, name string) attributeCalls {
	path := fmt.Sprintf("/proc/self/fd/%d/%s", dir, name)
	return attributeCalls{
		chown:       func(uid, gid int) error { return chown(dir, name, uid, gid) },
		chmod:       func(mode uint32) error { return unix.Fchmodat(dir, name, mode, 0) },
		setXattr:    func(name string, value []byte) error { return unix.Lsetxattr(path, name, value, 0) },
		removeXattr: func(name string) error { return unix.Lremovexattr(path, name) },
	}
}

// clearXattr removes an extended attribute if it exists.
func (c attributeCalls) clearXattr(name string) error {
	err := c.removeXattr(name)
	if errors.Is(err, unix.ENODATA) || attributes.IsUnsupported(err) {
		return nil
	}
	return err
}

// setAttributes sets the owner, permissions, access control lists and extended attributes of a
// restored file. It records those that the target doesn't support. In that case other users get
// fewer rights to the file than before, never more.
func (t *Target) setAttributes(f *File, calls attributeCalls, inherits bool) error {
	sameUser, sameGroup, err := t.setOwner(f, calls.chown)
	if err != nil {
		return err
	}

	list, hasList := f.Attributes.Xattrs[attributes.AccessACL]
	if inherits && !hasList {
		if err := calls.clearXattr(attributes.AccessACL); err != nil {
			return err
		}
	}

	for _, name := range slices.Sorted(maps.Keys(f.Attributes.Xattrs)) {
		if name == attributes.AccessACL || name == attributes.SMBACL || slices.Contains(attributes.NFS4ACLs, name) {
			continue
		}

		if err := calls.setXattr(name, t.owners.MapXattr(name,
			f.Attributes.Xattrs[name])); attributes.IsUnsupported(err) {
			t.omissions.Add("extended attributes", t.FinalPath(f.Path))
		} else if err != nil {
			return fmt.Errorf("extended attribute %s: %w", name, err)
		}
	}

	if f.Mode&os.ModeSymlink != 0 {
		return nil
	}

	mode := safeMode(f, sameUser, sameGroup)
	if descriptor, ok := f.Attributes.Xattrs[attributes.SMBACL]; ok {
		return t.setModeAndSMB(f, calls, mode, descriptor)
	}
	if !hasList {
		return t.setModeAndNFS4(f, calls, mode, sameGroup)
	}

	err = t.chmod(f, calls, attributes.ModeWithoutPOSIXACL(mode, list)&mode)
	if err != nil || !sameGroup {
		t.omissions.Add("access lists", t.FinalPath(f.Path))
		return err
	}

	err = calls.setXattr(attributes.AccessACL, t.owners.MapXattr(attributes.AccessACL, list))
	if attributes.IsUnsupported(err) {
		t.omissions.Add("access lists", t.FinalPath(f.Path))
	} else if err != nil {
		return fmt.Errorf("access list: %w", err)
	}

	return nil
}

// setModeAndNFS4 sets the permissions of a file and then its access control lists of NFS version
// 4, if it has any. sameGroup says whether the file belongs to the same group as before.
func (t *Target) setModeAndNFS4(f *File, calls attributeCalls, mode uint32, sameGroup bool) error {
	var lists []string
	for _, name := range attributes.NFS4ACLs {
		if _, ok := f.Attributes.Xattrs[name]; ok {
			lists = append(lists, name)
		}
	}

	if len(lists) == 0 {
		return t.chmod(f, calls, mode)
	}

	// The server derives the permissions from the list, and may refuse to set them directly.
	mode = f.Attributes.ModeWithoutACLs(mode)
	err := calls.chmod(mode)
	if err != nil && !attributes.IsUnsupported(err) {
		return err
	}

	anySet := false
	for _, name := range lists {
		if !sameGroup {
			break // the rights of the file's group would apply to a different one
		}

		err := calls.setXattr(name, f.Attributes.Xattrs[name])
		if err != nil && !attributes.IsUnsupported(err) {
			return fmt.Errorf("access list: %w", err)
		}

		anySet = anySet || err == nil
	}

	if anySet {
		return nil
	}

	saysMore := func(name string) bool { return !attributes.OnlyRepeatsMode(name, f.Attributes.Xattrs[name]) }
	if slices.ContainsFunc(lists, saysMore) {
		t.omissions.Add("access lists", t.FinalPath(f.Path))
	}

	return t.chmod(f, calls, mode)
}

// setModeAndSMB sets the permissions of a file from an SMB share, and then its security descriptor. On a
// share, the mode only says whether the file is read-only.
func (t *Target) setModeAndSMB(f *File, calls attributeCalls, mode uint32, descriptor []byte) error {
	mode = f.Attributes.ModeWithoutACLs(mode)
	err := calls.chmod(mode)
	if err != nil && !attributes.IsUnsupported(err) {
		return err
	}

	if calls.setXattr(attributes.SMBOwnerAndACL, descriptor) == nil {
		return nil
	}

	switch err := calls.setXattr(attributes.SMBACL, descriptor); {
	case err == nil: // the account may not give files away
		t.omissions.Add("owners", t.FinalPath(f.Path))
		return nil
	case !attributes.IsUnsupported(err):
		return fmt.Errorf("access list: %w", err)
	}

	t.omissions.Add("owners and access lists of SMB", t.FinalPath(f.Path))
	return t.chmod(f, calls, mode)
}

// chmod sets the permissions if the file system has any.
func (t *Target) chmod(f *File, calls attributeCalls, mode uint32) error {
	err := calls.chmod(mode)
	if attributes.IsUnsupported(err) {
		t.omissions.Add("permissions", t.FinalPath(f.Path))
		return nil
	}

	return err
}

// setOwner sets the owner of a file and reports whether its user and group are now correct.
func (t *Target) setOwner(f *File, setIDs func(uid, gid int) error) (sameUser, sameGroup bool, err error) {
	if !t.canChown {
		sameUser, sameGroup = t.ownedByProcess(f)
		if sameGroup { // in a directory with the setgid bit, the new file has another group
			sameGroup = setIDs(-1, os.Getegid()) == nil
		}
		if !sameUser || !sameGroup {
			t.omissions.Add("owners", t.FinalPath(f.Path))
		}

		return sameUser, sameGroup, nil
	}

	err = setIDs(t.owners.IDs(f.User, f.Group))
	if attributes.IsUnsupported(err) {
		t.omissions.Add("owners", t.FinalPath(f.Path))
		return false, false, nil
	}

	return true, true, err
}

// ownedByProcess reports whether the user and the group of a file are those of this process.
func (t *Target) ownedByProcess(f *File) (sameUser, sameGroup bool) {
	uid, gid := t.owners.IDs(f.User, f.Group)
	return uid == os.Geteuid(), gid == os.Getegid()
}

// safeMode returns the permissions for a restored file. sameUser and sameGroup say whether it
// belongs to the same user and group as before.
func safeMode(f *File, sameUser, sameGroup bool) uint32 {
	mode := attributes.SystemMode(f.Mode)
	if !sameUser {
		mode &^= unix.S_ISUID
	}

	if !sameGroup { // its permissions would apply to a different group
		mode = mode&^(unix.S_ISGID|0o070) | mode&(mode&0o007<<3)
		mode = f.Attributes.ModeWithoutACLs(mode)
	}

	return mode
}
