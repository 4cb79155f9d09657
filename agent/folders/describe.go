package folders

import (
	"errors"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/fsm"
	"bcm/fsm/table"
)

// maxLinkTargetBytes is the length up to which targets of links are listed.
const maxLinkTargetBytes = 1024

// describe describes an entry of a directory without opening it: a pipe would block, and a device
// could do anything. The type is empty if there is no such entry.
func describe(dir *os.File, name string) (e fsm.FolderEntry) {
	raw, err := dir.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) { e = describeAt(int(fd), name) }) // dir.Close waits for this call
	}
	if err != nil {
		e.Type, e.Problem = fsm.OtherEntry, reasonOf(err)
	}

	return e
}

func describeAt(dir int, name string) (e fsm.FolderEntry) {
	var st unix.Stat_t
	err := unix.Fstatat(dir, name, &st, unix.AT_SYMLINK_NOFOLLOW|unix.AT_NO_AUTOMOUNT)
	if errors.Is(err, unix.ENOENT) {
		return e
	}
	if err != nil {
		return fsm.FolderEntry{Type: fsm.OtherEntry, Problem: reasonOf(err)}
	}

	e.Modified = table.Time(unix.TimespecToNsec(st.Mtim))
	access := uint32(unix.R_OK)
	switch st.Mode & unix.S_IFMT {
	case unix.S_IFDIR:
		e.Type = fsm.DirectoryEntry
		access |= unix.X_OK
	case unix.S_IFREG:
		e.Type, e.Size = fsm.FileEntry, st.Size
	case unix.S_IFLNK:
		e.Type, e.Target = fsm.SymlinkEntry, targetOf(dir, name)
		return e
	default:
		e.Type = fsm.OtherEntry
		return e
	}

	if err := unix.Faccessat(dir, name, access, unix.AT_EACCESS|unix.AT_SYMLINK_NOFOLLOW); err != nil {
		e.Problem = reasonOf(err)
	} else if e.Type == fsm.DirectoryEntry && IsOwnData(dir, name) {
		e.Problem = reasonGridData
	}

	return e
}

// targetOf returns the target of a link, or "" if it is unreadable or too long.
func targetOf(dir int, name string) string {
	buf := make([]byte, maxLinkTargetBytes+1)
	n, err := unix.Readlinkat(dir, name, buf)
	if err != nil || n > maxLinkTargetBytes {
		return ""
	}

	return strings.ToValidUTF8(string(buf[:n]), "\uFFFD")
}

// reasonOf returns the text of an error without the path.
func reasonOf(err error) string {
	errno, ok := errors.AsType[unix.Errno](err)
	switch {
	case !ok:
		return err.Error()
	case errno == unix.EACCES || errno == unix.EPERM:
		return "permission denied"
	}

	return errno.Error()
}
