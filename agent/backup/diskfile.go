package backup

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"
)

// LostAndFound is the folder that even a new file system has.
const LostAndFound = "lost+found"

// IsEmptyDir reports whether an open directory contains no more than a new file system does.
func IsEmptyDir(dir *os.File) bool {
	names, err := dir.Readdirnames(2)
	return errors.Is(err, io.EOF) || slices.Equal(names, []string{LostAndFound})
}

// IsEmptyDirAt is [IsEmptyDir] for a path. It is false if the directory can't be opened.
func IsEmptyDirAt(path string) bool {
	dir, err := os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return false
	}
	defer dir.Close()

	return IsEmptyDir(dir)
}

// OwnerOf returns the user id of a file on a disk.
func OwnerOf(info fs.FileInfo) uint32 { return info.Sys().(*syscall.Stat_t).Uid }

// IsOwnedByRoot reports whether a file belongs to root, or to the user as whom the agent runs.
func IsOwnedByRoot(info fs.FileInfo) bool {
	return OwnerOf(info) == 0 || int(OwnerOf(info)) == os.Geteuid()
}
