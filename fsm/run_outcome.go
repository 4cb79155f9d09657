package fsm

import (
	"time"

	"bcm/fsm/table"
)

// Stats are the figures of a finished run.
type Stats struct {
	Files    int64 `cbor:"files,omitempty"`
	Bytes    int64 `cbor:"bytes,omitempty"`
	NewFiles int64 `cbor:"new_files,omitempty"` // files that the last backup did not have
	NewBytes int64 `cbor:"new_bytes,omitempty"` // written to storage
	Warnings int64 `cbor:"warnings,omitempty"`
	Skipped  int64 `cbor:"skipped,omitempty"` // by a restore: files and links that existed
	Deleted  int64 `cbor:"deleted,omitempty"` // by a prune: blobs
	Young    int64 `cbor:"young,omitempty"`   // by a prune: blobs that the storage still keeps because of their age

	Unused int64 `cbor:"unused,omitempty" since:"15"` // by an exclusive prune: bytes that a further one can free
}

// Outcome is the result of an attempt.
type Outcome struct {
	Status   Status `cbor:"status"` // succeeded, warning, failed or cancelled
	Error    string `cbor:"error,omitempty"`
	Snapshot string `cbor:"snapshot,omitempty"` // of a backup
	// of a backup: paths of the source that were missing or not accessible
	Missing  int         `cbor:"missing,omitempty"`
	Stats    Stats       `cbor:"stats"`
	Warnings []string    `cbor:"warnings,omitempty"` // the first ones, for the run's log
	Copy     *CopyReport `cbor:"copy,omitempty"`     // of a copy or a scrub
	// other output of the run, such as that of the commands before and after a backup
	Log              []string `cbor:"log,omitempty"`
	Changes          []Change `cbor:"changes,omitempty"` // of a restore
	Report           *Report  `cbor:"report,omitempty"`  // of a drill
	DamagedSnapshots []string `cbor:"hit,omitempty"`     // of a verification: the damaged snapshots
	// of a failed sync: indexes of the steps that were not carried out; empty when they are not
	// known
	UndoneSteps []int32 `cbor:"undone,omitempty"`
	// of a failed job on a server, or a copy: the other side answered to the end, so all steps were tried;
	// of a failed verification: it has checked all backups, even if it names none as damaged
	AllTried bool `cbor:"spoken,omitempty"`

	Cause Cause  `cbor:"cause,omitempty" since:"9"` // of Error
	Sizes *Sizes `cbor:"sizes,omitempty" since:"9"` // of a backup of files

	Screening *Screening `cbor:"screening,omitempty" since:"17"` // of a backup whose order has a baseline

	Healed []string `cbor:"healed,omitempty" since:"14"` // of a verification: the whole ones of [Order.GivenUp]

	Unknown []UnknownSnapshot `cbor:"unknown,omitempty" since:"16"` // of the verification of a whole repository

	// Only of an order with a [GateCheck]:
	ReadBack     bool      `cbor:"read_back,omitempty" since:"16"`
	DamagedInBin []string  `cbor:"damaged_in_bin,omitempty" since:"16"` // snapshots
	Coverage     *Coverage `cbor:"coverage,omitempty" since:"17"`

	Omissions Omissions `cbor:"omissions,omitempty" since:"14"` // of a backup
	Times     Times     `cbor:"times,omitzero" since:"14"`      // of a backup

	Machine Machine `cbor:"machine,omitzero" since:"15"` // that has read a backup
	Shares  Shares  `cbor:"shares,omitempty" since:"15"` // of a backup, if they have all its files
	// Disks has the file systems that a backup has read; see [Capacity.DiskID].
	Disks  []uint64 `cbor:"disks,omitempty" since:"16"`
	Cursor *Cursor  `cbor:"cursor,omitempty" since:"15"` // of a backup

	Links        ResolvedPaths `cbor:"links,omitempty" since:"16"` // of a backup: the paths that have led elsewhere
	LinkEvidence LinkEvidence  `cbor:"link_evidence,omitzero" since:"16"`

	Promotion *Promotion `cbor:"promotion,omitempty" since:"16"` // of a failed backup of a database

	AllWarnings *PackedWarnings `cbor:"all_warnings,omitempty" since:"3"`
	// of a backup: the node has seen that the storage has all that a restore needs
	Proved bool `cbor:"proved,omitempty" since:"9"`

	Forgotten int64 `cbor:"forgotten,omitempty" since:"9"` // of a prune: snapshots of deleted and abandoned backups

	Cleanup *Cleanup `cbor:"-"` // of a backup with a command after it; the agent reports it separately
}

// Message returns the error or, without one, the first warning.
func (o *Outcome) Message() string {
	if o.Error == "" && len(o.Warnings) > 0 {
		return o.Warnings[0]
	}
	return o.Error
}

// CopyReport is the state of the storage after a copy or a scrub.
type CopyReport struct {
	Blobs     int64 `cbor:"blobs"` // of the repository on the storage
	Bytes     int64 `cbor:"bytes"`
	Lost      int64 `cbor:"lost,omitempty"`
	Found     int64 `cbor:"found,omitempty"`   // damaged or missing blobs that this scrub found
	Differing int64 `cbor:"differ,omitempty"`  // blobs whose content differs from the source
	Extra     int64 `cbor:"extra,omitempty"`   // blobs that the source no longer has; 0 after a complete trim
	Trimmed   int64 `cbor:"trimmed,omitempty"` // deleted blobs
	Refused   int64 `cbor:"refused,omitempty"` // blobs that the source sent with other content than it had announced

	Comparison
	Unique int64 `cbor:"unique,omitempty" since:"14"` // blobs that the source lacks, and no deletion list names
	Ahead  bool  `cbor:"ahead,omitempty" since:"14"`  // nothing was copied because of them
	Full   bool  `cbor:"full,omitempty" since:"15"`   // the update has failed for lack of room
}

// Cleanup is the result of the command after a backup.
type Cleanup struct {
	Error string `cbor:"error,omitempty"` // "" for success
}

// CleanupFailure says that the command after a backup failed, so that a service may be stopped.
type CleanupFailure struct {
	Backup string     `cbor:"backup"` // id
	Node   string     `cbor:"node"`   // id
	At     table.Time `cbor:"at"`
	Error  string     `cbor:"error"`
}

// After returns the failure that remains after the command has run again; nil means none. If
// another node took over the same backup, its success says nothing about the first node.
func (f *CleanupFailure) After(backup, node, failure string, now table.Time) *CleanupFailure {
	switch {
	case failure != "":
		return &CleanupFailure{
			Backup: backup,
			Node:   node,
			At:     now,
			Error:  failure,
		}
	case f != nil && f.Backup == backup && f.Node != node:
		return f
	}

	return nil
}

// Report is the result of a restore drill, which restores a sample of a backup and compares
// it with the repository. The node that ran the drill signs it.
type Report struct {
	Job         string        `cbor:"job"`
	Backup      string        `cbor:"backup,omitempty"`
	Snapshot    string        `cbor:"snapshot"`
	Node        string        `cbor:"node"`
	At          table.Time    `cbor:"at"` // by the clock of the node
	Took        time.Duration `cbor:"took"`
	Files       int64         `cbor:"files"` // restored and equal
	Bytes       int64         `cbor:"bytes"`
	Mismatches  int64         `cbor:"mismatches"`            // files that were different
	Certificate []byte        `cbor:"certificate,omitempty"` // of the node at that time, in DER
	Signature   []byte        `cbor:"signature,omitempty"`   // over [Report.Signed]

	Check *CheckReport `cbor:"check,omitempty" since:"14"`
}

// Signed returns the text that the signature covers: the report without certificate and
// signature, in canonical CBOR.
func (r Report) Signed() []byte {
	r.Certificate, r.Signature = nil, nil
	return table.MustEncode(r)
}

// Proves reports whether the drill has shown that the backup can be restored. It does not
// check the signature.
func (r *Report) Proves() bool {
	return r != nil && r.Files > 0 && r.Mismatches == 0 && (r.Check == nil || r.Check.Result == CheckPassed)
}
