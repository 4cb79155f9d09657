package slowfs

import "github.com/hanwen/go-fuse/v2/fuse"

// withoutChangeTimes implements [Options.NoChangeTimes].
type withoutChangeTimes struct{ fuse.RawFileSystem }

func hideChangeTime(a *fuse.Attr) { a.Ctime, a.Ctimensec = a.Mtime, a.Mtimensec }

func (f withoutChangeTimes) Lookup(c interrupt, in *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	defer hideChangeTime(&out.Attr)
	return f.RawFileSystem.Lookup(c, in, name, out)
}

func (f withoutChangeTimes) GetAttr(c interrupt, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	defer hideChangeTime(&out.Attr)
	return f.RawFileSystem.GetAttr(c, in, out)
}

// Statx makes the kernel use GetAttr.
func (withoutChangeTimes) Statx(interrupt, *fuse.StatxIn, *fuse.StatxOut) fuse.Status {
	return fuse.ENOSYS
}
