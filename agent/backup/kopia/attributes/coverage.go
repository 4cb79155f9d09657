package attributes

import (
	"golang.org/x/sys/unix"

	"bcm/agent/backup/exclude"
	"bcm/fsm"
)

// Coverage says which parts of its source a backup has read. An exact restore removes files only
// there. All paths are those in the snapshot. The names of the JSON fields are a stored format.
type Coverage struct {
	Origins map[string]string `json:"origins,omitempty"` // where the source paths were on the client

	Roots            []exclude.Root `json:"roots,omitempty"`
	Excludes         []string       `json:"excludes,omitempty"`
	ExcludeSnapshots bool           `json:"exclude_snapshots,omitempty"`

	Nested  []string `json:"nested,omitempty"`  // source paths inside others, which no exclude affects
	Skipped []string `json:"skipped,omitempty"` // unreadable, or left out for another reason than an exclude
	Mounts  []string `json:"mounts,omitempty"`

	FileSystems map[string]string `json:"file_systems,omitempty"` // the mount point of each source path on the client

	// FileSystemIDs has the file systems of the source paths and of the lasting mounts in them, by path on the client.
	FileSystemIDs map[string]fsm.FileSystemID `json:"file_system_ids,omitempty"`
}

// IsMount reports whether an entry of an open directory is a mount point or a subvolume.
func IsMount(dir int, name string) bool {
	const flags = unix.AT_SYMLINK_NOFOLLOW | unix.AT_NO_AUTOMOUNT

	var x unix.Statx_t
	if unix.Statx(dir, name, flags, 0, &x) == nil && x.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0 {
		return true
	}

	var entry, parent unix.Stat_t
	if unix.Fstatat(dir, name, &entry, flags) != nil || entry.Mode&unix.S_IFMT != unix.S_IFDIR {
		return false // files on an overlay have the device of their layer
	}

	return unix.Fstat(dir, &parent) == nil && entry.Dev != parent.Dev
}

// IsMountRoot reports whether an open directory is the top of a mount. It doesn't ask the server of
// a network file system.
func IsMountRoot(dir int) bool {
	var x unix.Statx_t
	err := unix.Statx(dir, "", unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC, 0, &x)

	return err == nil && x.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}
