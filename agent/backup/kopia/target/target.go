package target

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/fsm"
)

// coarsestTimeResolution is the precision of times on FAT, the coarsest of all file systems.
const coarsestTimeResolution = 2 * time.Second

var errInTheWay = errors.New("something else is in the way")

const inTheWayAdvice = "move it, or restore with --overwrite beside"

// File is a file, directory or link of a backup.
type File struct {
	Path       string // relative to the target
	Mode       os.FileMode
	Size       int64
	Modified   time.Time
	User       uint32
	Group      uint32
	Link       string // target of a symbolic link
	Attributes *attributes.Attributes

	FirstLink  string                           // path of the first name of a file with hard links; empty for its own
	Virtual    bool                             // a directory that only groups several source paths
	Empty      bool                             // a directory that has no entries in the backup
	InNewDir   bool                             // its parent directory was just created; see [Dir]
	Replaces   bool                             // [Target.Decide] has found a file that it takes the place of
	HasContent func(content io.ReadSeeker) bool // whether this is the content of the file; only for regular files
	Exposure   Above                            // of the directories of all names of a file with hard links

	lostPrivileges bool         // see dropPrivileges
	replaced       *unix.Stat_t // of the file that it takes the place of, as [Target.Decide] has found it
}

// Target is the directory that is restored into. All access goes through an os.Root or
// [Target.openBeneath], so nothing outside of the directory is read or written, whatever links it contains.
type Target struct {
	// WasMountRead reports whether the backup has read a file system that was mounted at a path.
	WasMountRead func(rel string) bool
	// WorkspaceID is the same for all restores of the same files.
	WorkspaceID string
	// ExtraFiles is nil unless a directory is restored exactly, or by an undo.
	ExtraFiles *ExtraFileRemover
	// Replaced is nil unless the restore can be undone. A dry run adds to it, and a real one obeys it.
	Replaced *backup.Replaced
	// Above limits the permissions of the directory or, if it keeps its own, of the entries restored into it.
	Above Above

	root             *os.Root // nil if dirMissing is set
	top              *os.File // the same directory, for [Target.openBeneath]
	dir              string
	resolved         func() (string, error) // dir without symlinks, as it was opened
	origin           bool                   // files return to their original paths, which messages show in full
	confinement      *backup.Confinement
	overwrite        fsm.Overwrite
	besideStamp      string
	exact            bool
	isUndo           bool
	dryRun           bool // nothing is written
	dirMissing       bool // the directory doesn't exist in a dry run, so everything is new
	wasEmpty         bool // it was created or empty: it gets the attributes of the restored directory
	canChown         bool
	owners           *attributes.LocalOwners // nil to restore numeric IDs
	lacksPermissions func() bool             // see probeLacksPermissions
	mounts           func() *mountView
	omissions        *Omissions
	parents          []parent // to be finished by Close, the highest first
	exposures        sync.Map // see ExposureOf
	claimedInodes    sync.Map // see claimInode
	listings         listings // see checkSpelling
	disks            disks
	linksFlushed     sync.Once // see [PathInTarget.Link]
	standIns         standIns
	author           author

	claim   *Claim                    // nil unless this node is a reader of a divided restore
	resumed atomic.Pointer[time.Time] // see [Workspace.Resume]
}

// Open opens the directory to restore into and creates it if necessary. Attributes that it
// doesn't support are added to the omissions. If owners is nil, numeric IDs are restored.
func Open(t backup.Target, folders Folders, owners *attributes.LocalOwners, o *Omissions) (*Target, error) {
	out, err := newTarget(t, owners, o)
	if err != nil {
		return nil, err
	}

	if !t.DryRun {
		err = out.makePath(out.dir, folders)
	}
	if err == nil {
		err = out.open(t.Run)
	}
	if err != nil {
		return nil, targetError(errors.Join(err, out.finishParents(), out.disks.close()))
	}

	if out.origin {
		out.addOpenedParents(folders)
	}

	return out, nil
}

// newTarget checks that a restore may write to a directory, without changing anything.
func newTarget(t backup.Target, owners *attributes.LocalOwners, o *Omissions) (*Target, error) {
	switch t.Overwrite {
	case "", fsm.Never, fsm.Always, fsm.IfNewer, fsm.IfEncrypted, fsm.Beside:
	default:
		return nil, fmt.Errorf("%w: overwrite %q", backup.ErrTarget, t.Overwrite)
	}

	if !filepath.IsAbs(t.Dir) || strings.ContainsRune(t.Dir, 0) {
		return nil, fmt.Errorf("%w: %q is not an absolute path", backup.ErrTarget, t.Dir)
	}

	t.Dir = filepath.Clean(t.Dir)
	out := &Target{
		WasMountRead: func(string) bool { return false },
		dir:          t.Dir,
		confinement:  t.Confinement,
		origin:       t.ToOrigin,
		overwrite:    t.Overwrite,
		besideStamp:  t.Stamp,
		exact:        t.Exact,
		isUndo:       t.IsUndo,
		dryRun:       t.DryRun,
		canChown:     os.Geteuid() == 0,
		owners:       owners,
		omissions:    o,
		mounts:       sync.OnceValue(func() *mountView { return readMounts(t.Dir) }),
	}
	if out.besideStamp == "" || t.Overwrite != fsm.Beside {
		out.besideStamp = time.Now().UTC().Format("20060102T150405Z")
	}

	if err := t.Confinement.Check(t.Dir, t.ToOrigin); err != nil {
		return nil, targetError(err)
	}

	if !t.Scratch {
		if err := checkNotOwnData(t.Dir); err != nil {
			return nil, targetError(err)
		}
	}

	if err := backup.CheckLinksLeadSomewhere(t.Dir); err != nil {
		return nil, targetError(err)
	}

	return out, nil
}

// open opens the directory.
func (t *Target) open(run string) error {
	root, err := os.OpenRoot(t.dir + "/") // the slash prevents waiting for the writer if it is a named pipe
	if t.dryRun && errors.Is(err, os.ErrNotExist) {
		t.dirMissing = true
		return nil
	}

	if err != nil {
		return err
	}

	if err := t.confinement.CheckOpened(t.dir, root, t.origin); err != nil {
		return errors.Join(err, root.Close())
	}

	if t.top, err = root.OpenFile(".", unix.O_PATH|unix.O_DIRECTORY, 0); err != nil {
		return errors.Join(err, root.Close())
	}

	t.root = root
	t.resolved = sync.OnceValues(func() (string, error) { return backup.PathOfOpen(t.top) })
	t.author.begin(run)
	t.wasEmpty = isEmpty(root, ".")
	t.lacksPermissions = sync.OnceValue(t.probeLacksPermissions)

	return nil
}

// probeLacksPermissions reports whether the file system stores no permissions. Like exFAT, it then
// stores no owners either, and rounds times. This takes a temporary file, so a dry run can't find
// out: it reports files that an earlier restore left there as different.
func (t *Target) probeLacksPermissions() bool {
	if t.dryRun {
		return false
	}

	in, tmp := t.root, t.temporaryName()
	if t.claim != nil { // a reader must not change the time of the target after the restore has ended
		in = t.claim.workspace
	}

	f, err := in.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return false
	}

	plain := attributes.IsUnsupported(chmod(int(f.Fd()), 0o640))
	return errors.Join(f.Close(), in.Remove(tmp)) == nil && plain
}

// DisplayPath returns the path for messages. It is absolute if there are several targets.
func (t *Target) DisplayPath(rel string) string {
	rel = t.FinalPath(rel)
	if t.origin {
		return path.Join(t.dir, rel)
	}
	return rel
}

// Close flushes the restored files to disk and closes the target.
func (t *Target) Close() error {
	if t.dirMissing {
		return nil
	}
	defer t.author.end()

	t.removeStandIns()
	return errors.Join(targetError(t.finishParents()), t.Flush(), t.disks.close(), t.top.Close(), t.root.Close())
}

// setTime sets the modification time. It passes seconds and nanoseconds separately, because an
// int64 with nanoseconds since 1970 overflows in 2262.
func (t *Target) setTime(dir int, name string, f *File) error {
	spec := unix.Timespec{Sec: f.Modified.Unix(), Nsec: int64(f.Modified.Nanosecond())}
	err := unix.UtimesNanoAt(dir, name, []unix.Timespec{spec, spec}, unix.AT_SYMLINK_NOFOLLOW)
	if attributes.IsUnsupported(err) {
		t.omissions.Add("dates", t.FinalPath(f.Path))
		return nil
	}

	return err
}

func targetError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", backup.ErrTarget, err)
}

func ignoreMissing(err error) error {
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return err
}
