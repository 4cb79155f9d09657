package backup

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"

	"golang.org/x/sys/unix"

	"bcm/agent/folders"
	"bcm/internal/remove"
)

// oldDrillName matches the folders of drills up to version 0.11.0. A person may choose such a name too.
var oldDrillName = regexp.MustCompile(`^drill-\d+$`)

// drillPrefix begins the names of this node's folders. People and other agents may share the scratch directory.
func (r *Role) drillPrefix() string { return "bcm-drill-" + r.identity.Identity().ID + "-" }

// makeDrillDir creates the folder of one drill.
func (r *Role) makeDrillDir() (string, error) {
	if err := os.MkdirAll(r.scratchDir, 0o700); err != nil {
		return "", err
	}

	dir, err := os.MkdirTemp(r.scratchDir, r.drillPrefix())
	if err != nil {
		return "", err
	}
	if err := os.WriteFile(filepath.Join(dir, folders.DrillMarker), nil, 0o600); err != nil {
		return "", errors.Join(err, remove.Tree(dir))
	}

	return dir, nil
}

// removeDrillLeftovers removes the folders of drills whose process was killed.
func (r *Role) removeDrillLeftovers() {
	names := regexp.QuoteMeta(r.drillPrefix()) + `\d+`
	entries, _ := os.ReadDir(r.scratchDir) // the removal reports it

	for _, e := range entries {
		if !e.IsDir() || !oldDrillName.MatchString(e.Name()) {
			continue
		}

		dir := filepath.Join(r.scratchDir, e.Name())
		_, err := os.Lstat(dir + "/sandbox/checks/check-qemu")
		if err == nil || isInDataDir(r.scratchDir) {
			names += "|" + e.Name()
		} else {
			r.log.Info("keeping a folder that may be left from a drill; if it is, remove it", "folder", dir)
		}
	}

	n, err := remove.Leftovers(r.scratchDir, regexp.MustCompile("^("+names+")$"))
	if n > 0 {
		r.log.Info("removed the files of interrupted drills", "folder", r.scratchDir, "drills", n)
	}
	if err != nil {
		r.log.Warn("can't remove the files of interrupted drills", "error", err)
	}
}

// isInDataDir reports whether a path is a folder of a node's data directory, and neither a link nor a mount.
func isInDataDir(path string) bool {
	var x unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, filepath.Clean(path), unix.AT_SYMLINK_NOFOLLOW, unix.STATX_TYPE, &x)
	isNoMount := x.Attributes_mask&^x.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0 // old kernels don't tell

	return err == nil && isNoMount && x.Mode&unix.S_IFMT == unix.S_IFDIR && folders.IsOwnData(unix.AT_FDCWD, path+"/..")
}
