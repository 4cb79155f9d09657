package backup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"bcm/fsm"
)

// Confinement limits where a restore may write.
type Confinement struct {
	Folders   []string // the only permitted targets, with all below them; if empty, all but the system folders
	AnyFolder bool     // the user has data:write, so only links are checked

	// NewFolders is nil for the origin, and for a reader, which proves that it sees the target of the run's own node.
	NewFolders *NewFolders

	// OnlyKnownLinks refuses a directory that leads elsewhere than the cluster has checked.
	OnlyKnownLinks bool
	Links          fsm.ResolvedPaths
	Rule           fsm.TargetRule
}

// Check returns an error if a restore may not write into a directory, which need not exist. origin
// says that the files came from there. A nil Confinement permits everything.
func (c *Confinement) Check(dir string, origin bool) error {
	if c == nil {
		return nil
	}

	resolved, err := resolveLinks(dir)
	if err != nil && !c.OnlyKnownLinks { // otherwise it would tell what lies behind an unknown link
		return err
	}

	if err := c.check(dir, resolved, origin); err != nil {
		return err
	}

	return c.NewFolders.check(dir)
}

// DropsPrivileges reports whether restored files must give nobody privileges, as set-user-ID programs and devices do.
func (c *Confinement) DropsPrivileges(origin bool) bool { return c != nil && !c.AnyFolder && !origin }

// CheckOpened is like Check for a directory that is open. A link may have changed in between.
func (c *Confinement) CheckOpened(dir string, opened *os.Root, origin bool) error {
	if c == nil {
		return nil
	}
	if !c.OnlyKnownLinks && c.NewFolders == nil {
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

// PathOfOpen returns the path of an open file without links, as the kernel knows it.
func PathOfOpen(f *os.File) (string, error) { return os.Readlink(fmt.Sprint("/proc/self/fd/", f.Fd())) }

func (c *Confinement) check(dir, resolved string, origin bool) error {
	if c.OnlyKnownLinks && !slices.Contains(c.Links.Meanings(filepath.Clean(dir)), resolved) {
		return fmt.Errorf("%s has a link that the client's last backup has not followed, and may lead to the files "+
			"of another client; choose a target without links, or, if a task's path has the link, "+
			"restore after its next backup", dir)
	}
	if c.OnlyKnownLinks && c.hasChangedHands(resolved) {
		return fmt.Errorf("%s leads to a folder that has got another owner since the client's last backup; "+
			"choose another target, or ask an administrator", dir)
	}
	if c.AnyFolder || origin && fsm.SystemFolder(dir) != "" {
		return nil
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

// hasChangedHands reports whether a path lies in the target of a known link that now belongs to another user.
// Root doesn't count, because it owns each folder that a restore is still filling.
func (c *Confinement) hasChangedHands(resolved string) bool {
	return slices.ContainsFunc(c.Links, func(link fsm.ResolvedPath) bool {
		if !fsm.IsWithinAny(resolved, []string{link.Target}) {
			return false
		}

		existing, _, err := splitExisting(link.Target)
		info, statErr := os.Lstat(existing)
		isOwnerUnknown := err != nil || statErr != nil
		if isOwnerUnknown {
			return true
		}

		return OwnerOf(info) != link.Owner && !IsOwnedByRoot(info)
	})
}

// CheckLinksLeadSomewhere returns an error if a link on the way to a directory has lost its target.
func CheckLinksLeadSomewhere(dir string) error {
	for at := dir; at != "/"; at = filepath.Dir(at) {
		_, notLink := os.Readlink(at)
		_, err := os.Stat(at)
		if notLink == nil && errors.Is(err, fs.ErrNotExist) {
			missing, err := resolveLinks(dir)
			return cmp.Or(err, fmt.Errorf("%s leads through a link to %s, which is gone; "+
				"create that folder, or restore into it as a target", dir, missing))
		}
	}

	return nil
}

// MaxLinks is how many links in a row the kernel follows.
const MaxLinks = 40

// resolveLinks follows the links in a path, also those whose targets don't exist.
func resolveLinks(path string) (string, error) {
	for range MaxLinks {
		existing, rest, err := splitExisting(path)
		if err != nil {
			return "", err
		}

		first, behind, _ := strings.Cut(rest, "/")
		switch to, _ := os.Readlink(filepath.Join(existing, first)); {
		case to == "": // it is no link
			return filepath.Join(existing, rest), nil
		case filepath.IsAbs(to):
			path = filepath.Join(to, behind)
		default:
			path = filepath.Join(existing, to, behind)
		}
	}

	return "", &fs.PathError{Op: "open", Path: path, Err: syscall.ELOOP}
}

// splitExisting returns where the longest part of a path that exists leads, and the rest.
func splitExisting(path string) (existing, rest string, err error) {
	existing, err = filepath.EvalSymlinks(path)
	isMissing := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
	if !isMissing || filepath.Dir(path) == path {
		return existing, "", err
	}

	existing, rest, err = splitExisting(filepath.Dir(path))

	return existing, filepath.Join(rest, filepath.Base(path)), err
}
