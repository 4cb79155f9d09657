package result

import (
	"bcm/fsm/run"
	"bcm/fsm/warninglist"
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
}

// Outcome is the result of an attempt.
type Outcome struct {
	Status   run.Status `cbor:"status"` // succeeded, warning, failed or cancelled
	Error    string     `cbor:"error,omitempty"`
	Snapshot string     `cbor:"snapshot,omitempty"` // of a backup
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
	// of a failed sync: the server answered to the end, so all steps were tried
	AllTried bool `cbor:"spoken,omitempty"`

	Sizes *Sizes `cbor:"sizes,omitempty" since:"9"` // of a backup of files

	AllWarnings *warninglist.List `cbor:"all_warnings,omitempty" since:"3"`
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
	Extra     int64 `cbor:"extra,omitempty"`   // blobs that the source no longer has
	Trimmed   int64 `cbor:"trimmed,omitempty"` // deleted blobs
	Refused   int64 `cbor:"refused,omitempty"` // blobs that the source sent with other content than it had announced
}
