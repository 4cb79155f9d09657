package target

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// mountPointField is the index of the mount point in a line of mountinfo.
const mountPointField = 4

// mountinfoEscapes decodes a path in mountinfo.
var mountinfoEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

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

	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return err
	}

	for line := range strings.Lines(string(mounts)) {
		fields := strings.Split(line, " ")
		if len(fields) <= mountPointField {
			continue
		}

		point := mountinfoEscapes.Replace(fields[mountPointField])
		if point != dir && strings.HasPrefix(point, strings.TrimSuffix(dir, "/")+"/") {
			return fmt.Errorf("another file system is mounted at %s", point)
		}
	}

	return nil
}
