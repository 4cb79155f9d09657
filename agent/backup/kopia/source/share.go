package source

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"bcm/fsm"
	"bcm/internal/mounttable"
)

// A network file system tells less about its files than a disk does, and its client answers from
// caches. This file says what a backup can rely on.

// share describes the mount of a network, cluster or FUSE file system. The zero value describes a disk.
type share struct {
	isSMB, isFUSE bool

	// cacheTime is how long the kernel may show an outdated state of a file. For FUSE, it is unknown.
	cacheTime time.Duration
	// inventsInodes says that a file may have another inode number in each backup.
	inventsInodes bool
	// mayLackChangeTimes says that the server may report the modification time as the change time.
	mayLackChangeTimes bool
}

// clusterFUSETypes are the FUSE file systems that are known to keep inode numbers and change times.
var clusterFUSETypes = []string{"fuse.ceph-fuse", "fuse.glusterfs", "fuse.juicefs", "fuse.mfs", "virtiofs"}

// defaultNFSCacheTime is the value of acregmax that the table of mounts doesn't show.
const defaultNFSCacheTime = time.Minute

func shareOf(m mounttable.Mount) (s share) {
	switch kind, _, _ := strings.Cut(m.Type, "."); kind {
	case "nfs", "nfs4":
		s.cacheTime = defaultNFSCacheTime
	case "cifs", "smb3":
		s.isSMB, s.mayLackChangeTimes = true, true
		s.inventsInodes = !slices.Contains(m.Options, "serverino")
	case "fuse", "virtiofs":
		s.isFUSE = true
		s.inventsInodes = !slices.Contains(clusterFUSETypes, m.Type)
		s.mayLackChangeTimes = s.inventsInodes
	}

	for _, option := range m.Options {
		name, value, _ := strings.Cut(option, "=")
		seconds, err := strconv.Atoi(value)
		if err == nil && (name == "acregmax" || name == "actimeo") {
			s.cacheTime = time.Duration(seconds) * time.Second
		}
	}

	return s
}

// share returns the description of the node's file system.
func (n *diskNode) share() share {
	if !n.remote {
		return share{}
	}
	return n.reader.source.inspector().fileSystemOf(n.stat.Dev).mount
}

// lacksChangeTime reports whether the node may have changed although all its times are the same.
func (n *diskNode) lacksChangeTime() bool {
	return n.stat.Ctim == n.stat.Mtim && n.share().mayLackChangeTimes
}

// mayBeOutdated reports whether the kernel may answer for a name of the directory with a state from
// before the backup.
func (d *dirNode) mayBeOutdated(name string) bool {
	s := d.share()
	if !s.isFUSE {
		return time.Since(d.reader.began) < s.cacheTime
	}

	// A name that the kernel has to look up is fresh afterwards, so asking again would double the requests.
	const resolveCached = 0x20 // RESOLVE_CACHED; kernels before 5.12 refuse it
	how := unix.OpenHow{Flags: unix.O_PATH | unix.O_NOFOLLOW | unix.O_CLOEXEC, Resolve: resolveCached}

	fd, err := unix.Openat2(int(d.opened.Fd()), name, &how)
	if err == nil {
		_ = unix.Close(fd) // nothing was written
	}

	return !errors.Is(err, unix.EAGAIN)
}

// refreshParents makes the NFS client ask the server about the folders above a path. For up to a minute, it
// would otherwise miss that a script has just made or replaced the path on the server.
func refreshParents(path string) {
	isNFS := func(m mounttable.Mount) bool { return m.Type == "nfs" || m.Type == "nfs4" }
	if !slices.ContainsFunc(readMounts(), isNFS) {
		return
	}

	for i, c := range path {
		if c == '/' && i > 0 {
			var st unix.Statx_t // errors are left to opening the path
			_ = unix.Statx(unix.AT_FDCWD, path[:i], unix.AT_STATX_FORCE_SYNC, unix.STATX_BASIC_STATS, &st)
		}
	}
}

// isAsBefore reports whether an open file or directory still has the size and the times of an earlier
// state. With askServer, no cache answers.
func isAsBefore(fd int, before *unix.Stat_t, askServer bool) (bool, error) {
	flags := unix.AT_EMPTY_PATH
	if askServer {
		flags |= unix.AT_STATX_FORCE_SYNC
	}

	var now unix.Statx_t // without the access time, for which FUSE would ask the server after each read
	err := unix.Statx(fd, "", flags, unix.STATX_SIZE|unix.STATX_CTIME|unix.STATX_MTIME, &now)
	if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM) { // an old kernel, or a container that forbids it
		var st unix.Stat_t
		err = unix.Fstat(fd, &st)

		return st.Ctim == before.Ctim && st.Mtim == before.Mtim && st.Size == before.Size, err
	}

	same := func(a unix.StatxTimestamp, b unix.Timespec) bool { return a.Sec == b.Sec && int64(a.Nsec) == b.Nsec }

	return same(now.Ctime, before.Ctim) && same(now.Mtime, before.Mtim) && int64(now.Size) == before.Size, err
}

// shareCounts counts the files whose share has made it hard to tell whether they have changed.
type shareCounts struct {
	withoutChangeTime atomic.Int64 // they count as unchanged
	withOtherInode    atomic.Int64 // they were read again
}

// notes returns lines for the log of the run.
func (c *shareCounts) notes() (notes []string) {
	if n := c.withoutChangeTime.Load(); n > 0 {
		notes = append(notes, fmt.Sprintf("%s counted as unchanged without a change time, which servers such as "+
			"Samba and sshfs don't report: only a backup with --level full finds changes that keep size and date",
			fsm.Plural(int(n), "file")))
	}
	if n := c.withOtherInode.Load(); n > 0 {
		notes = append(notes, fmt.Sprintf("%s had to be read again only because of a new inode number",
			fsm.Plural(int(n), "file")))
	}

	return notes
}
