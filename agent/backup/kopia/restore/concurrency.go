package restore

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/inflight"
	"bcm/agent/backup/kopia/tree"
	"bcm/internal/panics"
)

const (
	// remoteWriters is the number of files written at once to a network file system.
	remoteWriters = 32
	// remoteWalkers is the number of directories worked on at once there. The kernel creates only one
	// file at a time in a directory, so the writers need files from many.
	remoteWalkers = 16
	// shortQueue is the number of files that wait for the writers if they aren't sorted.
	shortQueue = 1024
	// finishBatchSize is the number of directories that are sorted by depth to be finished together.
	finishBatchSize = 1024
)

// setConcurrency decides how much is done at once. On a network file system, most time is spent
// waiting for the server, so its files aren't sorted by their packs.
func (r *restorer) setConcurrency(req Request, destinations []destination) {
	r.writers, r.queue = req.Writers, make(chan job, shortQueue)

	switch {
	case slices.ContainsFunc(destinations, destination.isRemote):
		r.writers = max(req.Writers, remoteWriters)
		r.walkerSlots = make(chan struct{}, remoteWalkers)
	case !r.dryRun:
		r.queue = make(chan job, req.HugeFolder) // one batch is written while the next is collected
		r.packOrder = tree.NewPackOrder(r.rep, req.HugeFolder, r.pass)
	}
}

// isRemote reports whether the target directory is, or will be, on a network file system.
func (d destination) isRemote() bool {
	for dir := d.target.Dir; filepath.IsAbs(dir); dir = filepath.Dir(dir) {
		fd, err := unix.Open(dir, unix.O_PATH|unix.O_CLOEXEC, 0)
		if err == nil {
			remote := inflight.IsRemote(fd)
			_ = unix.Close(fd) // nothing was written

			return remote
		}

		if !errors.Is(err, os.ErrNotExist) || dir == "/" {
			break
		}
	}

	return false
}

// startWalker runs walk in another goroutine if a slot is free, and reports whether it did.
func (r *restorer) startWalker(walk func() error) bool {
	select {
	case r.walkerSlots <- struct{}{}:
	default:
		return false
	}

	r.walking.Go(func() {
		defer func() { <-r.walkerSlots }()
		defer panics.Recover(r.abort)

		if err := walk(); err != nil {
			r.abort(err)
		}
	})

	return true
}

// finishBatch sets the attributes of directories, the deepest first. On a network file system, it
// finishes several of the same depth at once.
func (r *restorer) finishBatch(batch []pendingDir) {
	if r.walkerSlots == nil {
		for _, d := range batch {
			r.finishDir(d)
		}
		return
	}

	slices.SortStableFunc(batch, func(a, b pendingDir) int { return cmp.Compare(b.depth(), a.depth()) })

	var finishing sync.WaitGroup
	defer finishing.Wait()

	for i, d := range batch {
		if i > 0 && d.depth() != batch[i-1].depth() {
			finishing.Wait()
		}

		r.walkerSlots <- struct{}{}
		finishing.Go(func() {
			defer func() { <-r.walkerSlots }()
			defer panics.Recover(func(err error) { r.recordFailure(d.job, err, 0) })

			r.finishDir(d)
		})
	}
}

func (d pendingDir) depth() int {
	if d.rel == "." {
		return 0
	}
	return 1 + strings.Count(d.rel, "/")
}

// finishDir sets the attributes of a directory, unless a reader has to leave that to the coordinator.
func (r *restorer) finishDir(d pendingDir) {
	if r.isReader() && r.handover.isUnfinished(d.rel) {
		r.handover.addDir(d)
		return
	}

	err := d.dest.FinishDir(d.dir, r.targetFile(d.job, ""))
	if err != nil && r.isReader() {
		r.handover.addDir(d)
	} else if err != nil {
		r.recordFailure(d.job, err, 0)
	}
}
