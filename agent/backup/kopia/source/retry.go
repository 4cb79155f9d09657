package source

import (
	"errors"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// retryPause is the least time between two attempts. The SMB client closes files a second late.
const retryPause = 1500 * time.Millisecond

// lastingErrors would occur again. A stale handle is among them, because it stands for a deleted file.
var lastingErrors = []unix.Errno{
	unix.EACCES, unix.EPERM, unix.ENOENT, unix.ESTALE, unix.ENOTDIR, unix.ELOOP, unix.ENAMETOOLONG,
}

// tryTwice calls an operation within the limit of the node's file system. If it fails on a share, it is
// tried once more when the backup has nothing else to do. So it neither meets a server that was
// restarting, nor another name of the same file, which SMB refuses to open at the same time.
func (n *diskNode) tryTwice(operation func() error) error {
	limiter := n.limiter() // a mount point may have another limiter once it is open
	attempt := func(acquire func()) error {
		acquire()
		defer limiter.release()

		return operation()
	}

	err := attempt(limiter.acquire)
	errno, fromSource := errors.AsType[unix.Errno](err)
	mayPass := fromSource && n.remote && !slices.Contains(lastingErrors, errno)
	if !mayPass || n.reader.onlyCounts() || n.reader.Stopping() {
		return err
	}

	time.Sleep(retryPause)
	return attempt(limiter.inFlight.AcquireWhenIdle)
}
