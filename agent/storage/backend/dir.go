package backend

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"bcm/internal/advice"
)

// CheckDirForBucket returns an error if a directory has the blobs of a storage on a disk. With a
// bucket, the node would no longer serve them.
func CheckDirForBucket(dir, node string) error {
	return filepath.WalkDir(filepath.Join(dir, "blobs"), func(_ string, entry fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil:
			return fmt.Errorf("storage: %w", err)
		case entry.IsDir():
			return nil
		}

		return fmt.Errorf("storage: %s has the blobs of a storage on a disk, and this node can't also use a bucket. "+
			"To move them, remove storage.bucket here, add a new storage node with the bucket, "+
			"and run: bcm storage drain %s. Nothing was changed", dir, advice.Quote(node))
	})
}

// CheckDirForDisk returns an error if a directory belongs to a storage in a bucket.
func CheckDirForDisk(dir string) error {
	data, _ := os.ReadFile(filepath.Join(dir, "format")) // the store reports a file that it can't read
	if first, _, _ := strings.Cut(string(data), "\n"); first != BucketFormat {
		return nil
	}

	return fmt.Errorf("storage: %s belongs to a storage in a bucket, but the configuration has no storage.bucket. "+
		"Add it again; to move the data to a disk, add a new storage node and drain this one with "+
		"\"bcm storage drain\". Nothing was changed", dir)
}
