package slowfs

import "github.com/hanwen/go-fuse/v2/fuse"

// withoutChown implements [Options.IgnoresChown].
type withoutChown struct{ fuse.RawFileSystem }

func (f withoutChown) SetAttr(c interrupt, in *fuse.SetAttrIn, out *fuse.AttrOut) fuse.Status {
	in.Valid &^= fuse.FATTR_UID | fuse.FATTR_GID
	return f.RawFileSystem.SetAttr(c, in, out)
}
