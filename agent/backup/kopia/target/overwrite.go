package target

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
)

// maxName is the maximum length of a file name in bytes.
const maxName = 255

var errDevice = errors.New("it is a device; to write an image to it, " +
	"use bcm backup files ID PATH --get - | dd of=DEVICE bs=1M")

// besideName returns the name for a file that is restored next to an existing one. If the name is
// too long, its end is replaced by a checksum.
func (t *Target) besideName(rel string) string {
	suffix := ".restored-" + t.besideStamp
	dir, name := path.Split(rel)
	if len(name)+len(suffix) > maxName {
		sum := fmt.Sprintf("~%08x", crc32.ChecksumIEEE([]byte(name)))
		name = strings.ToValidUTF8(name[:maxName-len(suffix)-len(sum)], "") + sum
	}

	return dir + name + suffix
}

// Decide returns what to do with a file or link, and the path to restore it to. It sets f.Replaces, and
// removes the privileges and permissions from f that the restore may not give.
func (t *Target) Decide(ctx context.Context, f *File) (kind fsm.ChangeKind, rel string, err error) {
	t.dropPrivileges(f)
	stored := *f
	*f = *slices.Concat(t.aboveOf(f.Path), f.Exposure).narrowed(f)

	if t.dirMissing || f.InNewDir {
		return fsm.NewFile, f.Path, nil
	}

	existing, err := t.lookUp(f.Path)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return fsm.NewFile, f.Path, nil
	case t.mayBeExtra(f, err), err == nil && existing.IsDir() && t.ExtraFiles.mayRemove(ctx, f.Path):
		rel, err = t.addStandIn(f, err == nil)
		return fsm.NewFile, rel, err
	case err != nil:
		return "", "", err
	case t.isLeftover(f, existing):
		return fsm.NewFile, f.Path, nil
	case t.claim != nil && t.mayShareInode(f, existing):
		return "", "", errSharedInode
	}

	isEqual := t.equal(t.expected(f, &stored, existing), existing, f.Path)
	switch {
	case isEqual && t.claimInode(f, existing):
		t.noteIdentical(f, existing)
		return fsm.SameFile, f.Path, nil
	case t.overwrite == fsm.Beside:
		return t.decideBeside(f)
	case !t.mayReplace(f, existing), t.wasNeverReplaced(f, existing):
		return fsm.SkippedFile, f.Path, nil
	case existing.IsDir(): // its content must not be deleted
		return "", "", fmt.Errorf("%w: %w: it is a directory; %s", backup.ErrTarget, errInTheWay, inTheWayAdvice)
	case existing.Mode()&os.ModeDevice != 0 && f.Attributes.SpecialType == 0:
		return "", "", fmt.Errorf("%w: %w", backup.ErrTarget, errDevice)
	}

	f.Replaces, f.replaced = true, statOf(existing)
	if !isEqual { // an equal file only stops being a hard link, which loses nothing
		if err := t.beforeLoss(f.Path, f.replaced); err != nil {
			return "", "", err
		}
	}

	return fsm.ReplacedFile, f.Path, nil
}

// expected returns what an existing file is compared with: the stored file if it has that mode, and otherwise the
// narrowed one. A file with hard links must be narrow, because the restore may give it a name in an open directory.
func (t *Target) expected(narrowed, stored *File, existing os.FileInfo) *File {
	if len(stored.Exposure) == 0 && t.sameMode(stored, existing) {
		return stored
	}

	return narrowed
}

func (t *Target) decideBeside(f *File) (kind fsm.ChangeKind, rel string, err error) {
	rel = t.besideName(f.Path)
	existing, err := t.lookUp(rel)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return fsm.BesideFile, rel, nil
	case err != nil:
		return "", "", err
	case t.isLeftover(f, existing):
		return fsm.BesideFile, rel, nil
	case t.equal(f, existing, rel): // left by an earlier attempt
		return fsm.SameFile, rel, nil
	}

	return "", "", fmt.Errorf("%w: %w: %s", backup.ErrTarget, errInTheWay, rel)
}

// equal reports whether the existing file is the same as that of the backup: by type, size, time,
// mode, content and, if owners are restored, by owner. No metadata proves the content: a bad disk
// changes neither the inode nor any time.
func (t *Target) equal(f *File, existing os.FileInfo, rel string) bool {
	sameType := existing.Mode().Type() == f.Mode.Type()
	sameSize := !existing.Mode().IsRegular() || existing.Size() == f.Size
	if !sameType || !sameSize || !t.sameAttributes(f, existing) {
		return false
	}

	if f.Mode&os.ModeSymlink != 0 {
		to, err := t.root.Readlink(rel)
		return err == nil && to == f.Link
	}

	st, ok := existing.Sys().(*syscall.Stat_t)
	a := f.Attributes
	if a.SpecialType != 0 {
		return ok && st.Rdev == a.Device
	}

	return t.sameContent(f, rel)
}

// sameAttributes reports whether a file has the time, owner and mode that it gets from a restore
// to this target.
func (t *Target) sameAttributes(f *File, existing os.FileInfo) bool {
	timeDiff := existing.ModTime().Sub(f.Modified).Abs()
	if timeDiff == 0 && t.sameOwner(f, existing) && t.sameMode(f, existing) {
		return true
	}

	return timeDiff < coarsestTimeResolution && t.lacksPermissions()
}

// permissions are the bits of a mode that a backup contains besides the type.
const permissions = os.ModePerm | os.ModeSetuid | os.ModeSetgid | os.ModeSticky

// sameMode reports whether a file has the permissions of the backup, or those that it gets from a
// restore without root.
func (t *Target) sameMode(f *File, existing os.FileInfo) bool {
	if f.Mode&os.ModeSymlink != 0 || existing.Mode()&permissions == f.Mode&permissions {
		return true
	}

	st, ok := existing.Sys().(*syscall.Stat_t)
	user, group := t.ownedByProcess(f)
	return ok && !t.canChown && st.Mode&0o7777 == safeMode(f, user, group)
}

// sameContent compares the content of a file on disk with the backup. With overwrite "always" it
// compares the extended attributes, too. Other rules would report each file that an earlier restore
// has written to a target that drops or adds some, as SELinux does.
func (t *Target) sameContent(f *File, rel string) bool {
	existing, err := t.openExisting(rel, os.O_RDONLY|syscall.O_NONBLOCK) // it may be a named pipe by now
	if err != nil {
		return false
	}
	defer func() { _ = existing.Close() }() // it was only read from

	if !f.HasContent(existing) {
		return false
	}
	if t.overwrite != fsm.Always {
		return true
	}

	want := maps.Clone(f.Attributes.Xattrs)
	for name, value := range want {
		want[name] = t.owners.MapXattr(name, value)
	}

	var found attributes.Attributes
	found.Xattrs, err = attributes.Xattrs(int(existing.Fd()))
	_, fromSMB := want[attributes.SMBACL]
	if fromSMB && err == nil {
		err = found.AddSMBACL(int(existing.Fd()))
	}

	return err == nil && maps.EqualFunc(found.Xattrs, want, bytes.Equal)
}

// sameOwner reports whether a file has the owner of the backup. It is always true if owners aren't
// restored.
func (t *Target) sameOwner(f *File, existing os.FileInfo) bool {
	st, ok := existing.Sys().(*syscall.Stat_t)
	uid, gid := t.owners.IDs(f.User, f.Group)
	matches := ok && int(st.Uid) == uid && int(st.Gid) == gid

	return matches || !t.canChown
}

func (t *Target) mayReplace(f *File, existing os.FileInfo) bool {
	switch t.overwrite {
	case fsm.IfNewer:
		return f.Modified.After(existing.ModTime())
	case fsm.IfEncrypted:
		return existing.Mode().IsRegular() && t.looksEncrypted(f, existing.Size())
	case fsm.Never, fsm.Always, fsm.Beside:
	}

	return t.overwrite == fsm.Always
}
