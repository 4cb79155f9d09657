package attributes

import (
	"fmt"
	"strings"

	"golang.org/x/sys/unix"
)

// LinkKey returns the text that all names of a file share within one backup, or "" if the file has
// only one name. st is the state of the file with the name in the open directory. fileSystem converts
// a device number to one that is the same on all nodes of a divided backup.
//
// File system and inode are not enough, because a new file may get the inode of a deleted one. So the
// key also has the creation time or, if that is unknown, the change time. Keys must not be copied
// from earlier backups, because mounts change.
func LinkKey(dir int, name string, st *unix.Stat_t, fileSystem func(device uint64) uint64) string {
	if st.Nlink < 2 || st.Mode&unix.S_IFMT == unix.S_IFDIR {
		return ""
	}

	var now unix.Statx_t
	err := unix.Statx(dir, name, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_INO|unix.STATX_CTIME|unix.STATX_BTIME, &now)

	stamp := st.Ctim.Nano()
	sameFile := err == nil && now.Ino == st.Ino && nanoseconds(now.Ctime) == stamp
	if sameFile && hasCreationTime(&now) {
		stamp = nanoseconds(now.Btime)
	}

	return fmt.Sprintf("%x.%x.%x", fileSystem(st.Dev), st.Ino, stamp)
}

// IdentityOf returns a text that a file keeps when it is written to, and that no file in its place can get. It is ""
// if the name in the open directory has another inode, or if the file system has no creation times.
func IdentityOf(dir int, name string, inode uint64) string {
	var now unix.Statx_t
	err := unix.Statx(dir, name, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_INO|unix.STATX_BTIME, &now)
	if err != nil || !hasCreationTime(&now) || now.Ino != inode {
		return ""
	}

	return fmt.Sprintf("%x.%x", now.Ino, nanoseconds(now.Btime))
}

func hasCreationTime(x *unix.Statx_t) bool { return x.Mask&unix.STATX_BTIME != 0 && x.Btime.Sec != 0 }

func nanoseconds(t unix.StatxTimestamp) int64 { return t.Sec*1e9 + int64(t.Nsec) }

// HasOldLinkKey reports whether the field LinkKey consists only of device and inode. Older versions
// wrote such keys, and copied those of unchanged files from earlier backups.
func (a *Attributes) HasOldLinkKey() bool { return strings.Count(a.LinkKey, ".") == 1 }
