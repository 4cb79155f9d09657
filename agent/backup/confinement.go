package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"syscall"

	"bcm/fsm"
)

// Confinement limits where the restores of users without the right data:write may write.
type Confinement struct {
	Folders []string // the only permitted targets, with all below them; if empty, all but the system folders
}

// Check returns an error if a restore may not write into a directory, which need not exist. origin
// says that the files came from there. A nil Confinement permits everything.
func (c *Confinement) Check(dir string, origin bool) error {
	if c == nil {
		return nil
	}
	if origin && fsm.SystemFolder(dir) != "" {
		return nil
	}

	resolved, err := resolveLinks(dir)
	if err != nil {
		return err
	}

	if folder := fsm.SystemFolder(resolved); folder != "" {
		return fmt.Errorf("%s leads to %s, which overlaps the system folder %s; a restore there needs the right %s",
			dir, resolved, folder, fsm.DataWrite)
	}
	if origin || len(c.Folders) == 0 {
		return nil
	}

	for _, folder := range c.Folders {
		permitted, err := resolveLinks(folder)
		if err == nil && fsm.IsWithinAny(resolved, []string{permitted}) {
			return nil
		}
	}

	return fmt.Errorf("a restore to %s needs the right %s; without it, this node only restores below %s",
		resolved, fsm.DataWrite, strings.Join(c.Folders, ", "))
}

// resolveLinks follows the links in the part of a path that exists.
func resolveLinks(path string) (string, error) {
	resolved, err := filepath.EvalSymlinks(path)
	missing := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
	if !missing || filepath.Dir(path) == path {
		return resolved, err
	}

	parent, err := resolveLinks(filepath.Dir(path))

	return filepath.Join(parent, filepath.Base(path)), err
}
