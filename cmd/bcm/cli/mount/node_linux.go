package mount

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
)

// fileSystem describes the whole mount.
type fileSystem struct{}

// Statfs gives the sizes by which programs choose their buffers. With zeros, bsdtar never ends.
func (fileSystem) Statfs(_ context.Context, out *fuse.StatfsOut) syscall.Errno {
	out.Bsize, out.Frsize = 4096, 4096
	out.NameLen = 255
	return 0
}

// node is a file, folder or link in a backup.
type node struct {
	fs.Inode
	fileSystem
	session      *session
	backup, path string
	attr         fuse.Attr
	target       []byte
	xattrs       map[string][]byte
}

var _ interface {
	fs.NodeGetattrer
	fs.NodeAccesser
	fs.NodeReadlinker
	fs.NodeGetxattrer
	fs.NodeListxattrer
	fs.NodeLookuper
	fs.NodeOpendirHandler
	fs.NodeOpener
	fs.NodeStatfser
} = (*node)(nil)

func (s *session) newNode(backup string, f client.File) *node {
	inode := format.Value(f.Inode)
	n := &node{session: s, backup: backup, path: f.Path}
	n.target, n.xattrs = format.Value(inode.Target), format.Value(inode.Xattrs)
	n.attr = fuse.Attr{
		Ino:   inodeNumber(backup + f.Path),
		Mode:  uint32(inode.Mode),
		Size:  uint64(f.Size),
		Rdev:  uint32(format.Value(inode.Device)),
		Nlink: 1, // for a folder, this tells programs that the number of subfolders is unknown
	}

	n.attr.SetTimes(&f.ModifiedAt, &f.ModifiedAt, &f.ModifiedAt)
	_, _ = fmt.Sscanf(format.Value(f.Owner), "%d:%d", &n.attr.Uid, &n.attr.Gid) // root if it is unknown
	if inode.LinkKey != nil {                                                   // backups don't count the names
		n.attr.Ino, n.attr.Nlink = inodeNumber(backup+*inode.LinkKey), 2
	}
	if !n.attr.IsRegular() {
		n.attr.Size = uint64(len(n.target))
	}

	return n
}

func (n *node) label() string { return n.path + " of backup " + n.backup }

// inodeNumber is the same in each mount. The numbers with the highest bit belong to go-fuse.
func inodeNumber(identity string) uint64 {
	sum := sha256.Sum256([]byte(identity))
	return binary.BigEndian.Uint64(sum[:]) >> 1
}

// addTo answers a lookup in a folder with this node.
func (n *node) addTo(ctx context.Context, folder *fs.Inode, out *fuse.EntryOut) *fs.Inode {
	out.Attr = n.attr
	return folder.NewInode(ctx, n, fs.StableAttr{Mode: n.attr.Mode & syscall.S_IFMT, Ino: n.attr.Ino})
}

func (n *node) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Attr = n.attr
	return 0
}

// Access lets the user who has mounted read everything. For other users, the kernel checks the modes.
func (n *node) Access(context.Context, uint32) syscall.Errno { return 0 }

func (n *node) Readlink(context.Context) ([]byte, syscall.Errno) {
	if len(n.target) == 0 {
		n.session.say("can't read %s: the target of the link is damaged", n.label())
		return nil, syscall.EIO
	}
	return n.target, 0
}

func (n *node) Getxattr(_ context.Context, name string, dest []byte) (uint32, syscall.Errno) {
	value, ok := n.xattrs[name]
	if !ok {
		return 0, syscall.ENODATA
	}
	return copyValue(dest, value)
}

func (n *node) Listxattr(_ context.Context, dest []byte) (uint32, syscall.Errno) {
	var names []byte
	for _, name := range slices.Sorted(maps.Keys(n.xattrs)) {
		names = append(names, name+"\x00"...)
	}
	return copyValue(dest, names)
}

func copyValue(dest, value []byte) (uint32, syscall.Errno) {
	if copy(dest, value) < len(value) {
		return uint32(len(value)), syscall.ERANGE
	}
	return uint32(len(value)), 0
}
