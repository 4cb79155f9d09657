package service

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"syscall"

	"bcm/cmd/bcm/config"
)

// withRemedy adds a remedy to an error of the file system.
func withRemedy(c config.Config, err error) error {
	file, ok := errors.AsType[*fs.PathError](err)
	if !ok {
		return err
	}

	dir := c.DataDir
	if isWithin(c.Storage.Dir, file.Path) {
		dir = c.Storage.Dir
	}

	own := isWithin(dir, file.Path)
	switch {
	case errors.Is(file, fs.ErrPermission) && own:
		return fmt.Errorf("%w; this process runs as the user %s, to whom %s and all files in it must belong",
			err, userName(), dir)
	case errors.Is(file, fs.ErrPermission):
		return fmt.Errorf("%w; this process runs as the user %s, who needs the right to do this", err, userName())
	case errors.Is(file, syscall.EROFS) && own:
		return fmt.Errorf(
			"%w; use another directory, or, if only this service can't write there, "+
				"add ReadWritePaths=%s to its systemd unit",
			err, dir)
	case errors.Is(file, syscall.ENOSPC) && own:
		return fmt.Errorf("%w; free some space there, or use another directory", err)
	}

	return err
}

// isWithin reports whether path is dir or below it.
func isWithin(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return dir != "" && err == nil && filepath.IsLocal(relative)
}

func userName() string {
	current, err := user.Current()
	if err != nil {
		return fmt.Sprint(os.Geteuid())
	}
	return current.Username
}
