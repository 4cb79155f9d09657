package order

import "time"

// KnownBackupsSince is the version from which on the program of a node heeds a [KnownBackup].
const KnownBackupsSince = 9

// KnownBackup tells a prune what the cluster knows about one backup of the repository. A prune keeps
// all snapshots of the backups that it isn't told about, because the state may be older than they are.
type KnownBackup struct {
	ID       string      `cbor:"id"`
	State    BackupState `cbor:"state"`
	Snapshot string      `cbor:"snapshot,omitempty"` // if it is missing, the prune deletes nothing

	// Only if it is resumable: the names under which the next backup looks for its snapshots.
	Client string `cbor:"client,omitempty"`
	Task   string `cbor:"task,omitempty"`

	// Only if it is unfinished: when it was created, and how long that was before the prune's attempt.
	// The age holds even if the clock of the node is behind that of the cluster.
	Created Time          `cbor:"created,omitempty"`
	Age     time.Duration `cbor:"age,omitempty"`
}

// BackupState says which data of a backup is still needed.
type BackupState string

// The states of a [KnownBackup].
const (
	Unfinished BackupState = "unfinished" // it may need any data that existed since it was created
	Resumable  BackupState = "resumable"  // the next backup continues from its incomplete snapshots
	Ended      BackupState = "ended"      // nothing needs its incomplete snapshots
	Erased     BackupState = "erased"     // its result was deleted, so nothing needs any of its snapshots
)
