package backup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"bcm/fsm"
	"bcm/internal/jsonfile"
)

// recordsKept is how long a node remembers the folders that a restore has created. It can't tell whether the cluster
// will order another attempt.
const recordsKept = 30 * 24 * time.Hour

// NewFolders keeps a restore within the folders that it has created or found empty, in any of its attempts on this
// node. A nil value permits all folders. It is safe for concurrent use.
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

// check returns an error if a directory has files, and the restore has not taken it.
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

// checkOpened returns an error if an open directory has files, and the restore has not taken it.
func (n *NewFolders) checkOpened(dir string, opened *os.File) error {
	if n == nil || n.contains(opened) || IsEmptyDirAt(descriptorPath(opened)) {
		return nil
	}

	return fmt.Errorf("%s is not empty, and a restore into a folder with files needs the right %s; "+
		"choose a new or empty folder as the target, or restore to the origin", dir, fsm.DataWrite)
}

// contains reports whether an open directory is a folder that the restore has taken, or is inside one.
func (n *NewFolders) contains(opened *os.File) bool {
	resolved, err := PathOfOpen(opened)
	if err != nil {
		return false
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
			return true
		}
	}

	return false
}

// add records a folder that is open and empty.
func (n *NewFolders) add(opened *os.File, resolved string) error {
	var st unix.Stat_t
	if err := unix.Fstat(int(opened.Fd()), &st); err != nil {
		return err
	}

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

// TakeTarget creates a clean directory in an existing one, or takes an empty one, if the restore may only write to such
// folders. It fails if the directory has files, unless the restore has taken it before.
func (c *Confinement) TakeTarget(dir string, mode uint32) error {
	if c == nil || c.NewFolders == nil {
		return nil
	}

	err := c.Mkdir(dir, dir, false, mode)
	isCreated := err == nil
	if !isCreated && !errors.Is(err, fs.ErrExist) {
		return err
	}

	opened, err := os.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer opened.Close()

	resolved, err := PathOfOpen(opened)
	if err := cmp.Or(err, c.check(dir, resolved, false), c.NewFolders.checkOpened(dir, opened)); err != nil {
		return err
	}
	if c.NewFolders.contains(opened) {
		return nil
	}

	info, err := opened.Stat()
	if isCreated && err == nil && IsOwnedByRoot(info) {
		inherited := info.Sys().(*syscall.Stat_t).Mode & unix.S_ISGID
		_ = unix.Fchmod(int(opened.Fd()), mode|inherited) // against the umask; a file system may have no permissions
	}

	return c.NewFolders.add(opened, resolved)
}

// CheckCreated returns an error if the restore may only write to new folders, and an open directory is none of them.
func (c *Confinement) CheckCreated(opened *os.File) error {
	if c == nil {
		return nil
	}

	return c.NewFolders.checkOpened(opened.Name(), opened)
}
