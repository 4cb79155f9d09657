package source

import (
	"context"
	"errors"
	"io"
	"os"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kopia/kopia/fs"
	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/tree"
)

// dirNode is a directory. Its entries must not be used after it was closed.
type dirNode struct {
	diskNode
	rel             string // path in the snapshot
	opened          *os.File
	previous        previousVersions    // entries of the directory in earlier snapshots
	vanished        vanishedFolders     // those of them that a new folder may have been
	mayBeRenamed    bool                // previous has versions of other folders, too
	pathChanged     bool                // it or a folder above it has another date than in previous
	sample          inodeSample         // only in the top folder of a mount
	entryAttributes *tree.DirAttributes // collected until the directory is stored
	batches         *tree.Batches       // nil unless it is huge
	unreadable      unreadableEntries
	once            sync.Once

	// published are the properties for kopia, which also reads them while the directory is being opened.
	published atomic.Pointer[node]

	sourcePath         *sourcePath // the source path that it belongs to
	relToSource        string      // the directory's path relative to sourcePath
	onlyForNestedPaths bool        // it is left out, except for the source paths below it

	largeTicket tickets // see waitIfLarge
}

// origin returns the path on this host that the directory stands for.
func (d *dirNode) origin() string { return path.Join(d.sourcePath.origin, d.relToSource) }

func (d *dirNode) IsDir() bool           { return true }
func (d *dirNode) Size() int64           { return d.published.Load().size }
func (d *dirNode) Mode() os.FileMode     { return d.published.Load().mode }
func (d *dirNode) ModTime() time.Time    { return d.published.Load().modified }
func (d *dirNode) Owner() fs.OwnerInfo   { return d.published.Load().owner }
func (d *dirNode) Device() fs.DeviceInfo { return d.published.Load().device }

// publish makes the current properties visible to kopia.
func (d *dirNode) publish() {
	now := d.node
	d.published.Store(&now)
}

func (d *dirNode) SupportsMultipleIterations() bool { return false }

// Child finds nothing. kopia would use it to look for ignore files.
func (d *dirNode) Child(context.Context, string) (fs.Entry, error) { return nil, fs.ErrEntryNotFound }

// Iterate opens the directory. If its content is excluded, it appears empty.
func (d *dirNode) Iterate(ctx context.Context) (fs.DirectoryIterator, error) {
	entries, err := d.iterate(ctx)
	return entries, d.readError(err)
}

func (d *dirNode) iterate(ctx context.Context) (fs.DirectoryIterator, error) {
	found := inodeOf(&d.stat)
	if err := d.open(); err != nil {
		return nil, err
	}

	readMore := d.readNames
	names, err := readMore()
	if errors.Is(err, io.EOF) {
		readMore = nil
	} else if err != nil {
		return nil, err
	}

	if d.reader.skipContent(d, names) {
		return fs.StaticIterator(nil, nil), nil
	}

	if !d.reader.onlyCounts() {
		d.reader.recordOpened(found, inodeOf(&d.stat))
		d.reader.recordDir(d)
		if err := d.waitIfLarge(ctx, names); err != nil {
			return nil, err
		}

		d.reader.loadPrevious(ctx, d)
		return d.listEntries(ctx, names, readMore)
	}

	return d.withTickets(newDirIterator(d, names, readMore)), nil
}

// open opens the directory and records its attributes.
func (d *dirNode) open() error {
	err := d.tryTwice(func() error {
		fd, err := d.openFD(unix.O_DIRECTORY)
		if err != nil {
			return err
		}

		var st unix.Stat_t
		if err := unix.Fstat(fd, &st); err != nil {
			return errors.Join(err, unix.Close(fd))
		}

		d.opened = os.NewFile(uintptr(fd), d.diskName)
		d.reader.enterDir(d, &st)
		return nil
	})

	if err != nil && !d.reader.onlyCounts() {
		d.reader.recordVanished(inodeOf(&d.stat))
	}

	return err
}

// Close closes the directory after everything in it was read.
func (d *dirNode) Close() {
	d.once.Do(func() {
		d.recheckUnreadable(0)
		d.reader.leaveDir(d)
		if d.opened != nil {
			_ = d.opened.Close() // it was only read from
		}

		d.largeTicket.giveBack()
		d.ticket.giveBack()
	})
}
