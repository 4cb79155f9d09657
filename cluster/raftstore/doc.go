// Package raftstore keeps the files of a manager that raft needs: the log, the snapshots, and the
// current term and vote. It also keeps the metadata that says to whom a data directory belongs.
//
// A cluster that has lost its majority continues from the files of one manager; see [OpenSurvivor].
//
// # Errors
//
// A guard stands between raft and its files. After the first storage error the member stops: nobody
// knows what a failed write left on the disk, and a member that is not sure of its vote must not
// vote again. A full disk would be such an error, so changes are refused earlier, while some space
// and inodes are still free. Snapshots may use most of this reserve, since they allow the log to be
// compacted.
//
// # Log
//
// raft-boltdb keeps term and vote, and in new directories also the log. Older directories have their log in
// raft-wal. Neither verifies an entry when it reads it. The guard therefore stores a checksum with each entry, in
// the field that raft leaves to applications, and verifies it at each read from the disk. A damaged entry that the
// newest snapshot covers counts as deleted; any other one stops the member.
package raftstore
