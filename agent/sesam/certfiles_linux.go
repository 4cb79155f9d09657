package sesam

import (
	"os"
	"syscall"

	"bcm/internal/remove"
)

func removeTree(dir string) error { return remove.Tree(dir) }

// chownToServer changes the owner of a file to the server's user, who owns the directory "ini".
func (h *Host) chownToServer(path string) error {
	info, err := os.Stat(h.IniDir)
	if err != nil {
		return err
	}

	owner, ok := info.Sys().(*syscall.Stat_t)
	if ok && int(owner.Uid) != os.Getuid() {
		return os.Chown(path, int(owner.Uid), int(owner.Gid))
	}

	return nil
}
