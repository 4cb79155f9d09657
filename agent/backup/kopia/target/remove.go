package target

import (
	"context"
	"errors"
	"os"
	"path"
	"strings"

	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm/result"

	"golang.org/x/sys/unix"
)

// ExtraFileRemover removes what was added to a target after the backup. It never follows links, and
// never removes the data of a node or anything on a file system that the backup didn't read. All
// paths are relative to the target.
type ExtraFileRemover struct {
	Target  *Target
	Changes *Changes

	LeftOut  func(rel string, dir bool) bool // whether the backup left an entry out, or would have
	WasMount func(rel string) bool           // whether the backup read a file system mounted there
	Fail     func(rel string, err error)     // called for each entry that can't be removed
}

// CleanDir cleans up an existing directory. stored has its names in the backup, and whether they
// are directories. Unless whole is set, they are only a selection, and other names stay. Dir
// returns the stored names that it removed because they have another type now.
func (c *ExtraFileRemover) CleanDir(
	ctx context.Context,
	rel string,
	stored map[string]bool,
	whole bool,
) map[string]bool {
	dir, covered, err := c.open(rel)
	if err != nil {
		c.Fail(rel, err)
		return nil
	}
	defer func() { _ = dir.Close() }() // it was only read from

	vacated := map[string]bool{}
	names, _ := c.list(dir, rel)
	for _, name := range names {
		wasDir, known := stored[name]
		if !known && !whole {
			continue
		}
		if known && !typeChanged(dir, name, wasDir) {
			continue
		}

		if !covered {
			c.keep(path.Join(rel, name))
		} else if removed, ok := c.remove(ctx, int(dir.Fd()), path.Join(rel, name)); ok {
			c.report(removed)
			vacated[name] = known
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

// remove removes an entry of the directory with the descriptor in, and reports whether it is gone.
func (c *ExtraFileRemover) remove(ctx context.Context, in int, rel string) (removed removal, ok bool) {
	name := path.Base(rel)
	if ctx.Err() != nil || strings.HasPrefix(name, temporaryPrefix) { // a running restore writes it
		return removed, false
	}

	var st unix.Stat_t
	if !c.succeeded(rel, unix.Fstatat(in, name, &st, unix.AT_SYMLINK_NOFOLLOW)) {
		return removed, false
	}

	if c.mustKeep(in, rel, isDir(&st)) {
		c.keep(rel)
		return removed, false
	}

	if !isDir(&st) {
		return removal{c.Target.DisplayPath(rel), 1}, c.unlink(in, rel, 0)
	}

	content, emptied := c.removeContent(ctx, in, rel)
	if !emptied || !c.unlink(in, rel, unix.AT_REMOVEDIR) {
		c.report(content...)
		return removed, false
	}

	removed = removal{c.Target.DisplayPath(rel) + "/", 1}
	for _, r := range content {
		removed.entries += r.entries
	}

	return removed, true
}

// mustKeep reports whether an entry of the open directory in is protected from removal.
func (c *ExtraFileRemover) mustKeep(in int, rel string, dir bool) bool {
	name := path.Base(rel)
	if c.LeftOut(rel, dir) || attributes.IsMount(in, name) {
		return true
	}

	return dir && isOwnData(in, name)
}

// removeContent removes the content of a directory, and reports whether all of it is gone.
func (c *ExtraFileRemover) removeContent(ctx context.Context, in int, rel string) (content []removal, emptied bool) {
	dir, err := openDir(in, path.Base(rel))
	if !c.succeeded(rel, err) {
		return nil, false
	}
	defer func() { _ = dir.Close() }() // it was only read from

	names, listed := c.list(dir, rel)
	for _, name := range names {
		if removed, ok := c.remove(ctx, int(dir.Fd()), path.Join(rel, name)); ok {
			content = append(content, removed)
		}
	}

	return content, listed && len(content) == len(names)
}

func (c *ExtraFileRemover) list(dir *os.File, rel string) (names []string, ok bool) {
	names, err := dir.Readdirnames(0)
	return names, c.succeeded(rel, err)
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
	c.Changes.Add(result.KeptFile, c.Target.DisplayPath(rel), 1)
}

func (c *ExtraFileRemover) report(all ...removal) {
	for _, r := range all {
		c.Changes.Add(result.RemovedFile, r.displayPath, r.entries)
	}
}

// typeChanged reports whether a directory has replaced a file of the backup, or the reverse.
func typeChanged(dir *os.File, name string, wasDir bool) bool {
	var st unix.Stat_t
	err := unix.Fstatat(int(dir.Fd()), name, &st, unix.AT_SYMLINK_NOFOLLOW)

	return err == nil && isDir(&st) != wasDir
}

func isDir(st *unix.Stat_t) bool { return st.Mode&unix.S_IFMT == unix.S_IFDIR }

func openDir(in int, name string) (*os.File, error) {
	fd, err := unix.Openat(in, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}
