package fsm

import (
	"slices"

	"bcm/fsm/table"
)

// CopyPayload has the fields that only copies of repositories need.
type CopyPayload struct {
	Trim   Trim `cbor:"trim,omitempty"`
	Repair bool `cbor:"repair,omitempty"`           // only what is lost; a prune with it only mends
	Merge  bool `cbor:"merge,omitempty" since:"12"` // copy only if the source has newer backups
	// Deleted also copies the deleted blobs that the source still keeps. The source may be the target itself.
	Deleted bool `cbor:"deleted,omitempty" since:"14"`
	IsTurn  bool `cbor:"is_turn,omitempty" since:"17"` // it updates a removable disk
}

// PrunePayload has the fields that only prunes need.
type PrunePayload struct {
	Exclusive bool `cbor:"exclusive,omitempty" since:"15"` // see repository_exclusive.go
}

// ForgetPayload has the fields that only removals of snapshots need.
type ForgetPayload struct {
	MoreBackups []string `cbor:"more_backups,omitempty" since:"15"` // ids, besides [Job.Backup]
}

// DrillPayload has the fields that only restore drills need.
type DrillPayload struct {
	Files   int            `cbor:"files,omitempty"` // in the sample
	Report  *Report        `cbor:"report,omitempty"`
	Check   *DrillCheck    `cbor:"check,omitempty" since:"14"`
	Checked *CheckedBackup `cbor:"checked,omitempty" since:"14"` // set together with Check
}

const (
	// MaxProofBytes bounds a report's certificate and signature together, in bytes.
	MaxProofBytes = 8 << 10
	// KeepReports is how long the reports of drills are kept.
	KeepReports = 400 * Day
)

// RestorePayload has the fields that only restores need.
type RestorePayload struct {
	Restore Restore    `cbor:"restore"`
	AsOf    table.Time `cbor:"as_of,omitempty"` // the repository is read as it was then; 0 means as it is now
	Changes []Change   `cbor:"changes,omitempty"`

	UndoBackups []string `cbor:"undo_backups,omitempty" since:"17"` // ids, the oldest first
}

// ScrubPayload has the fields that only scrubs need.
type ScrubPayload struct {
	GiveUp bool `cbor:"give_up,omitempty"` // checks only the lost blobs, and accepts the loss of those still missing

	// Full makes a storage in a bucket read all blobs instead of a sample. A disk always does. With it, the update
	// of a removable disk begins with a scrub.
	Full bool `cbor:"full,omitempty" since:"8"`
}

// VerifyPayload has the fields that only verifications need.
type VerifyPayload struct {
	Percent          int      `cbor:"percent,omitempty"`               // of the data that is read
	DamagedSnapshots []string `cbor:"hit,omitempty"`                   // the first damaged snapshots
	OnPrimary        bool     `cbor:"on_primary,omitempty" since:"14"` // reads only the primary copy of each volume

	// LostClient is the name of a client that the state lacks, and that has a damaged snapshot.
	LostClient string `cbor:"lost_client,omitempty" since:"16"`

	// Only of a check for the gate:
	IsCheck  bool      `cbor:"is_check,omitempty" since:"16"`
	ReadBack bool      `cbor:"read_back,omitempty" since:"16"` // the node has known what a check is
	Coverage *Coverage `cbor:"coverage,omitempty" since:"17"`
}

// CertifyPayload has the fields that only installations of certificates need.
type CertifyPayload struct {
	Certificate string `cbor:"certificate,omitempty"` // id
}

// LaunchPayload has the fields that only launches need.
type LaunchPayload struct {
	Launch *Launch `cbor:"launch,omitempty"`
}

// Launch is a task that a SEP sesam server should run.
type Launch struct {
	Task  string `cbor:"task"` // its name on the server
	Level Level  `cbor:"level"`

	// Of a [ClientMove]:
	Pool string `cbor:"pool,omitempty" since:"15"`
	// A backup of this level that has started since then, and has not failed, makes a new one needless.
	Since table.Time `cbor:"since,omitempty" since:"15"`
}

// ChangePayload has the fields that only changes of a server's clients need.
type ChangePayload struct {
	Objects []DefinedObject `cbor:"objects,omitempty" since:"15"` // each after those that it needs

	// Also of a launch:
	Move string `cbor:"move,omitempty" since:"15"` // id of the [ClientMove] whose step it is

	// Also of a launch or a copy:
	Answered bool `cbor:"answered,omitempty" since:"15"` // a failure was not for lack of an answer
}

// SyncPayload has the fields that only syncs need.
type SyncPayload struct {
	Revision uint64 `cbor:"revision,omitempty"` // the revision to which the job brings the server
	Steps    []Step `cbor:"steps,omitempty"`
}

// DropSecrets removes the secrets from an order to a server.
func (p *SyncPayload) DropSecrets() {
	p.Steps = slices.Clone(p.Steps)
	for i := range p.Steps {
		p.Steps[i].Sealed = nil
	}
}

// Trim is what a copy does with blobs that its source no longer has.
type Trim string

// The ways to trim. Blobs are never deleted at once, nor while they are younger than the
// minimum age of the storage; the storage itself enforces that.
const (
	TrimNone    Trim = ""        // keep them, unless a list names them; see [Comparison.Pruned]
	TrimBounded Trim = "bounded" // delete them, unless there are suspiciously many; see copy_legacy.go
	TrimAll     Trim = "all"     // delete them; a person asked for it
)
