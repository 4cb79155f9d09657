package assemble

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
	"sync"
	"sync/atomic"

	kopiafs "github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/object"
	"github.com/kopia/kopia/snapshot"
	"github.com/kopia/kopia/snapshot/snapshotfs"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/source"
	"bcm/agent/backup/kopia/tree"
	"bcm/agent/backup/workload"
	"bcm/internal/filename"
)

// Options connect a builder with its backup.
type Options struct {
	Writer repo.RepositoryWriter
	Files  *tree.FileReader
	Meter  *backup.Meter
	Parent *tree.Entry // the root of its snapshot; nil if there is none
	// IsIntact reports whether the storage has all data of an object. The backup's proof relies on that.
	IsIntact func(context.Context, object.ID) bool

	Ahead *tree.Entry // like Parent
	// WithWriter calls a function with a further writer, and then flushes that.
	WithWriter func(context.Context, func(context.Context, repo.RepositoryWriter) error) error
}

// Builder holds the entries of a snapshot until [Builder.Finish].
type Builder struct {
	Options
	*entries

	buffer []byte
}

// entries are shared by the builders of one snapshot.
type entries struct {
	NewFiles atomic.Int32

	mu     sync.Mutex
	root   *node
	owners attributes.Root
}

const bufferSize = 128 << 10

var _ workload.Builder = (*Builder)(nil)

// node is an entry. It has children if it is a folder that is not stored yet.
type node struct {
	tree.Entry
	children map[string]*node
}

// New returns the builder of an empty snapshot.
func New(o Options) *Builder {
	shared := &entries{
		root:   newNode(workload.File{Mode: fs.ModeDir | 0o755, Modified: o.Writer.Time()}),
		owners: attributes.Root{Users: map[uint32]string{}, Groups: map[uint32]string{}},
	}

	return &Builder{o, shared, make([]byte, bufferSize)}
}

// Apart implements [workload.Builder].
func (b *Builder) Apart(ctx context.Context, work func(context.Context, workload.Builder) error) error {
	return b.WithWriter(ctx, func(ctx context.Context, w repo.RepositoryWriter) error {
		other := &Builder{b.Options, b.entries, make([]byte, bufferSize)}
		other.Writer = w

		return work(ctx, other)
	})
}

// Flush implements [workload.Builder].
func (b *Builder) Flush(ctx context.Context) error { return b.Writer.Flush(ctx) }

func newNode(f workload.File) *node {
	n := &node{}
	n.Type, n.Permissions = snapshot.EntryTypeFile, snapshot.Permissions(f.Mode.Perm())
	n.UserID, n.GroupID = f.Owner.UID, f.Owner.GID
	n.ModTime = kopiafs.UTCTimestampFromTime(f.Modified)

	switch f.Mode.Type() {
	case fs.ModeDir:
		n.Type, n.children = snapshot.EntryTypeDirectory, map[string]*node{}
	case fs.ModeSymlink:
		n.Type = snapshot.EntryTypeSymlink
	default:
		n.Attributes.Splitter = splitterOf(f.ChunkSize)
	}

	return n
}

func splitterOf(chunkSize int64) string {
	switch {
	case chunkSize == 0:
		return ""
	case chunkSize < 1<<20:
		return fmt.Sprintf("FIXED-%dK", chunkSize>>10)
	}

	return fmt.Sprintf("FIXED-%dM", chunkSize>>20)
}

// Add implements [workload.Builder].
func (b *Builder) Add(ctx context.Context, f workload.File, content io.Reader) (err error) {
	b.noteOwner(f.Owner)

	n := newNode(f)
	if n.children == nil {
		options := source.FileOptions(n.Attributes.Splitter)
		options.Compressor = "zstd" // the pages of a database get a tenth smaller than at the fastest level

		out := b.Writer.NewObjectWriter(ctx, options)
		defer out.Close()

		b.Meter.SetItem(f.Path)
		if n.FileSize, err = io.CopyBuffer(b.Meter.Counting(out), content, b.buffer); err != nil {
			return err
		}
		if n.ObjectID, err = out.Result(); err != nil {
			return err
		}

		b.countFile()
	}

	b.put(f.Path, n)
	return nil
}

func (b *Builder) countFile() {
	b.Meter.AddDone(1, 0)
	b.NewFiles.Add(1)
}

func (b *Builder) noteOwner(o workload.Owner) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if o.Name != "" {
		b.owners.Users[o.UID], b.owners.Groups[o.GID] = o.Name, o.Name
	}
}

func (b *Builder) put(at string, n *node) {
	b.mu.Lock()
	defer b.mu.Unlock()

	names := strings.Split(at, "/")
	folder := b.root
	for _, name := range names[:len(names)-1] {
		next := folder.children[name]
		if next == nil || next.children == nil {
			owner := workload.Owner{UID: n.UserID, GID: n.GroupID}
			folder.children[name] = newNode(workload.File{Mode: fs.ModeDir | 0o700, Owner: owner,
				Modified: n.Modified()})
		}
		folder = folder.children[name]
	}

	folder.children[path.Base(at)] = n
}

// take removes an entry and returns it, nil if there is none.
func (b *Builder) take(at string) *node {
	b.mu.Lock()
	defer b.mu.Unlock()

	folder, n := b.root, b.root
	for name := range strings.SplitSeq(at, "/") {
		if folder, n = n, n.children[name]; n == nil {
			return nil
		}
	}

	delete(folder.children, path.Base(at))
	return n
}

// Move implements [workload.Builder].
func (b *Builder) Move(from, to string) {
	if n := b.take(from); n != nil {
		b.put(to, n)
	}
}

// Remove implements [workload.Builder].
func (b *Builder) Remove(paths ...string) {
	for _, at := range paths {
		b.take(at)
	}
}

// Finish stores the folders, and returns the root.
func (b *Builder) Finish(ctx context.Context) (*snapshot.DirEntry, error) {
	w := tree.NewWriter(b.Writer, func() attributes.Root { return b.owners })
	b.root.Name = tree.VirtualRoot

	return &b.root.DirEntry, b.root.store(ctx, w, ".")
}

func (n *node) store(ctx context.Context, w *tree.Writer, at string) (err error) {
	if n.children == nil {
		return nil
	}

	var list snapshotfs.DirManifestBuilder
	for name, child := range n.children {
		if err := child.store(ctx, w, path.Join(at, name)); err != nil {
			return err
		}

		child.Name = filename.Stored(name)
		w.AttributesOf(at).Set(child.Name, child.Attributes)
		list.AddEntry(&child.DirEntry)
	}

	folder := list.Build(n.ModTime, "")
	n.DirSummary = folder.Summary
	n.ObjectID, err = snapshotfs.WriteDirManifest(ctx, w, at, folder, source.FileOptions("").MetadataCompressor)

	return err
}
