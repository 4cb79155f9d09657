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
}

// StoredAs says what a name is in the backup.
type StoredAs int

// The types of names in the backup.
const (
	NotStored StoredAs = iota
	StoredAsFile
	StoredAsDir
)

// CleanDir cleans up an existing directory. It calls lookUp for its names in the order of List.
// Unless whole is set, the stored names are only a selection, and other names stay. CleanDir returns
// the stored names that it removed because they have another type now.
func (c *ExtraFileRemover) CleanDir(
	ctx context.Context,
	rel string,
	lookUp func(name string) (StoredAs, error),
	whole bool,
) map[string]bool {
	dir, covered, err := c.open(rel)
	if err != nil {
		c.Fail(rel, err)
		return nil
	}
	defer func() { _ = dir.Close() }() // it was only read from

	vacated := map[string]bool{}
	for name, err := range c.List(dir) {
		if !c.succeeded(rel, err) {
			break
		}

		stored, err := lookUp(name)
		if err != nil {
			c.Fail(rel, err)
			break
		}

		known := stored != NotStored
		if !known && !whole {
			continue
		}
		if known && !typeChanged(dir, name, stored == StoredAsDir) {
			continue
		}

		if !covered {
			c.keep(path.Join(rel, name))
		} else if removed, ok := c.remove(ctx, int(dir.Fd()), path.Join(rel, name)); ok {
			c.report(removed)
			if known {
				vacated[name] = true
			}
		}
	}

	return vacated
}

// open opens a directory without following links. covered is false if the path leads through a
// file system that was mounted later.
func (c *ExtraFileRemover) open(rel string) (dir *os.File, covered bool, err error) {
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
	if ctx.Err() != nil || strings.HasPrefix(name, temporaryPrefix) { // a running restore writes it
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
		return removal{c.Target.DisplayPath(rel), 1}, c.unlink(dirFD, rel, 0)
	}

	content, emptied := c.removeContent(ctx, dirFD, rel)
	if !emptied || !c.unlink(dirFD, rel, unix.AT_REMOVEDIR) {
		c.report(content...)
		return removed, false
	}

	removed = removal{c.Target.DisplayPath(rel) + "/", 1}
	for _, r := range content {
		removed.entries += r.entries
	}

	return removed, true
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

func (c *ExtraFileRemover) unlink(in int, rel string, flags int) bool {
	if c.Target.claim.Check() != nil { // the part fails as a whole
		return false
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

// typeChanged reports whether a directory has replaced a file of the backup, or the reverse.
func typeChanged(dir *os.File, name string, wasDir bool) bool {
	var st unix.Stat_t
	err := unix.Fstatat(int(dir.Fd()), name, &st, unix.AT_SYMLINK_NOFOLLOW)

	return err == nil && isDir(&st) != wasDir
}

func isDir(st *unix.Stat_t) bool { return st.Mode&unix.S_IFMT == unix.S_IFDIR }

func openDir(dirFD int, name string) (*os.File, error) {
	fd, err := unix.Openat(dirFD, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}
