package source

import (
	"time"

	"golang.org/x/sys/unix"
)

// maxDirtyTime is how long the kernel usually leaves a changed page unwritten, with a margin.
const maxDirtyTime = time.Minute

// noticeMappedWrites makes sure that the next write through mmap changes the times of a file that is about
// to be read. The kernel notices only the first write to a page, until it begins to write the page to the
// disk. So this starts that, without waiting for it. It costs nothing if no page has changed.
func noticeMappedWrites(fd int, st *unix.Stat_t, remote bool) {
	_ = unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE) // the file can be read all the same

	// An overlay passes on only this call, which also drops the file from the cache.
	recent := time.Since(time.Unix(st.Ctim.Unix())) < maxDirtyTime
	if recent && !remote && fileSystemOf(fd) == unix.OVERLAYFS_SUPER_MAGIC {
		_ = unix.Fadvise(fd, 0, 0, unix.FADV_DONTNEED)
	}
}
