package target

import (
	"fmt"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"bcm/internal/mounttable"
)

// FileSystem returns the type of the target's file system, or 0 if it is unknown.
func (t *Target) FileSystem() uint32 {
	var st unix.Statfs_t
	if unix.Statfs(t.dir, &st) != nil {
		return 0
	}

	return uint32(st.Type)
}

// CheckNoMounts returns an error if a file system is mounted below the target. A workspace proves
// nothing about it, and a node that lacks the mount would write to the hidden directory.
func (t *Target) CheckNoMounts() error {
	dir, err := filepath.EvalSymlinks(t.dir)
	if err != nil {
		return err
	}

	mounts, err := mounttable.Read()
	if err != nil {
		return err
	}

	for _, m := range mounts {
		if m.Point != dir && strings.HasPrefix(m.Point, strings.TrimSuffix(dir, "/")+"/") {
			return fmt.Errorf("another file system is mounted at %s", m.Point)
		}
	}

	return nil
}
