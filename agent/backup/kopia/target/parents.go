package target

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/attributes"
)

// Folders has the stored attributes of a target and the directories above it, by absolute path. A
// directory that is missing gets these attributes.
type Folders map[string]*File

// FoldersOf returns the folders for a restore to the origin.
func FoldersOf(parents map[string]attributes.Parent) Folders {
	folders := Folders{}
	for path, p := range parents {
		folders[path] = &File{
			Path:       path,
			Mode:       attributes.FileMode(p.Mode),
			User:       p.User,
			Group:      p.Group,
			Attributes: &attributes.Attributes{Xattrs: p.Xattrs},
		}
	}

	return folders
}

// parent is an open directory that was created for a target.
type parent struct {
	dir  *os.File
	file *File
}

// makePath creates a directory and those above it, unless they exist.
func (t *Target) makePath(path string, folders Folders) error {
	if path == "/" {
		return nil
	}
	if err := t.makePath(filepath.Dir(path), folders); err != nil {
		return err
	}

	f := folders[path]
	if path == t.dir {
		if err := t.confinement.TakeTarget(path, modeOfNew(f)); err != nil {
			return err
		}
	}

	existing, err := os.Lstat(path)
	switch {
	case errors.Is(err, os.ErrNotExist) && f == nil:
		if t.origin {
			t.omissions.Add("rights of parent folders, which this backup doesn't have: check them", path)
		}
		return t.mkdirOnPath(path, 0o755)
	case errors.Is(err, os.ErrNotExist):
		if err := t.mkdirOnPath(path, modeOfNew(f)); err != nil {
			return err
		}
	case err != nil, f == nil:
		return err
	case t.origin && (t.isNewParent(path, f, existing) || t.isMadeForMounts(path, f, existing)):
		_ = os.Chmod(path, unfinishedMode) // a file system without permissions stays as it is
	case !isUnfinished(existing):
		return nil
	}

	return t.addParent(path, f)
}

// mkdirOnPath creates the target or a directory above it, unless another restore has just done so.
func (t *Target) mkdirOnPath(path string, mode uint32) error {
	err := t.confinement.Mkdir(path, t.dir, t.origin, mode)
	if errors.Is(err, os.ErrExist) {
		return nil
	}

	return err
}

// modeOfNew returns the mode of a new directory that will get the attributes of f, which may be nil.
func modeOfNew(f *File) uint32 {
	if f == nil {
		return 0o755
	}

	return attributes.SystemMode(unfinishedMode)
}

// addParent opens an unfinished directory for finishParents.
func (t *Target) addParent(path string, f *File) error {
	dir, err := os.OpenFile(path, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	if err := t.confinement.CheckCreated(dir); err != nil {
		return errors.Join(err, dir.Close())
	}

	t.parents = append(t.parents, parent{dir, f})
	_, err = t.disks.add(dir)

	return err
}

// finishParents sets the attributes of the directories that makePath created, unless the restore
// has done so.
func (t *Target) finishParents() error {
	var errs []error
	for _, p := range slices.Backward(t.parents) {
		existing, err := p.dir.Stat()
		if err == nil && isUnfinished(existing) {
			err = t.setDirAttributes(int(p.dir.Fd()), p.file)
		}
		errs = append(errs, err, p.dir.Close())
	}

	t.parents = nil
	return errors.Join(errs...)
}
