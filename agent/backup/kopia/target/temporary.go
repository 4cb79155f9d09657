package target

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"bcm/internal/remove"
)

// The name of a temporary file identifies its writer, so that a later restore can tell whether that writer
// still runs. A reader is identified by its [Claim], and all other restores by an author.

const temporaryPrefix = ".bcm-restore-"

// abandonedAfter is the age at which a temporary file is removed if nothing is known about its writer.
const abandonedAfter = 24 * time.Hour

var (
	authorsFile = regexp.MustCompile(`^\.bcm-restore-([0-9a-f]{8})\.([0-9a-f]{8})\.([0-9a-f]{12})-\d+$`)
	readersFile = regexp.MustCompile(`^\.bcm-restore-([0-9a-f]{12})-(\d+-[0-9a-f]{16})-\d+$`)
	workspaces  = regexp.MustCompile(`^\.bcm-restore-[0-9a-f]{12}$`)
)

// author is a running restore. It holds a shared lock on a random byte of the root directory. All processes of
// the machine can see that lock, it needs no right to write, and it ends with the process.
type author struct {
	machine, run string
	offset       int64
	lock         *os.File // nil if it can't be taken
	names        atomic.Int64
}

// machineID is the same for processes that see each other's locks, also after a reboot.
var machineID = sync.OnceValue(func() string {
	// Any of these may be missing or shared in a container.
	var root unix.Stat_t
	_ = unix.Stat("/", &root)
	host, _ := os.Hostname()
	id, _ := os.ReadFile("/etc/machine-id")

	return shortHash(fmt.Sprint(host, id, root.Ino))
})

func shortHash(text string) string { return Checksum([]byte(text))[:8] }

// begin takes the lock. Without it, the restore counts as one on an unknown machine.
func (a *author) begin(run string) {
	a.offset = rand.Int64N(1 << 48)
	unique := shortHash(fmt.Sprint(a.offset))
	a.machine, a.run = unique, unique
	if run != "" {
		a.run = shortHash(run)
	}

	a.lock, _ = os.Open("/") // the next call fails, too
	if unix.FcntlFlock(a.lock.Fd(), unix.F_OFD_SETLK, byteLock(unix.F_RDLCK, a.offset)) == nil {
		a.machine = machineID()
	}
}

func (a *author) end() { _ = a.lock.Close() } // it was only locked

func byteLock(kind int16, offset int64) *unix.Flock_t {
	return &unix.Flock_t{Type: kind, Start: offset, Len: 1}
}

// hasEnded reports whether the restore that had a lock on this machine has ended.
func (a *author) hasEnded(hexOffset string) bool {
	offset, _ := strconv.ParseInt(hexOffset, 16, 64) // the pattern has checked it
	lock := byteLock(unix.F_WRLCK, offset)
	err := unix.FcntlFlock(a.lock.Fd(), unix.F_OFD_GETLK, lock)

	return offset != a.offset && err == nil && lock.Type == unix.F_UNLCK
}

// temporaryName returns an unused file name.
func (t *Target) temporaryName() string {
	a := &t.author
	if t.claim != nil {
		return fmt.Sprintf("%s-%s-%d", t.workspaceName(), t.claim.Name, a.names.Add(1))
	}

	return fmt.Sprintf("%s%s.%s.%012x-%d", temporaryPrefix, a.machine, a.run, a.offset, a.names.Add(1))
}

func isTemporary(name string) bool {
	return strings.HasPrefix(name, temporaryPrefix) && (authorsFile.MatchString(name) || readersFile.MatchString(name))
}

// isInUse reports whether a path may belong to a running restore.
func (t *Target) isInUse(rel string) bool {
	name := path.Base(rel)
	return (isTemporary(name) || workspaces.MatchString(name)) && !t.isAbandoned(rel)
}

// isAbandoned reports whether the writer of a temporary file has ended.
func (t *Target) isAbandoned(rel string) bool {
	name := path.Base(rel)
	byAuthor, byReader := authorsFile.FindStringSubmatch(name), readersFile.FindStringSubmatch(name)

	switch {
	case byAuthor != nil && byAuthor[1] == t.author.machine:
		return t.author.hasEnded(byAuthor[3])
	case byAuthor != nil && byAuthor[2] == t.author.run: // an earlier attempt on another machine
		return true
	case byReader != nil && byReader[1] == t.WorkspaceID:
		return errors.Is(checkExists(t.root, path.Join(t.workspaceName(), byReader[2])), os.ErrNotExist)
	}

	info, err := t.root.Lstat(rel)
	return err == nil && time.Since(changeTime(info)) > abandonedAfter
}

// Enter prepares an existing directory for restored files. It removes the temporary files of restores that
// have ended. It also includes the file system in flushes: an earlier attempt may not have flushed it.
func (t *Target) Enter(rel string) { t.removeLeftovers(rel, isTemporary) }

// RemoveReadersLeftovers removes the temporary files of lost readers from a directory that several nodes write
// to. It does nothing unless the target continues their work.
func (t *Target) RemoveReadersLeftovers(rel string) {
	if t.resumed.Load() != nil {
		t.removeLeftovers(rel, readersFile.MatchString)
	}
}

func (t *Target) removeLeftovers(rel string, matches func(name string) bool) {
	if t.dryRun {
		return
	}

	dir, err := t.openDir(rel)
	if err != nil {
		return // restoring its files reports the error
	}
	defer func() { _ = dir.Close() }() // it was only read from

	_, err = t.disks.add(dir)
	for err == nil {
		var names []string
		names, err = dir.Readdirnames(listBatch)

		for _, name := range names {
			if matches(name) && t.isAbandoned(path.Join(rel, name)) && t.claim.Check() == nil {
				t.removeTemporary(path.Join(rel, name))
			}
		}
	}
}

// removeTemporary removes a temporary file, or a stand-in with its content.
func (t *Target) removeTemporary(rel string) {
	err := ignoreMissing(t.root.Remove(rel))
	if errors.Is(err, unix.ENOTEMPTY) {
		// The name isn't enough: users can rename folders whose content they may not remove.
		info, statErr := t.root.Lstat(rel)
		if statErr == nil && (isUnfinished(info) || t.lacksPermissions()) {
			err = remove.TreeIn(t.root, rel)
		}
	}

	if err != nil {
		t.omissions.Add("the removal of temporary files, which you may delete", rel)
	}
}
