package backup

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/fsm"
)

// Confinement lists where a restore may write: at its origin, or in a target. A nil value permits everything.
type Confinement struct {
	// Folders are those below which a target may lie.
	Folders []string
	// NewFolders is nil for the origin, and for a reader, which proves that it sees the target of the run's own node.
	NewFolders *NewFolders

	// Links are the symlinks through which the origin may be reached.
	Links fsm.ResolvedPaths
	// ClientFolders are the places to which any symlink may lead the origin.
	ClientFolders []string
	// OnlyKnownLinks says that the cluster has checked them, so those that the backup has followed don't count.
	OnlyKnownLinks bool
}

// WithLinks returns a confinement that also permits the symlinks that a backup has followed.
func (c *Confinement) WithLinks(followed fsm.ResolvedPaths) *Confinement {
	if c == nil || c.OnlyKnownLinks {
		return c
	}

	wider := *c
	wider.Links = slices.Concat(c.Links, followed)
	return &wider
}

// Check returns an error if a restore may not write into a directory, which need not exist. origin says that the files
// came from there. It only refuses early; [Confinement.CheckOpened] decides.
func (c *Confinement) Check(dir string, origin bool) error {
	if c == nil {
		return nil
	}

	resolved, err := ResolveLinks(dir)
	if err := cmp.Or(c.check(dir, resolved, origin), err); err != nil { // the second would tell what is behind a link
		return err
	}

	return c.NewFolders.check(dir)
}

// CheckOpened is like Check for a directory that is open. A link may have changed in between.
func (c *Confinement) CheckOpened(dir string, opened *os.Root, origin bool) error {
	if c == nil {
		return nil
	}

	f, err := opened.Open(".")
	if err != nil {
		return err
	}
	defer f.Close()

	resolved, err := PathOfOpen(f)
	if err != nil {
		return err
	}

	return cmp.Or(c.check(dir, resolved, origin), c.NewFolders.checkOpened(dir, f))
}

// Mkdir creates a clean directory at or above a target, if the target is permitted as seen from the opened parent.
func (c *Confinement) Mkdir(dir, target string, origin bool, mode uint32) error {
	parent, err := os.OpenFile(filepath.Dir(dir), unix.O_PATH|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer parent.Close()

	if c != nil {
		resolved, err := PathOfOpen(parent)
		rest := strings.TrimPrefix(target, filepath.Dir(dir))
		if err := cmp.Or(err, c.check(target, filepath.Join(resolved, rest), origin)); err != nil {
			return err
		}
	}

	if err := unix.Mkdirat(int(parent.Fd()), filepath.Base(dir), mode); err != nil {
		return &fs.PathError{Op: "mkdir", Path: dir, Err: err}
	}

	return nil
}

// DropsPrivileges reports whether restored files must give nobody privileges, as set-user-ID programs and devices do.
func (c *Confinement) DropsPrivileges(origin bool) bool { return c != nil && !origin }

// check is the one rule for where a directory may lead.
func (c *Confinement) check(dir, resolved string, origin bool) error {
	switch {
	case !origin && !c.isBelowFolders(resolved):
		return fmt.Errorf("a restore to %s needs the right %s; without it, choose the origin, or a new or empty "+
			"folder below one of this node's restore_folders: %s", dir, fsm.DataWrite, fsm.JoinOrNone(c.Folders))
	case !origin, fsm.IsWithinAny(resolved, c.ClientFolders):
		return nil
	case !slices.Contains(c.Links.Meanings(filepath.Clean(dir)), resolved):
		return fmt.Errorf("%s leads through a symlink to another folder than the one that was backed up; "+
			"correct the link, add its target to the client's folders, or restore into a target", dir)
	}

	return nil
}

// isBelowFolders is false for the folders themselves: an empty /var/tmp could become the data folder of a database.
func (c *Confinement) isBelowFolders(resolved string) bool {
	return filepath.IsAbs(resolved) && slices.ContainsFunc(c.Folders, func(folder string) bool {
		permitted, err := ResolveLinks(folder)
		return err == nil && fsm.IsWithinAny(filepath.Dir(resolved), []string{permitted})
	})
}
