package mounttable

import (
	"slices"
	"strings"
)

// sharedTypes are the types of file systems that several machines can mount at once.
var sharedTypes = []string{
	"9p", "afs", "beegfs", "ceph", "cifs", "fuse", "gfs2", "gpfs", "lustre", "nfs", "nfs4", "ocfs2",
	"panfs", "pvfs2", "smb3", "virtiofs", "wekafs",
}

// localFUSETypes are the FUSE file systems that usually show the disks of their own machine.
var localFUSETypes = []string{
	"bindfs", "encfs", "fuse-overlayfs", "gocryptfs", "mergerfs", "squashfuse", "unionfs",
}

var isSimulatedShare = func(Mount) bool { return false }

// IsShared reports whether other machines can mount the same file system.
func (m Mount) IsShared() bool {
	if subtype, ok := strings.CutPrefix(m.Type, "fuse."); ok {
		return !slices.Contains(localFUSETypes, subtype)
	}
	return slices.Contains(sharedTypes, m.Type) || isSimulatedShare(m)
}

// Option returns the value of an option of the file system, "" if it has none.
func (m Mount) Option(name string) string {
	for _, option := range m.Options {
		if value, ok := strings.CutPrefix(option, name+"="); ok {
			return value
		}
	}

	return ""
}
