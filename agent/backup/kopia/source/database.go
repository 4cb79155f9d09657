package source

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// The files of a running database belong together, but a backup reads them one after the other. The
// copy can be damaged although no file changed while it was read.

// servers are the database servers by a file of their data folder. The file named running exists
// beside it until the server is shut down.
var servers = map[string]struct{ name, running string }{
	"PG_VERSION": {"PostgreSQL", "postmaster.pid"},
	"ibdata1":    {"MariaDB or MySQL", "ibtmp1"},
}

// liveLogAge is how long after its last write the log of an SQLite database counts as in use. Many
// programs keep an idle database open, and that can be copied.
const liveLogAge = 10 * time.Minute

// warnOfDatabase warns if an entry of a source path belongs to a database that is in use, unless it is
// read from a snapshot.
func (n *diskNode) warnOfDatabase(from *sourcePath) {
	const advice = "so the copy may be damaged: back up a dump or a snapshot, " +
		"as in the recipe for %s (docs/tasks/recipes.md)"

	server, isServer := servers[n.diskName]
	file, isLog := strings.CutSuffix(n.diskName, "-wal")

	switch {
	case !isServer && !isLog, n.reader.onlyCounts(), from.origin != path.Clean(from.path):
	case isServer && n.hasNeighbour(server.running):
		n.reader.warn(path.Dir(n.snapshotPath()),
			fmt.Sprintf("a database server runs in this folder, "+advice, server.name))
	case isLog && n.size > 0 && time.Since(n.modified) < liveLogAge && n.hasNeighbour(file+"-shm"):
		n.reader.warn(strings.TrimSuffix(n.snapshotPath(), "-wal"),
			fmt.Sprintf("a program writes to this database, "+advice, "SQLite"))
	}
}

// withoutLog is the warning for an SQLite database whose log is not empty and not in the backup. The age
// of the log doesn't matter: commits can stay in it for as long as the database is open.
const withoutLog = "the newest changes of this database may be in its file -wal, which the backup leaves out: " +
	"back up a dump, as in the recipe for SQLite (docs/tasks/recipes.md)"

// warnOfDatabasePath warns of a database that is itself a path of the source.
func (n *diskNode) warnOfDatabasePath(from *sourcePath) {
	n.warnOfDatabase(from)

	log, exists := n.neighbour(n.diskName + "-wal")
	isLog := func(t sourcePath) bool { return t.device == log.Dev && t.inode == log.Ino }
	if exists && log.Size > 0 && !slices.ContainsFunc(n.reader.source.sourcePaths, isLog) {
		n.reader.warn(n.snapshotPath(), withoutLog)
	}
}

// warnOfExcludedLog warns if an excluded file is the log of a database that is in the backup.
func (f *fileNode) warnOfExcludedLog() {
	file, isLog := strings.CutSuffix(f.diskName, "-wal")
	if !isLog || f.size == 0 || f.reader.onlyCounts() {
		return
	}

	if f.hasNeighbour(file) && !f.reader.excluded(f.parent, file, f) {
		f.reader.warn(strings.TrimSuffix(f.snapshotPath(), "-wal"), withoutLog)
	}
}

func (n *diskNode) hasNeighbour(name string) bool {
	_, exists := n.neighbour(name)
	return exists
}

// neighbour returns the state of a name in the directory of the entry, unless that is a folder.
func (n *diskNode) neighbour(name string) (st unix.Stat_t, exists bool) {
	n.limiter().acquire()
	defer n.limiter().release()

	err := unix.Fstatat(int(n.fd.Fd()), name, &st, unix.AT_SYMLINK_NOFOLLOW)
	return st, err == nil && st.Mode&unix.S_IFMT != unix.S_IFDIR
}
