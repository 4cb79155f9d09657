package target

import (
	"errors"
	"maps"
	"os"
	"path"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
)

// errExposed makes a reader leave a directory to the coordinator, which alone records exposures.
var errExposed = errors.New("the folder admits more users than in the backup")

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

// narrowed returns f without the permissions of the users whom the directories kept out.
func (a Above) narrowed(f *File) *File {
	if len(a) == 0 || f.Mode&os.ModeSymlink != 0 {
		return f
	}

	plain := *f.Attributes
	plain.Xattrs = maps.Clone(plain.Xattrs)
	delete(plain.Xattrs, attributes.AccessACL)
	for _, name := range attributes.NFS4ACLs {
		delete(plain.Xattrs, name)
	}

	narrow := *f
	narrow.Attributes = &plain
	narrow.Mode &^= os.ModePerm | os.ModeSticky // a private directory with the sticky bit counts as unfinished
	narrow.Mode |= os.FileMode(plainPermissions(f) & a.permitted(f.Group))

	return &narrow
}

// ExposureOf returns the directories that protected the entries of a directory in the backup, and that nothing in
// the target stands in for. The restore narrows the permissions of those entries instead.
func (t *Target) ExposureOf(dir string) Above {
	found, _ := t.exposures.Load(dir)
	above, _ := found.(Above)

	return above
}

// aboveOf returns the directories whose protection the entry at a path has to provide itself.
func (t *Target) aboveOf(rel string) Above {
	if rel == "." {
		return t.Above
	}

	return t.ExposureOf(path.Dir(rel))
}

// KeepDir records the exposure of a directory that keeps its permissions. f is that directory in the backup.
func (t *Target) KeepDir(rel string, f *File) error {
	above := slices.Clone(t.aboveOf(rel))
	if f.Mode.IsDir() && !f.Virtual {
		above.Add(f)
	}
	if len(above) == 0 || t.dirMissing {
		return nil
	}

	dir, err := t.openDir(rel)
	if err != nil && f.Empty {
		return nil // nothing is restored into it
	}
	if err != nil {
		return targetError(err)
	}
	defer func() { _ = dir.Close() }() // it was only read from

	existing, err := dir.Stat()
	if err != nil {
		return targetError(err)
	}
	if isUnfinished(existing) && !t.origin {
		t.takeUnfinished(rel, existing)
		return nil // a new target, which Close narrows
	}
	if t.isUnchangedOrigin(f, existing) && !t.compareOpenACLs(int(dir.Fd()), f).differ {
		above = slices.DeleteFunc(above, func(d *File) bool { return d == f })
	}

	above = t.unenforced(above, int(dir.Fd()), ".", f)
	switch {
	case len(above) == 0:
	case t.claim != nil:
		return errExposed
	default:
		t.exposures.Store(rel, above)
	}

	return nil
}

// addOpenedParents adds the directories above an origin to t.Above that exist with other rights than in the backup.
func (t *Target) addOpenedParents(folders Folders) {
	for dir := t.dir; dir != "/"; dir = path.Dir(dir) {
		f := folders[dir]
		if f == nil || f.Path == "." {
			continue
		}

		existing, err := os.Stat(dir)
		if err != nil || isUnfinished(existing) {
			continue
		}
		if !t.isUnchangedOrigin(f, existing) || t.compareACLsAt(unix.AT_FDCWD, dir, f).differ {
			t.Above.Add(f)
		}
	}
}

// isUnchangedOrigin reports whether a directory at the origin still has the owner, group and mode of the backup.
func (t *Target) isUnchangedOrigin(f *File, existing os.FileInfo) bool {
	st, ok := existing.Sys().(*syscall.Stat_t)
	uid, gid := t.owners.IDs(f.User, f.Group)
	sameOwner := ok && int(st.Uid) == uid && int(st.Gid) == gid

	return t.origin && sameOwner && existing.Mode().Perm() == f.Mode.Perm()
}

// unenforced returns the directories whose excluded users can pass the directory at start and all above it. start
// is relative to fd, the open directory that f is restored to.
func (t *Target) unenforced(above Above, fd int, start string, f *File) Above {
	above = slices.Clone(above)

	var below unix.Stat_t
	for up := start; len(above) > 0; up += "/.." {
		var st unix.Stat_t
		if unix.Fstatat(fd, up, &st, 0) != nil {
			break
		}
		if st.Dev == below.Dev && st.Ino == below.Ino { // the root directory is its own parent
			break
		}

		above = slices.DeleteFunc(above, func(dir *File) bool { return t.enforces(fd, up, &st, dir, f) })
		below = st
	}

	return above
}

// enforces reports whether the directory at a path relative to fd keeps out the users whom a directory of the backup
// kept out. It may admit root, the agent's user and the owner of f.
func (t *Target) enforces(fd int, at string, existing *unix.Stat_t, dir, f *File) bool {
	owner, group := t.owners.IDs(dir.User, dir.Group)
	ownerOfFile, _ := t.owners.IDs(f.User, f.Group)
	isTrusted := slices.Contains([]int{0, os.Geteuid(), owner, ownerOfFile}, int(existing.Uid))
	isFinished := existing.Mode&0o7777&^unix.S_ISGID != attributes.SystemMode(unfinishedMode)

	admitted := existing.Mode & 0o011
	admitsNoMore := int(existing.Gid) == group && admitted&^plainPermissions(dir) == 0

	switch {
	case !isTrusted || !isFinished:
		return false
	case admitted == 0 || !admitsNoMore:
		return admitted == 0
	}

	acls := t.compareACLsAt(fd, at, dir) // with a list, the group's permissions may be those of any user

	return !acls.exist || !acls.differ
}
