package target

import (
	"context"
	"errors"
	"iter"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
)

// ExtraFileRemover removes what was added to a target after the backup. It never follows links, and
// never removes the data of a node or anything on a file system that the backup didn't read. All
// paths are relative to the target.
type ExtraFileRemover struct {
	Target  *Target
	Changes *Changes

	List func(dir *os.File) iter.Seq2[string, error] // returns the sorted names in a directory

	LeftOut  func(rel string, dir bool) bool // whether the backup left an entry out, or would have
	WasMount func(rel string) bool           // whether the backup read a file system mounted there
	Fail     func(rel string, err error)     // called for each entry that can't be removed

	trial bool // it only finds out what it would remove
}

// Find returns the names in an existing directory that may be extra, in the order of List. An error ends
// the sequence.
func (c *ExtraFileRemover) Find(rel string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		dir, _, err := c.open(rel)
		if err != nil {
			yield("", err)
			return
		}
		defer func() { _ = dir.Close() }() // it was only read from

		for name, err := range c.List(dir) {
			if !isTemporary(name) && !yield(name, err) {
				return
			}
		}
	}
}

// Remove removes an entry with its content, except what is protected. It reports whether the entry is gone.
func (c *ExtraFileRemover) Remove(ctx context.Context, rel string) bool {
	dir, covered, err := c.open(path.Dir(rel))
	if !c.succeeded(rel, err) {
		return false
	}
	defer func() { _ = dir.Close() }() // it was only read from

	if !covered {
		c.keep(rel)
		return false
	}

	removed, ok := c.remove(ctx, int(dir.Fd()), rel)
	if ok {
		c.report(removed)
	}

	return ok
}

// mayRemove reports whether nothing in an entry is protected. A nil remover may remove nothing.
func (c *ExtraFileRemover) mayRemove(ctx context.Context, rel string) bool {
	if c == nil {
		return false
	}

	trial := *c
	trial.trial = true
	trial.Changes, trial.Fail = &Changes{}, func(string, error) {}

	return trial.Remove(ctx, rel)
}

// replaceDir empties a directory, and calls replace to remove the directory itself.
func (c *ExtraFileRemover) replaceDir(ctx context.Context, rel string, replace func() error) error {
	dir, _, err := c.open(path.Dir(rel))
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }() // it was only read from

	err = errInTheWay
	if c.mustKeep(int(dir.Fd()), rel, true) {
		return err
	}

	content, emptied := c.removeContent(ctx, int(dir.Fd()), rel)
	if emptied {
		if err = c.Target.beforeLossAt(rel); err == nil {
			err = replace()
		}
	}
	if err == nil {
		content = []removal{c.wholeDir(rel, content)}
	}

	c.report(content...)
	return err
}

// open opens a directory without following links. covered is false if the path leads through a
// file system that was mounted later.
func (c *ExtraFileRemover) open(rel string) (dir *os.File, covered bool, err error) {
	if dir := c.Target.openWithoutMounts(rel); dir != nil {
		return dir, true, nil
	}

	dir, err = c.Target.root.Open(".")
	covered = true
	if err != nil || rel == "." {
		return dir, covered, err
	}

	at := "."
	for name := range strings.SplitSeq(rel, "/") {
		at = path.Join(at, name)
		if attributes.IsMount(int(dir.Fd()), name) && !c.WasMount(at) {
			covered = false
		}

		next, err := openDir(int(dir.Fd()), name)
		_ = dir.Close() // it was only read from
		if err != nil {
			return nil, false, err
		}

		dir = next
	}

	return dir, covered, nil
}

// removal is a file or a whole directory that was removed.
type removal struct {
	displayPath string
	entries     int64
}

// remove removes an entry of the open directory dirFD, and reports whether it is gone.
func (c *ExtraFileRemover) remove(ctx context.Context, dirFD int, rel string) (removed removal, ok bool) {
	name := path.Base(rel)
	if ctx.Err() != nil || c.Target.isInUse(rel) {
		return removed, false
	}

	var st unix.Stat_t
	if !c.succeeded(rel, unix.Fstatat(dirFD, name, &st, unix.AT_SYMLINK_NOFOLLOW)) {
		return removed, false
	}

	if c.mustKeep(dirFD, rel, isDir(&st)) {
		c.keep(rel)
		return removed, false
	}

	if !isDir(&st) {
		return removal{c.Target.DisplayPath(rel), 1}, c.unlink(dirFD, rel, &st)
	}

	content, emptied := c.removeContent(ctx, dirFD, rel)
	if !emptied || !c.unlink(dirFD, rel, &st) {
		c.report(content...)
		return removed, false
	}

	return c.wholeDir(rel, content), true
}

// wholeDir sums up the removal of a directory and its content.
func (c *ExtraFileRemover) wholeDir(rel string, content []removal) removal {
	removed := removal{c.Target.DisplayPath(rel) + "/", 1}
	for _, r := range content {
		removed.entries += r.entries
	}

	return removed
}

// mustKeep reports whether an entry of the open directory dirFD is protected from removal.
func (c *ExtraFileRemover) mustKeep(dirFD int, rel string, dir bool) bool {
	name := path.Base(rel)
	if c.LeftOut(rel, dir) || attributes.IsMount(dirFD, name) {
		return true
	}

	return dir && isOwnData(dirFD, name)
}

// removeContent removes the content of a directory, and reports whether all of it is gone.
func (c *ExtraFileRemover) removeContent(ctx context.Context, dirFD int, rel string) (content []removal, emptied bool) {
	dir, err := openDir(dirFD, path.Base(rel))
	if !c.succeeded(rel, err) {
		return nil, false
	}
	defer func() { _ = dir.Close() }() // it was only read from

	emptied = true
	for name, err := range c.List(dir) {
		if !c.succeeded(rel, err) {
			return content, false
		}

		removed, ok := c.remove(ctx, int(dir.Fd()), path.Join(rel, name))
		switch {
		case !ok:
			emptied = false
		case len(content) > maxRemovedPaths: // no further path would be listed
			content[maxRemovedPaths].entries += removed.entries
		default:
			content = append(content, removed)
		}
	}

	return content, emptied
}

// unlink removes a file or an empty directory, whose state is st, from an open directory.
func (c *ExtraFileRemover) unlink(in int, rel string, st *unix.Stat_t) bool {
	if c.trial {
		return true
	}
	if !c.succeeded(rel, c.Target.beforeLoss(rel, st)) {
		return false
	}

	flags := 0
	if isDir(st) {
		flags = unix.AT_REMOVEDIR
	}

	return c.Target.dryRun || c.succeeded(rel, unix.Unlinkat(in, path.Base(rel), flags))
}

// succeeded reports whether err is nil. It passes other errors on, unless the entry is gone.
func (c *ExtraFileRemover) succeeded(rel string, err error) bool {
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		c.Fail(rel, err)
	}
	return err == nil
}

func (c *ExtraFileRemover) keep(rel string) {
	c.Changes.Add(fsm.KeptFile, c.Target.DisplayPath(rel), 1)
}

func (c *ExtraFileRemover) report(all ...removal) {
	for _, r := range all {
		c.Changes.Add(fsm.RemovedFile, r.displayPath, r.entries)
	}
}

func isDir(st *unix.Stat_t) bool { return st.Mode&unix.S_IFMT == unix.S_IFDIR }

func openDir(dirFD int, name string) (*os.File, error) {
	fd, err := unix.Openat(dirFD, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}
