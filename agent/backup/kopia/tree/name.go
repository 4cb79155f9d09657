package tree

import (
	"path"
	"strings"

	"bcm/internal/filename"
)

// DiskPath converts a path in a snapshot to a relative one with the names on disk.
func DiskPath(stored string) string {
	disk := "."
	for part := range strings.SplitSeq(stored, "/") {
		if name, err := filename.OnDisk(part); err == nil {
			disk = path.Join(disk, name)
		}
	}

	return disk
}
