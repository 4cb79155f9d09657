package kopia

import (
	"io/fs"
	"path/filepath"
	"syscall"
)

const (
	// metadataCacheFactor is how many times larger the cache for directories may be than the one for
	// data, even in a small repository.
	metadataCacheFactor = 4
	// directoriesPerIndex is about how many bytes of directories there are for each byte of the index.
	directoriesPerIndex = 4
	// freeSpaceShare is the fraction of the free disk space that a cache may use to grow: one in so many.
	freeSpaceShare = 4
)

// metadataCacheLimit returns the maximum size of the caches for directories and for index blobs in a
// cache directory. It grows with the repository's index: every backup reads all directories of the
// last snapshot, and would download them each time if they didn't fit.
func metadataCacheLimit(dir string, dataLimit int64) int64 {
	least := metadataCacheFactor * dataLimit
	index := max(treeSize(filepath.Join(dir, "indexes")), treeSize(filepath.Join(dir, "index-blobs")))
	wanted := directoriesPerIndex * index

	var disk syscall.Statfs_t
	if wanted <= least || syscall.Statfs(dir, &disk) != nil {
		return least
	}

	free := int64(disk.Bavail * uint64(disk.Bsize))
	free += treeSize(filepath.Join(dir, "metadata"))

	return max(least, min(wanted, free/freeSpaceShare))
}

// treeSize returns the size of the readable files below a directory.
func treeSize(dir string) (size int64) {
	_ = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			if info, err := d.Info(); err == nil {
				size += info.Size()
			}
		}

		return nil
	})

	return size
}
