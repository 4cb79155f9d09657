package mount

import (
	"context"
	"errors"
	"slices"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/internal/filename"
)

const pageSize = 1000

func (s *session) list(ctx context.Context, backup string, p client.ListFilesParams) (client.ListFile, error) {
	p.Inodes = new(true)
	page, _, err := command.Decode[client.ListFile](s.grid.API.ListFiles(ctx, backup, &p))
	return page, err
}

func (s *session) topFolder(ctx context.Context, backup string) (*node, error) {
	page, err := s.list(ctx, backup, client.ListFilesParams{Limit: new(1)})
	if err != nil {
		return nil, err
	}
	if len(page.Items) == 0 || page.Items[0].Name != "." {
		return nil, errors.New("the manager doesn't describe the top folder; update it")
	}

	return s.newNode(backup, page.Items[0]), nil
}

func (n *node) list(caller context.Context, p client.ListFilesParams) (page client.ListFile, errno syscall.Errno) {
	p.Path = &n.path
	errno = n.session.retry(caller, n.label(), func(ctx context.Context) (err error) {
		if err = n.session.use(ctx, n.backup); err == nil {
			page, err = n.session.list(ctx, n.backup, p)
		}
		return err
	})

	return page, errno
}

// Lookup asks for one name, so that it needn't read a huge folder.
func (n *node) Lookup(ctx context.Context, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	name = filename.Stored(name)
	page, errno := n.list(ctx, client.ListFilesParams{Start: &name, Limit: new(1)})
	switch {
	case errno != 0:
		return nil, errno
	case len(page.Items) == 0 || page.Items[0].Name != name:
		return nil, syscall.ENOENT
	}

	return n.session.newNode(n.backup, page.Items[0]).addTo(ctx, &n.Inode, out), 0
}

func (n *node) OpendirHandle(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return &openFolder{folder: n}, 0, 0
}

// openFolder holds one page of a folder at a time.
type openFolder struct {
	folder  *node
	rest    []client.File
	next    *string // cursor of the next page
	isLast  bool
	current client.File
	failure syscall.Errno // see [openFolder.fail]
}

var _ interface {
	fs.FileReaddirenter
	fs.FileLookuper
	fs.FileSeekdirer
} = (*openFolder)(nil)

func (d *openFolder) Readdirent(ctx context.Context) (*fuse.DirEntry, syscall.Errno) {
	if d.failure != 0 {
		return nil, d.failure
	}

	if len(d.rest) == 0 && !d.isLast {
		page, errno := d.folder.list(ctx, client.ListFilesParams{Next: d.next, Limit: new(pageSize)})
		if errno != 0 && d.next != nil {
			errno = d.fail(errno)
		}
		if errno != 0 {
			return nil, errno
		}
		if d.rest = page.Items; d.next == nil {
			d.rest = slices.Insert(d.rest, 0, client.File{Name: "..", Inode: &client.Inode{Mode: syscall.S_IFDIR}})
		}

		d.next, d.isLast = page.Next, format.Value(page.Next) == ""
	}
	if len(d.rest) == 0 {
		return nil, 0
	}

	d.current, d.rest = d.rest[0], d.rest[1:]
	name, err := filename.OnDisk(d.current.Name)
	if err != nil { // the kernel accepts dots, and fails the listing for other such names
		name = d.current.Name
	}

	attr := d.currentNode().attr
	return &fuse.DirEntry{Name: name, Mode: attr.Mode, Ino: attr.Ino}, 0
}

// fail ends a listing that has begun, until the program rewinds it. If it went on after an error, go-fuse 2.10 would
// drop a name from each later buffer. Programs repeat a call after EINTR, so they get EIO instead.
func (d *openFolder) fail(errno syscall.Errno) syscall.Errno {
	if d.failure = errno; errno == syscall.EINTR {
		d.folder.session.say("a signal has interrupted the listing of %s; list it again", d.folder.label())
		d.failure = syscall.EIO
	}
	return d.failure
}

func (d *openFolder) currentNode() *node { return d.folder.session.newNode(d.folder.backup, d.current) }

// Lookup follows each entry, and saves a request for it.
func (d *openFolder) Lookup(ctx context.Context, name string, out *fuse.EntryOut) (*fs.Inode, syscall.Errno) {
	if filename.Stored(name) != d.current.Name {
		return d.folder.Lookup(ctx, name, out)
	}
	return d.currentNode().addTo(ctx, &d.folder.Inode, out), 0
}

func (d *openFolder) Seekdir(ctx context.Context, offset uint64) syscall.Errno {
	*d = openFolder{folder: d.folder}
	for range offset {
		if entry, errno := d.Readdirent(ctx); entry == nil {
			return d.fail(errno)
		}
	}

	return 0
}
