package target

import (
	"errors"
	"fmt"
	"os"
	"path"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
)

// errLinkedDir refuses a partial restore into a directory that has become a symbolic link.
// Replacing the link would hide all other files behind it.
var errLinkedDir = errors.New("it is a link to another folder now, and restores follow no links; " +
	"name the real folder as the target, or restore this whole folder")

// unfinishedMode is the mode of a new directory until it gets its attributes. It keeps others out.
// The sticky bit, which is useless in a private directory, tells the next restore that an
// interrupted one left the directory.
const unfinishedMode = os.ModeSticky | 0o700

func isUnfinished(dir os.FileInfo) bool {
	return dir.Mode()&^os.ModeSetgid == os.ModeDir|unfinishedMode
}

// Dir is a directory in the target.
type Dir struct {
	Path string
	// New says that the directory was just created, or would be in a dry run. So files in it
	// replace nothing.
	New bool
	// Narrows says that the directory may be open to more users now than when it is finished.
	Narrows bool
	// Reclaimed says that the directory was in use or private, and still gets the attributes of the backup.
	Reclaimed bool

	// ChangesRights says that the directory will get another owner, mode or access control list than it had.
	ChangesRights bool

	// StaysClosed says that an undo leaves the permissions of the directory, because it opens none.
	StaysClosed bool

	// IsLockedOut says that the undo also takes the directory from those whom the restore has let in.
	IsLockedOut bool

	// Finish says what [Target.FinishDir] sets.
	Finish finishAction
}

// finishAction says what a directory gets from the backup after its content was restored.
type finishAction int

const (
	finishNothing finishAction = iota
	finishTime
	finishAll
)

// MakeDir creates a directory. With overwrite "beside" it has a new name if the original one is
// taken. whole says that everything in the directory is restored, not only a selection.
func (t *Target) MakeDir(f *File, whole bool) (Dir, error) {
	if err := t.claim.Check(); err != nil {
		return Dir{}, err
	}

	whole = whole && !f.Attributes.IsPassage
	dir, err := t.makeDir(f, whole)
	if errors.Is(err, os.ErrExist) { // another writer was faster
		dir, err = t.makeDir(f, whole)
	}
	if err == nil && dir.Finish != finishAll {
		err = t.KeepDir(dir.Path, f)
	}

	return dir, err
}

func (t *Target) makeDir(f *File, whole bool) (Dir, error) {
	parentMissing := t.dryRun && f.InNewDir
	if t.dirMissing || parentMissing {
		return t.mkdir(f.Path)
	}

	rel := f.Path
	existing, err := t.lookUp(rel)
	if err == nil && !existing.IsDir() && t.overwrite == fsm.Beside {
		rel = t.besideName(rel)
		existing, err = t.lookUp(rel) // an earlier attempt may have created it
	}

	switch {
	case errors.Is(err, os.ErrNotExist):
		return t.mkdir(rel)
	case whole && t.mayBeExtra(f, err):
		return t.makeStandIn(f, false)
	case err != nil:
		return Dir{}, err
	case existing.IsDir() && t.holdsOwnData(rel):
		return Dir{}, targetError(ErrOwnData)
	case existing.IsDir() && t.isMountedSinceRestore(rel):
		return Dir{}, targetError(errNewMount)
	case existing.IsDir() && t.resumed.Load() != nil:
		return t.resumeDir(f, existing, rel), nil
	case existing.IsDir():
		return t.enterDir(f, existing, rel, whole)
	case rel != f.Path:
		return Dir{}, fmt.Errorf("%w: %w: %s isn't a directory", backup.ErrTarget, errInTheWay, rel)
	case !whole && t.isUndo && t.leadsToDir(rel):
		return Dir{}, targetError(errNewLink)
	case !whole && t.leadsToDir(rel):
		return Dir{}, targetError(errLinkedDir)
	case !t.mayReplace(f, existing):
		return Dir{}, fmt.Errorf("%w: %w: it isn't a directory; %s", backup.ErrTarget, errInTheWay, inTheWayAdvice)
	}

	return t.makeStandIn(f, true)
}

// enterDir prepares an existing directory for its content.
func (t *Target) enterDir(f *File, existing os.FileInfo, rel string, whole bool) (Dir, error) {
	d := Dir{Path: rel}
	d.StaysClosed = whole && t.wouldOpen(f, existing)
	d.IsLockedOut = d.StaysClosed && t.admitsNewcomers(f, existing)

	switch {
	case d.IsLockedOut:
		if err := t.lockOut(f, existing, rel); err != nil {
			return Dir{}, err
		}
	case !d.StaysClosed:
		d.Finish, d.Reclaimed = t.prepareExistingDir(f, existing, whole)
	}

	if d.Finish == finishAll && !isUnfinished(existing) {
		d.ChangesRights = !t.sameRights(f, existing) || t.compareACLs(f).differ
		d.Narrows = d.ChangesRights || len(f.Attributes.Xattrs) > 0
	}

	if !f.Empty || d.Finish != finishNothing { // otherwise it may be the mount point of an unrelated file system
		t.Enter(rel)
	}

	return d, nil
}

func (t *Target) makeStandIn(f *File, replaces bool) (Dir, error) {
	rel, err := t.addStandIn(f, replaces)
	if err != nil {
		return Dir{}, err
	}

	return t.mkdir(rel)
}

func (t *Target) mkdir(rel string) (Dir, error) {
	created := Dir{
		Path:   rel,
		New:    true,
		Finish: finishAll,
	}
	if t.dryRun {
		return created, nil
	}

	in, err := t.openDir(path.Dir(rel)) // Root.Mkdir refuses the sticky bit
	if err != nil {
		return Dir{}, targetError(err)
	}

	if _, err = t.disks.add(in); err == nil {
		err = unix.Mkdirat(int(in.Fd()), path.Base(rel), attributes.SystemMode(unfinishedMode))
	}

	return created, targetError(errors.Join(err, in.Close()))
}

// FinishDir sets the attributes of a directory. It must be called after all of its content was
// restored, because writing into a directory changes its time.
func (t *Target) FinishDir(d Dir, f *File) error {
	if s, rest := t.standIns.find(d.Path); s != nil {
		if s.at == "" {
			return nil
		}
		d.Path = s.at + rest
	}

	if t.dryRun {
		return t.noteDirAttributes(d, f)
	}
	if d.Finish == finishNothing && f.Empty {
		return nil
	}
	if err := t.claim.Check(); err != nil {
		return err
	}

	dir, err := t.openDir(d.Path)
	if d.Finish == finishNothing && errors.Is(err, os.ErrPermission) {
		return nil // nothing was written to it either
	}
	if err != nil {
		return targetError(err)
	}

	if d.Finish == finishAll {
		err = t.setDirAttributes(int(dir.Fd()), f)
	} else if d.Finish == finishTime && !hasModTime(dir, f.Modified) {
		err = t.setTime(int(dir.Fd()), ".", f)
	}

	return targetError(errors.Join(err, t.disks.syncDir(dir), dir.Close()))
}

// hasModTime reports whether an open file is known to have a modification time.
func hasModTime(file *os.File, modified time.Time) bool {
	info, err := file.Stat()
	return err == nil && info.ModTime().Equal(modified)
}

// setDirAttributes sets all attributes of an open directory, and its time if that is known.
func (t *Target) setDirAttributes(fd int, f *File) (err error) {
	if !path.IsAbs(f.Path) { // not a directory above the target
		f = t.unenforced(t.aboveOf(f.Path), fd, "..", f).narrowed(f)
	}

	calls := callsByFD(fd)
	existing, _ := attributes.Xattrs(fd) // attributes that can't be read can't be removed either
	for name := range existing {
		_, wanted := f.Attributes.Xattrs[name]
		if wanted || !t.isStaleXattr(name) {
			continue
		}
		if err := calls.clearXattr(name); err != nil {
			return err
		}
	}

	if !f.Modified.IsZero() { // the mode comes last, because it marks the directory as finished
		err = t.setTime(fd, ".", f)
	}

	return errors.Join(err, t.setAttributes(f, calls, true))
}

// isStaleXattr reports whether a directory loses an extended attribute that it doesn't have in the backup.
func (t *Target) isStaleXattr(name string) bool {
	isAddedByUser := strings.HasPrefix(name, "user.")
	removesAdded := t.exact || t.isUndo
	isRemovedAddition := isAddedByUser && removesAdded

	return name == attributes.DefaultACL || isRemovedAddition
}
