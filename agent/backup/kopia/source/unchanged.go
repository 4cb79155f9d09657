package source

import (
	"context"
	"math/rand/v2"

	"github.com/kopia/kopia/fs"
	"github.com/kopia/kopia/snapshot"
	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/tree"
)

// shouldRecheck reports whether to read an unchanged file anyway.
func (s *reader) shouldRecheck() bool {
	if s.Full {
		return true
	}

	return s.RecheckPercent > 0 && 100*rand.Float64() < s.RecheckPercent
}

// findUnchanged returns the earlier version that a file still equals, if its content is complete.
func (s *reader) findUnchanged(ctx context.Context, f *fileNode, versions []*tree.Entry) *tree.Entry {
	mayBeOtherFolder := f.parent != nil && f.parent.mayBeRenamed
	onlyInodeDiffers := false

	for _, e := range versions {
		switch {
		case !f.looksLike(e):
		case e.Attributes.Inode != f.stat.Ino && s.inodeMatters(ctx, f):
			onlyInodeDiffers = !mayBeOtherFolder
		case s.IsIntact == nil || s.IsIntact(ctx, e.ObjectID):
			return e
		}
	}

	if onlyInodeDiffers && f.remote {
		s.shareCounts.withOtherInode.Add(1)
	}

	return nil
}

// looksLike reports whether a file has the state of an entry in an earlier snapshot, except for the inode
// number. It relies on the change time of the inode: unlike the modification time, users can't set it.
func (f *fileNode) looksLike(e *tree.Entry) bool {
	a := &e.Attributes
	regular := e.Type == snapshot.EntryTypeFile && a.SpecialType == 0
	sameChangeTime := a.Inode != 0 && a.ChangeTime != 0 && a.ChangeTime == unix.TimespecToNsec(f.stat.Ctim)
	sameSizeAndTime := e.FileSize == f.size && e.Modified().Equal(f.modified)
	sameMode := e.Permissions == snapshot.Permissions(f.mode&fs.ModBits)
	sameOwner := e.UserID == f.owner.UserID && e.GroupID == f.owner.GroupID

	return regular && sameChangeTime && sameSizeAndTime && sameMode && sameOwner
}

// unchangedAttributes returns the attributes of an unchanged file.
func (s *reader) unchangedAttributes(f *fileNode, earlier *tree.Entry) attributes.Attributes {
	a := earlier.Attributes
	a.Inode = f.stat.Ino
	f.completeNeeds(&a)

	blind := f.lacksChangeTime()
	if blind {
		s.shareCounts.withoutChangeTime.Add(1)
	}

	// Without a change time, nothing shows a new owner or access list. Older versions stored neither.
	_, known := a.Xattrs[attributes.SMBACL]
	if f.share().isSMB && (blind || !known) {
		if err := f.tryTwice(func() error { return a.AddSMBACLOfPath(f.pathThroughDir()) }); err != nil {
			f.attributesFailed(f.snapshotPath(), err)
			a.Inode, a.ChangeTime = 0, 0 // so that the next backup tries again
		}
	}

	return a
}
