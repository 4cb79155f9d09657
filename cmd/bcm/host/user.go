package host

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// serviceUser returns the user bcm, which runs managers and storages.
func serviceUser() (*syscall.Credential, error) {
	u, err := user.Lookup("bcm")
	if err != nil {
		return nil, fmt.Errorf("the installation is incomplete: %w", err)
	}

	uid, err := strconv.ParseUint(u.Uid, 10, 32)
	if err != nil {
		return nil, err
	}

	gid, err := strconv.ParseUint(u.Gid, 10, 32)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, err
}

// GiveToServiceUser gives a directory with all that is in it to the user bcm.
func GiveToServiceUser(dir string) error {
	owner, err := serviceUser()
	if err != nil {
		return err
	}

	root, err := os.OpenRoot(dir) // no link leads out of it
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }() // nothing was written through it

	return fs.WalkDir(root.FS(), ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return root.Lchown(filepath.FromSlash(path), int(owner.Uid), int(owner.Gid))
	})
}

// serviceUserMayWrite reports whether the user bcm can reach a directory, and write there.
func serviceUserMayWrite(ctx context.Context, dir string) bool {
	owner, err := serviceUser()
	test := exec.CommandContext(ctx, "test", "-w", dir)
	test.SysProcAttr = &syscall.SysProcAttr{Credential: owner}

	return err == nil && test.Run() == nil
}
