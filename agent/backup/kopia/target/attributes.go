package target

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"bcm/agent/backup/kopia/attributes"

	"golang.org/x/sys/unix"
)

// restored provides the system calls for setting attributes of a restored file.
type restored struct {
	chown  func(uid, gid int) error
	chmod  func(mode uint32) error
	set    func(name string, value []byte) error
	remove func(name string) error
}

// openRestored returns the calls for an open file or directory.
func openRestored(fd int) restored {
	return restored{
		chown:  func(uid, gid int) error { return unix.Fchown(fd, uid, gid) },
		chmod:  func(mode uint32) error { return chmod(fd, mode) },
		set:    func(name string, value []byte) error { return unix.Fsetxattr(fd, name, value, 0) },
		remove: func(name string) error { return unix.Fremovexattr(fd, name) },
	}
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

// namedRestored returns the calls for a link or special file, which can't be opened.
func namedRestored(dir int, name string) restored {
	path := fmt.Sprintf("/proc/self/fd/%d/%s", dir, name)
	return restored{
		chown:  func(uid, gid int) error { return unix.Fchownat(dir, name, uid, gid, unix.AT_SYMLINK_NOFOLLOW) },
		chmod:  func(mode uint32) error { return unix.Fchmodat(dir, name, mode, 0) },
		set:    func(name string, value []byte) error { return unix.Lsetxattr(path, name, value, 0) },
		remove: func(name string) error { return unix.Lremovexattr(path, name) },
	}
}

// clear removes an extended attribute if it exists.
func (c restored) clear(name string) error {
	err := c.remove(name)
	if errors.Is(err, unix.ENODATA) || attributes.Unsupported(err) {
		return nil
	}
	return err
}

// setAttributes sets the owner, permissions, access control lists and extended attributes of a
// restored file. It records those that the target doesn't support. In that case other users get
// fewer rights to the file than before, never more.
func (t *Target) setAttributes(f *File, calls restored, inherits bool) error {
	user, group, err := t.own(f, calls.chown)
	if err != nil {
		return err
	}

	list, hasList := f.Attributes.Xattrs[attributes.AccessACL]
	if inherits && !hasList {
		if err := calls.clear(attributes.AccessACL); err != nil {
			return err
		}
	}

	for _, name := range slices.Sorted(maps.Keys(f.Attributes.Xattrs)) {
		if name == attributes.AccessACL || slices.Contains(attributes.NFS4ACLs, name) {
			continue
		}

		if err := calls.set(name, t.owners.Mapped(name, f.Attributes.Xattrs[name])); attributes.Unsupported(err) {
			t.omissions.Add("extended attributes", f.Path)
		} else if err != nil {
			return fmt.Errorf("extended attribute %s: %w", name, err)
		}
	}

	if f.Mode&os.ModeSymlink != 0 {
		return nil
	}

	mode := safeMode(f, user, group)
	if !hasList {
		return t.setModeAndNFS4(f, calls, mode, group)
	}

	err = t.chmod(f, calls, attributes.WithoutACL(mode, list)&mode)
	if err != nil || !group {
		t.omissions.Add("access lists", f.Path)
		return err
	}

	err = calls.set(attributes.AccessACL, t.owners.Mapped(attributes.AccessACL, list))
	if attributes.Unsupported(err) {
		t.omissions.Add("access lists", f.Path)
	} else if err != nil {
		return fmt.Errorf("access list: %w", err)
	}

	return nil
}

// setModeAndNFS4 sets the permissions of a file and then its access control lists of NFS version
// 4, if it has any. group says whether the file belongs to the same group as before.
func (t *Target) setModeAndNFS4(f *File, calls restored, mode uint32, group bool) error {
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
	mode = f.Attributes.PlainMode(mode)
	err := calls.chmod(mode)
	if err != nil && !attributes.Unsupported(err) {
		return err
	}

	set := false
	for _, name := range lists {
		if !group {
			break // the rights of the file's group would apply to a different one
		}

		err := calls.set(name, f.Attributes.Xattrs[name])
		if err != nil && !attributes.Unsupported(err) {
			return fmt.Errorf("access list: %w", err)
		}

		set = set || err == nil
	}

	if set {
		return nil
	}

	t.omissions.Add("access lists", f.Path)
	return t.chmod(f, calls, mode)
}

// chmod sets the permissions if the file system has any.
func (t *Target) chmod(f *File, calls restored, mode uint32) error {
	err := calls.chmod(mode)
	if attributes.Unsupported(err) {
		t.omissions.Add("permissions", f.Path)
		return nil
	}

	return err
}

// own sets the owner of a file and reports whether its user and group are now correct.
func (t *Target) own(f *File, chown func(uid, gid int) error) (user, group bool, err error) {
	if !t.chown {
		user, group = t.mine(f)
		if group { // in a directory with the setgid bit, the new file has another group
			group = chown(-1, os.Getegid()) == nil
		}
		if !user || !group {
			t.omissions.Add("owners", f.Path)
		}

		return user, group, nil
	}

	err = chown(t.owners.IDs(f.User, f.Group))
	if attributes.Unsupported(err) {
		t.omissions.Add("owners", f.Path)
		return false, false, nil
	}

	return true, true, err
}

// mine reports whether the user and the group of a file are those of this process.
func (t *Target) mine(f *File) (user, group bool) {
	uid, gid := t.owners.IDs(f.User, f.Group)
	return uid == os.Geteuid(), gid == os.Getegid()
}

// safeMode returns the permissions for a restored file. user and group say whether it belongs to
// the same user and group as before.
func safeMode(f *File, user, group bool) uint32 {
	mode := attributes.SystemMode(f.Mode)
	if !user {
		mode &^= unix.S_ISUID
	}

	if !group { // its permissions would apply to a different group
		mode = mode&^(unix.S_ISGID|0o070) | mode&(mode&0o007<<3)
		mode = f.Attributes.PlainMode(mode)
	}

	return mode
}
