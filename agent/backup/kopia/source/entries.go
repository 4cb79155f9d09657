package source

import (
	"context"
	"errors"
	"io"
	"os"
	"path"
	"slices"
	"time"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/snapshot"
	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/provider"
	"bcm/internal/filename"
)

// These types present the source to kopia. The documentation of the engine says why they
// replace kopia's own.

// readdirBatch is how many names of a directory are read at once.
const readdirBatch = 256

// node contains the properties that all entries of a source have.
type node struct {
	name     string // in the repository
	size     int64
	mode     os.FileMode
	modified time.Time
	owner    fs.OwnerInfo
	device   fs.DeviceInfo
}

func (n *node) Name() string                { return n.name }
func (n *node) Size() int64                 { return n.size }
func (n *node) Mode() os.FileMode           { return n.mode }
func (n *node) ModTime() time.Time          { return n.modified }
func (n *node) IsDir() bool                 { return n.mode.IsDir() }
func (n *node) Sys() any                    { return nil }
func (n *node) Owner() fs.OwnerInfo         { return n.owner }
func (n *node) Device() fs.DeviceInfo       { return n.device }
func (n *node) LocalFilesystemPath() string { return "" } // kopia would only use it to run actions
func (n *node) Close()                      {}

// diskNode is a node on disk. It is opened relative to its open parent directory, so renaming
// or moving directories above it has no effect.
type diskNode struct {
	node
	reader   *reader
	parent   *dirNode // nil for a source path itself
	fd       *os.File // the parent directory, open until all of it is done
	diskName string   // name in that directory
	stat     unix.Stat_t
	remote   bool    // it is on a network, cluster or FUSE file system
	ticket   tickets // from which it holds a ticket while kopia works on it
}

// snapshotPath returns the path in the snapshot.
func (n *diskNode) snapshotPath() string {
	if n.parent == nil {
		return n.name
	}
	return path.Join(n.parent.rel, n.name)
}

// applyStat sets the properties from the result of a stat call.
func (n *diskNode) applyStat(st *unix.Stat_t) {
	n.stat = *st
	n.size = st.Size
	n.mode = attributes.FileMode(st.Mode)
	n.modified = time.Unix(st.Mtim.Unix())
	n.owner = fs.OwnerInfo{UserID: st.Uid, GroupID: st.Gid}

	n.device = fs.DeviceInfo{Dev: st.Dev, Rdev: st.Rdev}
	if n.mode.IsDir() {
		n.size = 0
	}
}

// openFD opens the file without following links. Otherwise users with write access to a
// directory could replace a file with a link to another user's file.
func (n *diskNode) openFD(flags int) (fd int, err error) {
	n.limiter().timed(func() {
		fd, err = unix.Openat(int(n.fd.Fd()), n.diskName, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_CLOEXEC|flags, 0)
	})

	if err != nil {
		return -1, &os.PathError{Op: "open", Path: n.snapshotPath(), Err: err}
	}

	return fd, nil
}

// entryAt returns the entry for a file of any type on disk.
func (s *reader) entryAt(in *dirNode, fd *os.File, diskName, name string) (fs.Entry, error) {
	n := s.nodeAt(in, fd, diskName, name)
	n.limiter().acquire()
	defer n.limiter().release()

	var st unix.Stat_t
	if err := unix.Fstatat(int(fd.Fd()), diskName, &st, unix.AT_SYMLINK_NOFOLLOW); err != nil {
		return nil, n.statError(err)
	}

	return s.newEntry(n, &st), nil
}

// nodeAt returns the node for a name, still without its properties.
func (s *reader) nodeAt(in *dirNode, fd *os.File, diskName, name string) diskNode {
	n := diskNode{
		reader:   s,
		parent:   in,
		fd:       fd,
		diskName: diskName,
		node:     node{name: filename.Stored(name)},
	}

	if in != nil {
		n.remote = in.remote
	} else {
		n.remote = slices.ContainsFunc(s.source.sourcePaths, func(t sourcePath) bool { return t.fd == fd && t.remote })
	}

	return n
}

func (n *diskNode) statError(err error) error {
	return &os.PathError{Op: "stat", Path: n.snapshotPath(), Err: err}
}

// newEntry returns the entry for a node with the given state.
func (s *reader) newEntry(n diskNode, st *unix.Stat_t) fs.Entry {
	n.applyStat(st)
	if !s.onlyCounts() {
		s.recordListed(inodeOf(st))
	}

	switch st.Mode & unix.S_IFMT {
	case unix.S_IFDIR:
		d := &dirNode{diskNode: n, rel: n.snapshotPath()}
		if in := n.parent; in != nil {
			d.sourcePath, d.relToSource = in.sourcePath, path.Join(in.relToSource, n.diskName)
		}
		d.publish()
		return d
	case unix.S_IFLNK:
		return &linkNode{n}
	case unix.S_IFREG:
		return &fileNode{diskNode: n}
	default:
		n.size = 0
		return &specialNode{n}
	}
}

// fileNode is a regular file. kopia calls DirEntryOrNil to get its finished directory entry.
type fileNode struct {
	diskNode
	splitter string // set before it is read; see splitterFor
}

// Open isn't used: DirEntryOrNil reads the file.
func (f *fileNode) Open(context.Context) (fs.Reader, error) { return nil, errors.ErrUnsupported }

// DirEntryOrNil returns the file's entry and stores its content if necessary.
func (f *fileNode) DirEntryOrNil(ctx context.Context) (*snapshot.DirEntry, error) {
	return f.reader.fileEntry(ctx, f)
}

// kindOf returns the name of a special file's type.
func kindOf(mode os.FileMode) string {
	switch {
	case mode&os.ModeNamedPipe != 0:
		return "a named pipe"
	case mode&os.ModeSocket != 0:
		return "a socket"
	default:
		return "a device"
	}
}

// specialNode is a pipe, socket or device.
type specialNode struct{ diskNode }

// Open isn't used.
func (s *specialNode) Open(context.Context) (fs.Reader, error) { return nil, errors.ErrUnsupported }

// DirEntryOrNil stores an empty file with the type in its attributes.
func (s *specialNode) DirEntryOrNil(context.Context) (*snapshot.DirEntry, error) {
	return s.reader.storeSpecial(s)
}

type linkNode struct{ diskNode }

// Readlink returns the target of the link and records its attributes.
func (l *linkNode) Readlink(context.Context) (string, error) {
	l.limiter().acquire()
	defer l.limiter().release()

	buf := make([]byte, max(l.stat.Size+1, 256))
	for {
		n, err := unix.Readlinkat(int(l.fd.Fd()), l.diskName, buf)
		if err != nil {
			l.reader.recordVanished(inodeOf(&l.stat))
			return "", l.readError(&os.PathError{Op: "readlink", Path: l.snapshotPath(), Err: err})
		}

		if n < len(buf) {
			l.reader.recordAttributes(&l.diskNode, l.reader.attributesByName(&l.diskNode))
			return string(buf[:n]), nil
		}

		buf = make([]byte, 2*len(buf))
	}
}

// Resolve isn't used: links are never followed.
func (l *linkNode) Resolve(context.Context) (fs.Entry, error) { return nil, fs.ErrEntryNotFound }

// unreadableNode is an entry that can't be read.
type unreadableNode struct {
	node
	err error
}

func newUnreadableNode(name string) *unreadableNode {
	return &unreadableNode{node: node{name: filename.Stored(name)}}
}

func (b *unreadableNode) ErrorInfo() error { return b.err }

// streamNode is a file whose content comes from a stream.
type streamNode struct {
	node
	open func(ctx context.Context) (io.ReadCloser, error)
}

func (s *streamNode) GetReader(ctx context.Context) (_ io.ReadCloser, err error) {
	defer provider.Recover(ctx, &err)

	stream, err := s.open(ctx)
	if err != nil {
		return nil, err
	}

	return guardedStream{stream, ctx}, nil
}

// virtualDir is a directory that doesn't exist on disk.
type virtualDir struct {
	node
	entries []fs.Entry
}

func (f *virtualDir) SupportsMultipleIterations() bool { return true }

func (f *virtualDir) Child(_ context.Context, name string) (fs.Entry, error) {
	for _, e := range f.entries {
		if e.Name() == name {
			return e, nil
		}
	}

	return nil, fs.ErrEntryNotFound
}

func (f *virtualDir) Iterate(context.Context) (fs.DirectoryIterator, error) {
	return fs.StaticIterator(f.entries, nil), nil
}

var (
	_ fs.Directory              = (*dirNode)(nil)
	_ fs.Directory              = (*virtualDir)(nil)
	_ fs.File                   = (*fileNode)(nil)
	_ fs.File                   = (*specialNode)(nil)
	_ snapshot.HasDirEntryOrNil = (*fileNode)(nil)
	_ snapshot.HasDirEntryOrNil = (*specialNode)(nil)
	_ fs.Symlink                = (*linkNode)(nil)
	_ fs.ErrorEntry             = (*unreadableNode)(nil)
	_ fs.StreamingFile          = (*streamNode)(nil)
)
