package removable

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"bcm/agent"
	"bcm/agent/diskwatch"
	"bcm/agent/storage/disk"
	"bcm/fsm"
	"bcm/internal/backoff"
)

// lookEvery is how often a node looks for its disk. The kernel's cache answers, so a released disk can spin down.
const lookEvery = 500 * time.Millisecond

// Disk follows the disk of one storage, and the cluster's wish to open it.
type Disk struct {
	binding disk.Binding
	log     hclog.Logger
	changed chan struct{}

	settled dirPlace // where the ids were last read; only look uses it

	mu       sync.Mutex
	report   fsm.DiskReport
	mountID  uint64 // the kernel's
	wanted   uint64 // see [fsm.RemovableDisk.Wanted]
	mayClaim bool   // the node is new, and has found the directory unused when it started
}

// New returns a disk that counts as away.
func New(binding disk.Binding, log hclog.Logger) *Disk {
	return &Disk{
		binding: binding,
		log:     log,
		changed: make(chan struct{}, 1),
		report:  fsm.DiskReport{IsRemovable: true},
		// Later, an empty directory is more likely a mount point whose disk has gone.
		mayClaim: binding.IsNew() && binding.IsUnused(),
	}
}

// Report returns what the cluster must know about the disk.
func (d *Disk) Report() fsm.DiskReport {
	d.mu.Lock()
	defer d.mu.Unlock()

	return d.report
}

// Changed receives a value when the report may have changed.
func (d *Disk) Changed() <-chan struct{} { return d.changed }

// Begin begins a run of a node, and reports whether that should open the store.
func (d *Disk) Begin(node string) (open bool) {
	d.look(node)
	d.change(func() {
		open = d.isWanted()
		d.report.IsOpen, d.report.IsReady = open, false
	})

	return open
}

func (d *Disk) isWanted() bool {
	return d.wanted != 0 && d.wanted == d.report.Mount && d.report.Problem == ""
}

// Fail records why the disk can't be used. That stays until it is mounted again.
func (d *Disk) Fail(why string) {
	d.log.Error("the removable disk can't be used until it is mounted again", "cause", why)
	d.change(func() { d.report.Problem = why })
}

// Watch returns an error that wraps [agent.ErrRestart] when the store must be opened or closed, and nil when ctx ends.
// isReady reports whether the cluster knows the contents of an open store.
func (d *Disk) Watch(ctx context.Context, node string, isReady func() bool) error {
	opened := d.Report()

	for backoff.Sleep(ctx, lookEvery) == nil {
		d.look(node)

		var isWanted bool
		d.change(func() {
			isWanted = d.isWanted()
			d.report.IsReady = opened.IsOpen && isWanted && d.report.Mount == opened.Mount && isReady()
		})

		now := d.Report()
		switch {
		case !opened.IsOpen && isWanted:
			return fmt.Errorf("%w: it opens its removable disk", agent.ErrRestart)
		case opened.IsOpen && (!isWanted || now.Mount != opened.Mount):
			d.probe(now)
			return fmt.Errorf("%w: it releases its removable disk", agent.ErrRestart)
		}
	}

	return nil
}

// probe notices a disk that was pulled although it is still mounted. Nobody should be told that it can be unplugged.
func (d *Disk) probe(now fsm.DiskReport) {
	if now.Mount == 0 || now.Problem != "" {
		return
	}
	if err := diskwatch.Probe(d.binding.Dir); err != nil {
		d.Fail(err.Error())
	}
}

// look finds out whether the disk is mounted, and whether that is a new mount.
func (d *Disk) look(node string) {
	place := placeOf(d.binding.Dir)
	if place == d.settled && place.mount != 0 { // an open file, however briefly, could make umount fail
		return
	}

	isMounted, err := d.binding.IsDiskOf(node)
	mountID := place.mount

	isNew := d.binding.IsNew()

	d.change(func() {
		d.mayClaim = d.mayClaim && isNew
		isMounted = isMounted || d.mayClaim
		isSameMount := d.report.Mount != 0 && (mountID == d.mountID || d.mountID == 0) // a new directory had none

		switch {
		case isMounted && isSameMount:
		case isMounted:
			d.report.Mount, d.report.Problem = rand.Uint64()|1, ""
			d.log.Info("the removable disk is mounted")
		case err != nil && isSameMount:
			d.report.Problem = "its ID can't be read, so it was pulled or has failed"
		default:
			d.report.Mount, d.report.Problem = 0, d.whyUnknown(err, isNew)
		}

		d.mountID = mountID
	})

	d.settled = dirPlace{}
	if err == nil && !isNew {
		d.settled = place
	}
}

// whyUnknown returns why the node can't tell whether its disk is mounted, "" if the disk is simply away. Other errors
// concern the disk of another storage at the same mount point.
func (d *Disk) whyUnknown(err error, isNew bool) string {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return err.Error()
	case isNew:
		return "the storage has not found its disk at " + d.binding.Dir + " yet; " +
			"mount that disk there, and restart the storage"
	}

	return ""
}

// dirPlace identifies a directory and its entries. By the id of its mount, the node notices a disk that was unmounted
// and mounted again between two looks.
type dirPlace struct {
	mount, inode uint64
	changedAt    unix.StatxTimestamp
}

// placeOf returns the zero value for a missing directory.
func placeOf(dir string) dirPlace {
	const wanted = unix.STATX_MNT_ID | unix.STATX_MNT_ID_UNIQUE | unix.STATX_INO | unix.STATX_CTIME

	var info unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, dir, 0, wanted, &info) != nil {
		return dirPlace{}
	}

	return dirPlace{info.Mnt_id, info.Ino, info.Ctime}
}

// change calls f with the lock held, and announces a changed report.
func (d *Disk) change(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()

	before := d.report
	f()
	if d.report == before {
		return
	}

	select {
	case d.changed <- struct{}{}:
	default:
	}
}
