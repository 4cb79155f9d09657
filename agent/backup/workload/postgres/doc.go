// Package postgres backs up a PostgreSQL server over its replication protocol, and restores it to a point in time.
//
// A snapshot has a base, which is a copy of the server's files, and the write-ahead log (WAL) since:
//
//	data/         the data folder
//	tablespaces/  a folder for each further tablespace
//	wal/          whole segments of the log, the last one filled with zeros
//	previous/     the base before, only in the snapshot that has a new one
//
// Most backups take all that from their parent, and add the new part of the log. A replication slot makes the
// server keep that part. A backup that makes a new base goes on fetching the log meanwhile, and other backups store
// the log beside it. The package never confirms anything to the server as a standby does, so no commit waits for it.
package postgres
