package source

import (
	"errors"
	"io"
	"maps"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/provider"
)

// "No such file" doesn't prove that a file was deleted: SMB also gives this error for names that it
// lists but can't open. So a directory collects such names, and is listed again when it is done.

// ErrLeftOut is the error of an entry that needs no warning from the caller. kopia still counts it,
// so the join of a divided backup looks at the entry again.
var ErrLeftOut = errors.New("left out")

const (
	// maxUnreadable is how many names a directory collects before it is listed again early.
	maxUnreadable = 100_000
	// maxListings is how often a directory is listed again while it keeps changing. Names such as those
	// of lock files come and go between a listing and a lookup.
	maxListings = 3
)

// unreadableEntries are the entries of a directory that were listed, but not found afterwards. They may
// have been deleted.
type unreadableEntries struct {
	mu     sync.Mutex
	byName map[string]unreadableEntry
}

type unreadableEntry struct {
	warning backup.Warning // applies unless the entry was deleted
	changed unix.Timespec  // the entry's change time; zero if the lookup failed
}

// isGone reports whether an error is that of a deleted file.
func isGone(err error) bool { return errors.Is(err, os.ErrNotExist) || errors.Is(err, unix.ESTALE) }

// readError returns the error for kopia after the entry couldn't be read. err may be nil.
func (n *diskNode) readError(err error) error {
	if !isGone(err) || n.parent == nil || n.reader.onlyCounts() {
		return err
	}

	if !n.reader.IsPart {
		n.warnUnlessDeleted(n.unread(err))
	}
	return ErrLeftOut
}

// unread returns the warning that the entry is not in the backup.
func (n *diskNode) unread(err error) backup.Warning {
	return backup.Warning{Path: n.snapshotPath(), Reason: provider.Reason(err), Missing: true}
}

// attributesFailed reports that the entry is stored without some of its attributes.
func (n *diskNode) attributesFailed(path string, err error) {
	w := backup.Warning{Path: path, Reason: provider.Reason(err), Partial: true}
	if isGone(err) && !n.reader.IsPart {
		n.warnUnlessDeleted(w)
	} else {
		n.reader.Warn(w)
	}
}

// warnUnlessDeleted leaves a warning to the directory of the entry.
func (n *diskNode) warnUnlessDeleted(w backup.Warning) {
	if n.parent == nil {
		n.reader.Warn(w)
		return
	}

	d := &n.parent.unreadable
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.byName == nil {
		d.byName = map[string]unreadableEntry{}
	}
	d.byName[n.diskName] = unreadableEntry{w, n.stat.Ctim}
}

// recheckUnreadable lists the directory again, and warns of the unreadable entries that it still has.
// It does nothing unless it has collected more entries than moreThan.
func (d *dirNode) recheckUnreadable(moreThan int) {
	d.unreadable.mu.Lock()
	count := len(d.unreadable.byName)
	d.unreadable.mu.Unlock()

	if count <= moreThan {
		return
	}

	d.limiter().acquire() // first, because others hold the limiter while they add a name
	defer d.limiter().release()
	d.unreadable.mu.Lock()
	defer d.unreadable.mu.Unlock()

	entries := d.unreadable.byName
	d.unreadable.byName = nil
	if err := d.dropDeleted(entries); isGone(err) { // the directory itself may have been deleted
		d.warnUnlessDeleted(d.unread(err))
		return
	}

	for _, entry := range entries {
		d.reader.Meter.CountError()
		d.reader.Warn(entry.warning)
	}
}

// dropDeleted removes the entries that are gone, or whose names belong to new files.
func (d *dirNode) dropDeleted(entries map[string]unreadableEntry) error {
	fd, last := int(d.opened.Fd()), d.stat.Ctim
	for range maxListings {
		listed, err := listedAmong(fd, entries)
		if err != nil {
			return err
		}

		maps.DeleteFunc(entries, func(name string, _ unreadableEntry) bool { return !listed[name] })

		var now unix.Stat_t
		err = unix.Fstat(fd, &now)
		if err != nil || now.Ctim == last || len(entries) == 0 {
			return err
		}

		last = now.Ctim
		maps.DeleteFunc(entries, func(name string, entry unreadableEntry) bool {
			var st unix.Stat_t
			exists := unix.Fstatat(fd, name, &st, unix.AT_SYMLINK_NOFOLLOW) == nil
			return exists && st.Ctim != entry.changed && st.Ctim.Nano() >= d.stat.Ctim.Nano()
		})
	}

	return nil
}

// listedAmong lists an open directory, and returns those of the wanted names that it has.
func listedAmong(dir int, wanted map[string]unreadableEntry) (map[string]bool, error) {
	fd, err := unix.Openat(dir, ".", unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}

	f := os.NewFile(uintptr(fd), ".")
	defer func() { _ = f.Close() }() // it was only read from

	listed := map[string]bool{}
	for {
		names, err := f.Readdirnames(readdirBatch)
		for _, name := range names {
			if _, ok := wanted[name]; ok {
				listed[name] = true
			}
		}

		if errors.Is(err, io.EOF) {
			return listed, nil
		} else if err != nil {
			return nil, err
		}
	}
}
