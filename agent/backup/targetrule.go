package backup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"bcm/fsm"
)

// LostAndFound is the folder that even a new file system has.
const LostAndFound = "lost+found"

// IsEmptyDir reports whether an open directory contains no more than a new file system does.
func IsEmptyDir(dir *os.File) bool {
	names, err := dir.Readdirnames(2)
	return errors.Is(err, io.EOF) || slices.Equal(names, []string{LostAndFound})
}

// OwnerOf returns the user id of a file on a disk.
func OwnerOf(info fs.FileInfo) uint32 { return info.Sys().(*syscall.Stat_t).Uid }

// IsOwnedByRoot reports whether a file belongs to root, or to the user as whom the agent runs.
func IsOwnedByRoot(info fs.FileInfo) bool {
	return OwnerOf(info) == 0 || int(OwnerOf(info)) == os.Geteuid()
}

// checkRule returns an error if a directory, which need not exist, may be in use by another client. Only the start of
// a restore can tell that.
func (c *Confinement) checkRule(dir string) error {
	// This comes first, because other errors would tell what lies behind a link.
	if err := c.Check(dir, false); err != nil {
		return err
	}
	if c == nil || c.Rule == "" {
		return nil
	}

	dir = filepath.Clean(dir)
	existing, err := openNearestDir(dir)
	if err != nil {
		return err
	}
	defer existing.Close()

	if existing.Name() == dir && !IsEmptyDir(existing) {
		return c.CheckUsed(dir)
	}

	info, err := existing.Stat()
	if err != nil {
		return err
	}

	isPermitted := slices.ContainsFunc(c.Folders, func(folder string) bool {
		other, err := os.Stat(folder)
		return err == nil && os.SameFile(info, other)
	})
	if c.Rule == fsm.UnusedTarget && !isPermitted && !IsOwnedByRoot(info) {
		return fmt.Errorf("%s belongs to a user, and no task of this client reads it; "+
			"choose a target in the client's own folders or in one of root, or ask an administrator", existing.Name())
	}

	return nil
}

// CheckUsed returns an error unless a restore may begin in a directory that has files.
func (c *Confinement) CheckUsed(dir string) error {
	if c == nil || c.Rule == "" || c.NewFolders != nil { // a new folder has only the files of this restore
		return nil
	}

	return fmt.Errorf("%s is not empty, and may have the files of another client; "+
		"choose a new folder, or ask an administrator", dir)
}

// openNearestDir opens a directory, or the nearest one above it that exists.
func openNearestDir(dir string) (*os.File, error) {
	f, err := os.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if errors.Is(err, fs.ErrNotExist) && filepath.Dir(dir) != dir {
		return openNearestDir(filepath.Dir(dir))
	}

	return f, err
}
