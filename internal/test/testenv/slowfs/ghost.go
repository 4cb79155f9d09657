package slowfs

import (
	"strings"
	"sync"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// ghostFS implements [Options.Ghosts].
type ghostFS struct {
	fuse.RawFileSystem
	names      sync.Map // by node id
	failedOnce sync.Map // by kind and name
}

const hostDown = fuse.Status(syscall.EHOSTDOWN)

// failsOnce reports whether this is the first operation of a kind for a name with "ghost-once".
func (g *ghostFS) failsOnce(name any, kind string) bool {
	text, _ := name.(string)
	if !isGhost(text, "once") {
		return false
	}

	_, again := g.failedOnce.LoadOrStore(kind+" "+text, true)
	return !again
}

// status returns the error of an operation on a node, or OK.
func (g *ghostFS) status(in *fuse.InHeader, kind string) fuse.Status {
	if name, _ := g.names.Load(in.NodeId); g.failsOnce(name, kind) {
		return hostDown
	}
	if g.fails(in, kind) {
		return fuse.ENOENT
	}

	return fuse.OK
}

// isGhost reports whether an operation fails for a name, such as "a.ghost-open.txt".
func isGhost(name, kind string) bool { return strings.Contains(name+".", "ghost-"+kind+".") }

func (g *ghostFS) fails(in *fuse.InHeader, kind string) bool {
	name, ok := g.names.Load(in.NodeId)
	return ok && isGhost(name.(string), kind)
}

func (g *ghostFS) Lookup(c interrupt, in *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	if isGhost(name, "lookup") {
		return fuse.ENOENT
	}
	if g.failsOnce(name, "lookup") {
		return hostDown
	}

	status := g.RawFileSystem.Lookup(c, in, name, out)
	g.names.Store(out.NodeId, name)
	return status
}

func (g *ghostFS) Open(c interrupt, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	if status := g.status(&in.InHeader, "open"); !status.Ok() {
		return status
	}
	return g.RawFileSystem.Open(c, in, out)
}

func (g *ghostFS) OpenDir(c interrupt, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	if status := g.status(&in.InHeader, "opendir"); !status.Ok() {
		return status
	}
	return g.RawFileSystem.OpenDir(c, in, out)
}

func (g *ghostFS) ReadDir(c interrupt, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	if status := g.status(&in.InHeader, "readdir"); !status.Ok() {
		return status
	}
	return g.RawFileSystem.ReadDir(c, in, out)
}

func (g *ghostFS) Readlink(c interrupt, in *fuse.InHeader) ([]byte, fuse.Status) {
	if g.fails(in, "readlink") {
		return nil, fuse.ENOENT
	}
	return g.RawFileSystem.Readlink(c, in)
}

func (g *ghostFS) ListXAttr(c interrupt, in *fuse.InHeader, to []byte) (uint32, fuse.Status) {
	if g.fails(in, "listxattr") {
		return 0, fuse.ENOENT
	}
	return g.RawFileSystem.ListXAttr(c, in, to)
}

func (g *ghostFS) GetXAttr(c interrupt, in *fuse.InHeader, name string, to []byte) (uint32, fuse.Status) {
	if strings.Contains(name, "ghost-") {
		return 0, fuse.ENOATTR
	}
	return g.RawFileSystem.GetXAttr(c, in, name, to)
}
