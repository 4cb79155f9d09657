package source

import (
	"context"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"bcm/agent/backup/kopia/tree"
	"bcm/fsm"
)

// An SQLite database and its log belong together, but a backup reads them one after the other. The copy is
// consistent if both files had their stored states at the same moment, because SQLite recovers from that as from a
// crash. So a reader records the state of both whenever it handles one.

var logSuffixes = []string{"-wal", "-journal"}

// busyAge is how long after its last write a database counts as busy.
const busyAge = 10 * time.Minute

// fileState identifies a version of a file. It is zero for a missing or empty one.
type fileState struct{ Size, Modified int64 }

func storedState(e *tree.Entry) fileState {
	if e == nil || e.FileSize == 0 {
		return fileState{}
	}
	return fileState{e.FileSize, e.Modified().UnixNano()}
}

// sqliteState is the state of a database and its log at one moment.
type sqliteState struct {
	Suffix        string // of the log's name
	Database, Log fileState
	Hot           bool // the database needs the log
}

func (st sqliteState) isBusyAt(when time.Time) bool {
	return when.Sub(time.Unix(0, max(st.Database.Modified, st.Log.Modified))) < busyAge
}

// cutLogSuffix splits the name of a log. The suffix is "" for other names.
func cutLogSuffix(name string) (database, suffix string) {
	for _, suffix := range logSuffixes {
		if database, ok := strings.CutSuffix(name, suffix); ok {
			return database, suffix
		}
	}

	return name, ""
}

// isHotLog reports whether a file begins like a write-ahead log, or like the journal of an unfinished commit.
func isHotLog(head string) bool {
	return strings.HasPrefix(head, "\x37\x7f\x06") || strings.HasPrefix(head, "\xd9\xd5\x05\xf9")
}

// noteListedLog is like noteLog for an entry that is not being read, and may be excluded.
func (n *diskNode) noteListedLog(vanished bool) {
	_, suffix := cutLogSuffix(n.diskName)
	if suffix != "" && !n.reader.onlyCounts() {
		n.limiter().acquire()
		defer n.limiter().release()

		n.noteLog(vanished)
	}
}

// noteLog records the state of a database if the entry is its log. A log that has vanished counts as hot.
func (n *diskNode) noteLog(vanished bool) {
	if name, suffix := cutLogSuffix(n.diskName); suffix != "" {
		st := n.observeDatabase(name, suffix)
		st.Hot = st.Hot || vanished
		n.reader.addSQLiteClue(strings.TrimSuffix(n.snapshotPath(), suffix), st)
	}
}

// noteDatabase records the state of a file that may be a database.
func (n *diskNode) noteDatabase() {
	for _, suffix := range logSuffixes {
		n.reader.addSQLiteClue(n.snapshotPath(), n.observeDatabase(n.diskName, suffix))
	}
}

func (s *reader) addSQLiteClue(at string, st sqliteState) {
	if st.Database.Size > 0 && (st.Hot || st.isBusyAt(s.began)) { // a source may have millions of closed ones
		s.addClue(Clue{Path: at, SQLite: st})
	}
}

// observeDatabase returns the state of a database in the directory of the entry.
func (n *diskNode) observeDatabase(name, suffix string) sqliteState {
	st := sqliteState{Suffix: suffix, Database: n.stateOf(name), Log: n.stateOf(name + suffix)}
	st.Hot = st.Log.Size > 0 && isHotLog(n.headOf(name+suffix, 4))
	if n.stateOf(name) != st.Database {
		st.Database.Modified = 0 // these states are not from one moment, so they must match nothing
	}

	return st
}

// stateOf returns the state of a regular file in the directory of the entry.
func (n *diskNode) stateOf(name string) fileState {
	var st unix.Stat_t
	err := unix.Fstatat(int(n.fd.Fd()), name, &st, unix.AT_SYMLINK_NOFOLLOW)
	if err != nil || st.Size == 0 || st.Mode&unix.S_IFMT != unix.S_IFREG {
		return fileState{}
	}

	return fileState{st.Size, st.Mtim.Nano()}
}

// checkSQLite compares a stored database and one kind of its log with the states that readers have seen.
func (x *examiner) checkSQLite(ctx context.Context, at string, seen []sqliteState) {
	if !slices.ContainsFunc(seen, func(st sqliteState) bool { return st.Hot }) {
		return
	}

	suffix := seen[0].Suffix
	database, log := storedState(x.find(ctx, at)), storedState(x.find(ctx, at+suffix))
	logIsIdle := log.Size == 0 ||
		slices.ContainsFunc(seen, func(st sqliteState) bool { return st.Log == log && !st.Hot })
	stored := slices.IndexFunc(seen, func(st sqliteState) bool {
		return st.Database == database && (st.Log == log || logIsIdle && !st.Hot)
	})

	switch {
	case database.Size == 0: // it is excluded
	case stored < 0 && log.Size == 0:
		x.addTorn(at, fsm.TornSQLite, "the backup lacks the file "+suffix+" of this database")
	case stored < 0:
		x.addTorn(at, fsm.TornSQLite, writtenTo)
	case seen[stored].isBusyAt(x.source.reader.began) && x.isWritableCopy(at):
		x.addTorn(at, fsm.TornSQLite, noSnapshot)
	}
}
