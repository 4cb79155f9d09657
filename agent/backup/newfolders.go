package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"bcm/fsm"
	"bcm/internal/jsonfile"
)

// recordsKept is how long a node remembers the folders that a restore has created. It can't tell whether the cluster
// will order another attempt.
const recordsKept = 30 * 24 * time.Hour

// NewFolders keeps a restore within the folders that it has created itself, in any of its attempts on this node. A
// nil value permits all folders. It is safe for concurrent use.
type NewFolders struct {
	file jsonfile.File[folderRecord] // without a path if the node keeps no records

	mu     sync.Mutex
	record folderRecord
}

// folderRecord identifies folders by their paths without symlinks, and by their inodes. Device numbers may change
// with a reboot.
type folderRecord struct {
	Inodes map[string]uint64 `json:"inodes"`
}

// loadNewFolders returns the folders that the earlier attempts of a restore have recorded in a directory. Without a
// readable record, all existing folders are refused.
func loadNewFolders(records, run string) *NewFolders {
	n := &NewFolders{}
	if records != "" {
		removeOldRecords(records)
		n.file = jsonfile.File[folderRecord]{Path: filepath.Join(records, run+".json"), Mode: 0o600, Format: 1}
		n.record, _ = n.file.Read()
	}
	if n.record.Inodes == nil {
		n.record.Inodes = map[string]uint64{}
	}

	return n
}

func removeOldRecords(records string) {
	entries, _ := os.ReadDir(records) // the first restore creates the directory
	for _, e := range entries {
		info, err := e.Info()
		if err == nil && time.Since(info.ModTime()) > recordsKept {
			_ = os.Remove(filepath.Join(records, e.Name())) // the next restore tries again
		}
	}
}

// check returns an error if a directory exists, and the restore has not created it.
func (n *NewFolders) check(dir string) error {
	if n == nil {
		return nil
	}

	opened, err := os.OpenFile(dir, unix.O_PATH, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer opened.Close()

	return n.checkOpened(dir, opened)
}

// checkOpened returns an error unless an open directory is, or lies in, a folder that the restore has created.
func (n *NewFolders) checkOpened(dir string, opened *os.File) error {
	if n == nil {
		return nil
	}

	resolved, err := PathOfOpen(opened)
	if err != nil {
		return err
	}

	n.mu.Lock()
	defer n.mu.Unlock()

	for folder, inode := range n.record.Inodes {
		if !fsm.IsWithinAny(resolved, []string{folder}) {
			continue
		}

		// The way up from the descriptor can't be changed by a rename of the folder.
		var st unix.Stat_t
		up := strings.Repeat("../", strings.Count(resolved[len(folder):], "/")) + "."
		if unix.Fstatat(int(opened.Fd()), up, &st, 0) == nil && st.Ino == inode {
			return nil
		}
	}

	return existsError(dir)
}

func existsError(dir string) error {
	return fmt.Errorf("%s exists, and a restore into an existing folder needs the right %s; "+
		"choose a new folder as the target, or restore to the origin", dir, fsm.DataWrite)
}

// add records a folder that the restore has just created in an open directory, and sets its mode.
func (n *NewFolders) add(parent *os.File, dir string, mode uint32) error {
	const flags = unix.O_RDONLY | unix.O_DIRECTORY | unix.O_NOFOLLOW | unix.O_CLOEXEC
	fd, err := unix.Openat(int(parent.Fd()), filepath.Base(dir), flags, 0)
	if err != nil {
		return &fs.PathError{Op: "open", Path: dir, Err: err}
	}

	opened := os.NewFile(uintptr(fd), dir)
	defer opened.Close()

	if !IsEmptyDir(opened) { // somebody has renamed another folder into its place
		return existsError(dir)
	}

	var st unix.Stat_t
	resolved, err := PathOfOpen(opened)
	if err := errors.Join(err, unix.Fstat(fd, &st)); err != nil {
		return err
	}

	_ = unix.Fchmod(fd, mode|st.Mode&unix.S_ISGID) // against the umask; a file system may have no permissions

	n.mu.Lock()
	defer n.mu.Unlock()

	n.record.Inodes[resolved] = st.Ino
	if n.file.Path == "" {
		return nil
	}

	// A full data disk must not stop a restore. It only keeps a further attempt from continuing.
	_ = os.MkdirAll(filepath.Dir(n.file.Path), 0o700)
	_ = n.file.Write(n.record)

	return nil
}

// CreateTarget creates a clean directory in an existing one, if the restore may only write to new folders. It fails
// if the directory exists, unless the restore has created it. The kernel's mkdir decides that, so there is no race.
func (c *Confinement) CreateTarget(dir string, mode uint32) error {
	if c == nil || c.NewFolders == nil {
		return nil
	}

	parent, err := os.OpenFile(filepath.Dir(dir), unix.O_PATH|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer parent.Close()

	resolved, err := PathOfOpen(parent)
	if err != nil {
		return err
	}
	if err := c.check(dir, filepath.Join(resolved, filepath.Base(dir)), false); err != nil {
		return err
	}

	switch err := unix.Mkdirat(int(parent.Fd()), filepath.Base(dir), mode); {
	case errors.Is(err, unix.EEXIST):
		return c.NewFolders.check(dir)
	case err != nil:
		return &fs.PathError{Op: "mkdir", Path: dir, Err: err}
	}

	return c.NewFolders.add(parent, dir, mode)
}

// CheckCreated returns an error if the restore may only write to new folders, and an open directory is none of them.
func (c *Confinement) CheckCreated(opened *os.File) error {
	if c == nil {
		return nil
	}

	return c.NewFolders.checkOpened(opened.Name(), opened)
}
