package source

import (
	"fmt"
	"path"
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

// warnOfDatabase warns if an entry belongs to a database that is in use, unless it is read from a
// snapshot.
func (n *diskNode) warnOfDatabase() {
	const advice = "so the copy may be damaged: back up a dump or a snapshot, as in the recipe for %s (docs/backups.md)"

	from := n.parent.sourcePath
	server, isServer := servers[n.diskName]
	file, isLog := strings.CutSuffix(n.diskName, "-wal")

	switch {
	case !isServer && !isLog, n.reader.onlyCounts(), from.origin != path.Clean(from.path):
	case isServer && n.hasNeighbour(server.running):
		n.reader.warn(n.parent.rel, fmt.Sprintf("a database server runs in this folder, "+advice, server.name))
	case isLog && n.size > 0 && time.Since(n.modified) < liveLogAge && n.hasNeighbour(file+"-shm"):
		n.reader.warn(strings.TrimSuffix(n.snapshotPath(), "-wal"),
			fmt.Sprintf("a program writes to this database, "+advice, "SQLite"))
	}
}

// hasNeighbour reports whether the directory of the entry has a name.
func (n *diskNode) hasNeighbour(name string) bool {
	n.limiter().acquire()
	defer n.limiter().release()

	var st unix.Stat_t
	return unix.Fstatat(int(n.fd.Fd()), name, &st, unix.AT_SYMLINK_NOFOLLOW) == nil
}
