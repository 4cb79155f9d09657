package target

import (
	"errors"
	"fmt"
	"os"
	"path"
	"strings"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"

	"golang.org/x/sys/unix"
)

// errLinkedDir is returned instead of replacing a link with a part of the directory that it stands
// for. All other files behind the link would vanish from their paths.
var errLinkedDir = errors.New("it is a link to another folder now, and restores follow no links; " +
	"name the real folder as the target, or restore this whole folder")

// unfinishedMode is the mode of a new directory until it gets its attributes. It keeps others out.
// The sticky bit, which is useless in a private directory, tells the next restore that an
// interrupted one left the directory.
const unfinishedMode = os.ModeSticky | 0o700

func unfinished(dir os.FileInfo) bool { return dir.Mode()&^os.ModeSetgid == os.ModeDir|unfinishedMode }

// Dir is a directory in the target.
type Dir struct {
	Path string
	// Alone says that the directory was just created, or would be in a dry run. So files in it
	// replace nothing.
	Alone bool
	// Replaced says that a file or link had to make way for the directory.
	Replaced bool

	finish finish
}

// finish says what a directory gets from the backup after its content was restored.
type finish int

const (
	finishNothing finish = iota
	finishTime
	finishAll
)

// MakeDir creates a directory. With overwrite "beside" it has a new name if the original one is
// taken. whole says that everything in the directory is restored, not only a selection.
func (t *Target) MakeDir(f *File, whole bool) (Dir, error) {
	if t.missing || t.dry && f.Alone {
		return t.mkdir(f.Path)
	}

	rel := f.Path
	there, err := t.root.Lstat(rel)
	if err == nil && !there.IsDir() && t.overwrite == fsm.Beside {
		rel = t.beside(rel)
		there, err = t.root.Lstat(rel) // an earlier attempt may have created it
	}

	switch {
	case errors.Is(err, os.ErrNotExist):
		return t.mkdir(rel)
	case err != nil:
		return Dir{}, asTarget(err)
	case there.IsDir() && t.holdsOwnData(rel):
		return Dir{}, asTarget(ErrOwnData)
	case there.IsDir():
		return Dir{Path: rel, finish: t.reuse(f, there, whole)}, nil
	case rel != f.Path:
		return Dir{}, fmt.Errorf("%w: %w: %s isn't a directory", backup.ErrTarget, errInTheWay, rel)
	case !whole && t.leadsToDir(rel):
		return Dir{}, asTarget(errLinkedDir)
	case !t.mayReplace(f, there):
		return Dir{}, fmt.Errorf("%w: %w: it isn't a directory", backup.ErrTarget, errInTheWay)
	}

	if !t.dry {
		if err := t.root.Remove(rel); err != nil {
			return Dir{}, asTarget(err)
		}
	}

	made, err := t.mkdir(rel)
	made.Replaced = true
	return made, err
}

func (t *Target) mkdir(rel string) (Dir, error) {
	made := Dir{
		Path:   rel,
		Alone:  true,
		finish: finishAll,
	}
	if t.dry {
		return made, nil
	}

	in, err := t.root.Open(path.Dir(rel)) // Root.Mkdir refuses the sticky bit
	if err != nil {
		return Dir{}, asTarget(err)
	}

	err = unix.Mkdirat(int(in.Fd()), path.Base(rel), attributes.SystemMode(unfinishedMode))
	return made, asTarget(errors.Join(err, in.Close()))
}

// FinishDir sets the attributes of a directory. It must be called after all of its content was
// restored, because writing into a directory changes its time.
func (t *Target) FinishDir(d Dir, f *File) error {
	if t.dry || d.finish == finishNothing {
		return nil
	}

	dir, err := t.root.Open(d.Path)
	if err != nil {
		return asTarget(err)
	}

	if d.finish == finishAll {
		err = t.setDirAttributes(int(dir.Fd()), f)
	} else if now, statErr := dir.Stat(); statErr != nil || !now.ModTime().Equal(f.Modified) {
		err = t.setTime(int(dir.Fd()), ".", f)
	}

	return asTarget(errors.Join(err, dir.Close()))
}

// setDirAttributes sets all attributes of an open directory, and its time if that is known.
func (t *Target) setDirAttributes(fd int, f *File) error {
	calls := openRestored(fd)
	existing, _ := attributes.Xattrs(fd) // unreadable ones can't be removed either
	for name := range existing {
		_, wanted := f.Attributes.Xattrs[name]
		stale := name == attributes.DefaultACL || t.exact && strings.HasPrefix(name, "user.")
		if wanted || !stale {
			continue
		}
		if err := calls.clear(name); err != nil {
			return err
		}
	}

	err := t.setAttributes(f, calls, true)
	if err != nil || f.Modified.IsZero() {
		return err
	}

	return t.setTime(fd, ".", f)
}
