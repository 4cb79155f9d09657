package slowfs

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// interrupt is closed when a signal reaches the calling thread. Delays ignore it, as a hard NFS
// mount does.
type interrupt = <-chan struct{}

// delayedFS delays the operations of a file system.
type delayedFS struct {
	fuse.RawFileSystem
	options     Options
	own, shared *queue
	delay       atomic.Pointer[delaySetting]
	hold        atomic.Pointer[hold] // nil for none
}

// hold makes the operations of one kind wait, except for the first ones.
type hold struct {
	kind     string
	passes   atomic.Int64 // operations that may still pass
	released chan struct{}
}

// setHold releases the operations that wait, and begins a new hold unless kind is empty.
func (d *delayedFS) setHold(kind string, after int) {
	var next *hold
	if kind != "" {
		next = &hold{kind: kind, released: make(chan struct{})}
		next.passes.Store(int64(after))
	}

	if old := d.hold.Swap(next); old != nil {
		close(old.released)
	}
}

type delaySetting struct {
	length   time.Duration
	replaced chan struct{}
}

func newDelayedFS(files fuse.RawFileSystem, o Options, shared *queue) *delayedFS {
	d := &delayedFS{
		RawFileSystem: files,
		options:       o,
		own:           newQueue(o.Limit),
		shared:        shared,
	}
	d.setDelay(o.Delay)
	return d
}

func (d *delayedFS) setDelay(length time.Duration) {
	if old := d.delay.Swap(&delaySetting{length, make(chan struct{})}); old != nil {
		close(old.replaced)
	}
}

// metadataKinds are the operations that [Options.OnlyMetadata] delays.
var metadataKinds = []string{"lookup", "getattr", "statx", "open", "opendir", "readdir"}

// roundTrip counts an operation, and waits for the limits and the delay.
func (d *delayedFS) roundTrip(kind string) {
	if d.options.OnlyMetadata && !slices.Contains(metadataKinds, kind) {
		return
	}

	d.own.arrive(kind)
	d.shared.arrive(kind)

	h := d.hold.Load()
	if h != nil && h.kind == kind && h.passes.Add(-1) < 0 {
		<-h.released
	}

	d.own.wait()
	defer d.own.leave()

	d.shared.wait()
	defer d.shared.leave()

	began := time.Now()
	for {
		delay := d.delay.Load()
		select {
		case <-time.After(delay.length - time.Since(began)):
			return
		case <-delay.replaced:
		}
	}
}

// Flush tells the kernel to send no further requests when files are closed.
func (d *delayedFS) Flush(interrupt, *fuse.FlushIn) fuse.Status { return fuse.ENOSYS }

func (d *delayedFS) Open(c interrupt, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	d.roundTrip("open")
	status := d.RawFileSystem.Open(c, in, out)
	out.OpenFlags |= fuse.FOPEN_DIRECT_IO

	return status
}

func (d *delayedFS) Create(c interrupt, in *fuse.CreateIn, name string, out *fuse.CreateOut) fuse.Status {
	d.roundTrip("create")
	status := d.RawFileSystem.Create(c, in, name, out)
	out.OpenFlags |= fuse.FOPEN_DIRECT_IO

	return status
}

func (d *delayedFS) GetXAttr(c interrupt, in *fuse.InHeader, name string, to []byte) (uint32, fuse.Status) {
	if name != "security.capability" { // the kernel asks for it before writes, but wouldn't ask a NAS
		d.roundTrip("getxattr")
	}

	return d.RawFileSystem.GetXAttr(c, in, name, to)
}

func (d *delayedFS) Lookup(c interrupt, in *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	d.roundTrip("lookup")
	return d.RawFileSystem.Lookup(c, in, name, out)
}

func (d *delayedFS) GetAttr(c interrupt, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	d.roundTrip("getattr")
	return d.RawFileSystem.GetAttr(c, in, out)
}

func (d *delayedFS) Statx(c interrupt, in *fuse.StatxIn, out *fuse.StatxOut) fuse.Status {
	d.roundTrip("statx")
	return d.RawFileSystem.Statx(c, in, out)
}

func (d *delayedFS) StatFs(c interrupt, in *fuse.InHeader, out *fuse.StatfsOut) fuse.Status {
	d.roundTrip("statfs")
	return d.RawFileSystem.StatFs(c, in, out)
}

func (d *delayedFS) Readlink(c interrupt, in *fuse.InHeader) ([]byte, fuse.Status) {
	d.roundTrip("readlink")
	return d.RawFileSystem.Readlink(c, in)
}

func (d *delayedFS) ListXAttr(c interrupt, in *fuse.InHeader, to []byte) (uint32, fuse.Status) {
	d.roundTrip("listxattr")
	return d.RawFileSystem.ListXAttr(c, in, to)
}

func (d *delayedFS) OpenDir(c interrupt, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	d.roundTrip("opendir")
	return d.RawFileSystem.OpenDir(c, in, out)
}

func (d *delayedFS) ReadDir(c interrupt, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	if in.Offset == 0 || !d.options.OnlyMetadata {
		d.roundTrip("readdir")
	}

	return d.RawFileSystem.ReadDir(c, in, out)
}

func (d *delayedFS) Read(c interrupt, in *fuse.ReadIn, to []byte) (fuse.ReadResult, fuse.Status) {
	d.roundTrip("read")
	return d.RawFileSystem.Read(c, in, to)
}

func (d *delayedFS) Lseek(c interrupt, in *fuse.LseekIn, out *fuse.LseekOut) fuse.Status {
	d.roundTrip("lseek")
	return d.RawFileSystem.Lseek(c, in, out)
}

func (d *delayedFS) Write(c interrupt, in *fuse.WriteIn, data []byte) (uint32, fuse.Status) {
	d.roundTrip("write")
	return d.RawFileSystem.Write(c, in, data)
}

func (d *delayedFS) Fsync(c interrupt, in *fuse.FsyncIn) fuse.Status {
	d.roundTrip("fsync")
	return d.RawFileSystem.Fsync(c, in)
}

func (d *delayedFS) Fallocate(c interrupt, in *fuse.FallocateIn) fuse.Status {
	d.roundTrip("fallocate")
	return d.RawFileSystem.Fallocate(c, in)
}

func (d *delayedFS) SetAttr(c interrupt, in *fuse.SetAttrIn, out *fuse.AttrOut) fuse.Status {
	d.roundTrip("setattr")
	return d.RawFileSystem.SetAttr(c, in, out)
}

func (d *delayedFS) SetXAttr(c interrupt, in *fuse.SetXAttrIn, name string, data []byte) fuse.Status {
	d.roundTrip("setxattr")
	return d.RawFileSystem.SetXAttr(c, in, name, data)
}

func (d *delayedFS) RemoveXAttr(c interrupt, in *fuse.InHeader, name string) fuse.Status {
	d.roundTrip("removexattr")
	return d.RawFileSystem.RemoveXAttr(c, in, name)
}

func (d *delayedFS) Mknod(c interrupt, in *fuse.MknodIn, name string, out *fuse.EntryOut) fuse.Status {
	d.roundTrip("mknod")
	return d.RawFileSystem.Mknod(c, in, name, out)
}

func (d *delayedFS) Mkdir(c interrupt, in *fuse.MkdirIn, name string, out *fuse.EntryOut) fuse.Status {
	d.roundTrip("mkdir")
	return d.RawFileSystem.Mkdir(c, in, name, out)
}

func (d *delayedFS) Symlink(c interrupt, in *fuse.InHeader, to, name string, out *fuse.EntryOut) fuse.Status {
	d.roundTrip("symlink")
	return d.RawFileSystem.Symlink(c, in, to, name, out)
}

func (d *delayedFS) Link(c interrupt, in *fuse.LinkIn, name string, out *fuse.EntryOut) fuse.Status {
	d.roundTrip("link")
	return d.RawFileSystem.Link(c, in, name, out)
}

func (d *delayedFS) Rename(c interrupt, in *fuse.RenameIn, from, to string) fuse.Status {
	d.roundTrip("rename")
	return d.RawFileSystem.Rename(c, in, from, to)
}

func (d *delayedFS) Unlink(c interrupt, in *fuse.InHeader, name string) fuse.Status {
	d.roundTrip("unlink")
	return d.RawFileSystem.Unlink(c, in, name)
}

func (d *delayedFS) Rmdir(c interrupt, in *fuse.InHeader, name string) fuse.Status {
	d.roundTrip("rmdir")
	return d.RawFileSystem.Rmdir(c, in, name)
}
