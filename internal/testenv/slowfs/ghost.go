package slowfs

import (
	"strings"
	"sync"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// ghostFS implements [Options.Ghosts].
type ghostFS struct {
	fuse.RawFileSystem
	names sync.Map // by node id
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

	status := g.RawFileSystem.Lookup(c, in, name, out)
	g.names.Store(out.NodeId, name)
	return status
}

func (g *ghostFS) Open(c interrupt, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	if g.fails(&in.InHeader, "open") {
		return fuse.ENOENT
	}
	return g.RawFileSystem.Open(c, in, out)
}

func (g *ghostFS) OpenDir(c interrupt, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	if g.fails(&in.InHeader, "opendir") {
		return fuse.ENOENT
	}
	return g.RawFileSystem.OpenDir(c, in, out)
}

func (g *ghostFS) ReadDir(c interrupt, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	if g.fails(&in.InHeader, "readdir") {
		return fuse.ENOENT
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
