package fsm

import (
	"cmp"
	"fmt"
	"time"

	"bcm/fsm/table"
)

// Backup is one run of one task, and the result that it stored. A manager holds millions, so a test limits its size.
type Backup struct {
	table.Meta
	Run
	Task          string          `cbor:"task,omitempty"` // id; "" for a backup without a task
	Client        string          `cbor:"client"`
	Repository    string          `cbor:"repository"`
	Storages      []string        `cbor:"storages,omitempty"`
	Source        *Source         `cbor:"source,omitempty"`             // of a backup without a task
	Commands      *CommandOptions `cbor:"commands,omitempty" since:"2"` // of a backup without a task
	Level         Level           `cbor:"level"`
	Slot          table.Time      `cbor:"slot"`            // the scheduled time; 0 for a manual backup
	StartDeadline table.Time      `cbor:"until,omitempty"` // latest start of an attempt; 0 means no limit
	Snapshot      string          `cbor:"snapshot,omitempty"`
	Stats         Stats           `cbor:"stats"`
	Times         Times           `cbor:"times,omitzero" since:"14"`
	// paths of the source that were missing or not accessible
	Missing int `cbor:"missing,omitempty"`
	// what is suspicious about the result, until a person accepts it
	Anomaly string `cbor:"anomaly,omitempty" since:"2"`
	// nil unless the comparison with earlier backups has findings
	Screening *Screening `cbor:"screening,omitempty" since:"17"`
	// when a person has accepted that
	AcceptedAt table.Time `cbor:"accepted_at,omitempty" since:"14"`
	Omissions  Omissions  `cbor:"omissions,omitempty" since:"14"`
	// of each path; only the newest backup of a task that is not suspicious keeps them, and later ones
	Sizes *Sizes `cbor:"sizes,omitempty" since:"9"`
	// when a node last saw that the storage has all that a restore needs; 0 if none has
	ProvedAt table.Time `cbor:"proved_at,omitempty" since:"9"`
	// when a verification found it damaged; a later proof counts instead
	DamagedAt table.Time `cbor:"damaged_at,omitempty" since:"9"`
	// a user has accepted the damage, so verifications of the repository skip the backup
	GivenUp bool `cbor:"given_up,omitempty" since:"14"`
	// a clone may have read it; Anomaly says so too
	Disputed bool `cbor:"disputed,omitempty" since:"15"`
	// in the last drill that has run one
	PassedCheck bool `cbor:"passed_check,omitempty" since:"14"`
	// it has the files that a restore has replaced or removed; see restore_undo.go
	IsUndo bool `cbor:"is_undo,omitempty" since:"17"`
	// all of its files are on network shares
	OnShares bool `cbor:"on_shares,omitempty" since:"17"`
	// of a backup without a task; see [Task.AvoidsManagers]
	AvoidsManagers bool `cbor:"avoids_managers,omitempty" since:"17"`
	// status of a deleted backup before its deletion
	StatusBeforeDeletion Status     `cbor:"was,omitempty" since:"2"`
	Bin                  *BinEntry  `cbor:"bin,omitempty" since:"14"` // nil unless it can be undeleted
	UndeletedAt          table.Time `cbor:"undeleted_at,omitempty" since:"14"`
	Mounts               []Mount    `cbor:"mounts,omitempty" since:"14"`
	// when another program has made the backup that this one imports; 0 for all others
	TakenAt table.Time `cbor:"taken_at,omitempty" since:"14"`
	// of the [Machine] that has read it
	Host      string  `cbor:"host,omitempty" since:"15"`
	MachineID string  `cbor:"machine,omitempty" since:"15"`
	Nearby    *Nearby `cbor:"nearby,omitempty" since:"16"` // nil unless a storage was on that machine
	// when the cluster found its snapshot, which an older state had forgotten; 0 for all others
	AdoptedAt table.Time `cbor:"adopted_at,omitempty" since:"16"`
	// nil if its paths have no links
	Followed *BackupLinks `cbor:"followed,omitempty" since:"16"`
	// of a database, a disk or a virtual machine
	Cursor *Cursor      `cbor:"cursor,omitempty" since:"15"`
	Part   DatabasePart `cbor:"part,omitempty" since:"16"`
	BackupProtection
}

// IsImport reports whether the backup has older files from another program. It says nothing about the client today.
func (b *Backup) IsImport() bool { return b.TakenAt != 0 }

// IsOfPresent reports whether the backup says how its client is, which imports and undo backups don't.
func (b *Backup) IsOfPresent() bool { return !b.IsImport() && !b.IsUndo }

// Date returns the time at which the client had the files of the backup.
func (b *Backup) Date() table.Time { return cmp.Or(b.TakenAt, b.StartedAt) }

// CompareStart orders backups by their start, the oldest first.
func CompareStart(a, b *Backup) int {
	return cmp.Or(cmp.Compare(a.StartedAt, b.StartedAt), cmp.Compare(a.ID, b.ID))
}

// Result is how the run ended, also when the backup was deleted since. Until it ends, it is the
// status.
func (b *Backup) Result() Status {
	if b.Status == Deleted && b.StatusBeforeDeletion != "" {
		return b.StatusBeforeDeletion
	}
	return b.Status
}

// BackupSchema describes the table and its indexes.
var BackupSchema = table.Define(table.Schema[Backup]{
	Name: "backups",
	Meta: func(b *Backup) *table.Meta { return &b.Meta },
	Indexes: []table.Index[Backup]{
		table.ByNumber(table.CreatedIndex, func(b *Backup) *table.Time { return &b.CreatedAt }, nil),
		table.ByText("status", func(b *Backup) *string { return (*string)(&b.Status) }, nil),
		table.ByText("client", func(b *Backup) *string { return &b.Client }, nil),
		table.ByText("task", func(b *Backup) *string { return &b.Task }, func(b *Backup) bool { return b.Task != "" }),
		table.ByText("node", func(b *Backup) *string { return &b.Node }, func(b *Backup) bool { return b.Node != "" }),
		// active runs by node
		table.ByText("active", func(b *Backup) *string { return &b.Node }, func(b *Backup) bool {
			return b.Status.Live()
		}),
		// backups that can be restored, by task
		table.ByText("good", func(b *Backup) *string { return &b.Task }, func(b *Backup) bool {
			return b.Task != "" && b.IsStored()
		}),
		// backups that can be restored, and deleted backups, by client
		table.ByText("restorable", func(b *Backup) *string { return &b.Client }, (*Backup).IsStored),
		table.ByText("deleted", func(b *Backup) *string { return &b.Client }, func(b *Backup) bool {
			return b.Status == Deleted && b.StatusBeforeDeletion != ""
		}),
		// backups that their links hide, by client
		table.ByText("escaped", func(b *Backup) *string { return &b.Client }, func(b *Backup) bool {
			return len(b.Escapes()) > 0
		}),
		byFolder(undeclaredTargets),
		// backups whose links another client may contest
		table.ByText("contestable", func(b *Backup) *string { return &b.Task }, (*Backup).isContestable),
		// backups in the bin, by repository
		table.ByText("bin", func(b *Backup) *string { return &b.Repository }, func(b *Backup) bool {
			return b.Bin != nil
		}),
		// unfinished runs by task
		table.ByText("open", func(b *Backup) *string { return &b.Task }, func(b *Backup) bool {
			return b.Task != "" && !b.Status.Ended()
		}),
		// waiting runs in the order in which nodes get them, and by the latest time to
		// start them
		table.ByPriority("waiting", func(b *Backup) uint8 { return uint8(127 - int16(b.Priority)) },
			func(b *Backup, rank uint8) { b.Priority = int8(127 - int16(rank)) },
			func(b *Backup) *table.Time { return &b.CreatedAt }, func(b *Backup) bool { return b.Status.Waits() }),
		table.ByNumber("until", func(b *Backup) *table.Time { return &b.StartDeadline }, func(b *Backup) bool {
			return b.StartDeadline != 0 && b.Status.Waits()
		}),
		// unfinished backups of the logs of databases, which have slots of their own
		table.ByText("log", func(b *Backup) *string { return (*string)(&b.Status) }, func(b *Backup) bool {
			return b.Part == LogPart && !b.Status.Ended()
		}),
		// active runs by client, repository and storage
		table.ByText("busy", func(b *Backup) *string { return &b.Client }, func(b *Backup) bool {
			return b.Status.Live()
		}),
		table.ByText("written", func(b *Backup) *string { return &b.Repository }, func(b *Backup) bool {
			return b.Status.Live()
		}),
		table.ByEach("writing", func(b *Backup, emit func(string)) {
			if b.Status.Live() {
				for _, s := range b.Storages {
					emit(s)
				}
			}
		}),
		// deleted backups whose snapshot is gone, by the time when it was removed
		table.ByNumber("gone", func(b *Backup) *table.Time { return &b.UpdatedAt }, func(b *Backup) bool {
			return b.Status == Deleted && b.Snapshot == ""
		}),
	},
	Texts:       func(b *Backup, emit func(string)) { emit(b.Error) },
	IDs:         func(b *Backup, emit func(string)) { emit(b.Snapshot) },
	SearchIndex: true,
	Intern: func(b *Backup, p *table.Interner) {
		b.Run.Intern(p)
		p.Text(&b.Task, &b.Client, &b.Repository, (*string)(&b.Level), &b.Host, &b.MachineID)
		p.Text((*string)(&b.Part))
		p.List(&b.Storages)
	},
})

// NewTable returns an empty table for these rows.
func (*Backup) NewTable() table.Any { return table.New(BackupSchema) }

// KeepDeleted is how long the rows of deleted backups and of ended jobs are kept.
const KeepDeleted = 90 * 24 * time.Hour

// IsStored reports whether the backup has stored data and was not deleted.
func (b *Backup) IsStored() bool {
	return b.Snapshot != "" && (b.Status == Succeeded || b.Status == Warning)
}

// BackupProtection keeps a backup from being deleted, automatically or by people.
type BackupProtection struct {
	Pinned bool  `cbor:"pinned,omitempty"` // it never expires
	Hold   *Hold `cbor:"hold,omitempty"`   // it stays until a given time
}

// Hold keeps a backup until a given time, for a reason.
type Hold struct {
	Until  table.Time `cbor:"until"`
	Reason string     `cbor:"reason"`
	By     string     `cbor:"by"` // who set it
}

// ProtectionReason returns what protects the backup at a moment, "" when nothing does.
func (p *BackupProtection) ProtectionReason(at table.Time) string {
	switch {
	case p.Pinned:
		return "pinned"
	case p.Hold != nil && p.Hold.Until > at:
		return fmt.Sprintf("on hold until %s by %s (%s)", p.Hold.Until, p.Hold.By, p.Hold.Reason)
	}

	return ""
}

// IsWeaker reports whether p protects a backup less than before does, at a moment.
func (p *BackupProtection) IsWeaker(before *BackupProtection, at table.Time) bool {
	if p.Pinned {
		return false
	}
	if before.Pinned {
		return true
	}

	return before.Hold != nil && before.Hold.Until > at && (p.Hold == nil || p.Hold.Until < before.Hold.Until)
}

// A backup is suspicious if it has shrunk by more than these ratios since the last one.
const (
	maxFileRatio     = 2   // number of files
	maxByteRatio     = 4   // size of the files
	maxDumpRatio     = 20  // size of the output of a command
	minFilesCompared = 10  // files; smaller sources are not compared
	minDumpBytes     = 64  // bytes; gzip writes less for an empty input
	minBytesCompared = 1e6 // smaller sources are not compared
)

// DumpAnomaly says what is suspicious about the output of a command, "" if nothing. last is nil for
// the first backup.
func DumpAnomaly(current, last *Stats) string {
	switch {
	case current.Bytes == 0:
		return "the command wrote nothing"
	case last != nil && current.Bytes*maxDumpRatio < last.Bytes:
		return fmt.Sprintf("the command wrote %d bytes, and %d the last time", current.Bytes, last.Bytes)
	case last == nil && current.Bytes < minDumpBytes:
		return fmt.Sprintf("the command wrote only %d bytes", current.Bytes)
	}

	return ""
}

// FilesAnomaly says what is suspicious about a backup of files, "" if nothing. last is nil for the
// first backup.
func FilesAnomaly(current, last *Stats) string {
	switch {
	case current.Files == 0 && (last == nil || last.Files > 0):
		return "there was no file to back up"
	case last == nil:
		return ""
	case last.Files >= minFilesCompared && current.Files*maxFileRatio < last.Files:
		return fmt.Sprintf("only %d files were there, and %d the last time", current.Files, last.Files)
	case last.Bytes >= minBytesCompared && current.Bytes*maxByteRatio < last.Bytes:
		return fmt.Sprintf("only %d bytes were there, and %d the last time", current.Bytes, last.Bytes)
	}

	return ""
}

// AddRemark adds a text of the managers to an outcome: as a warning, or as a line of its log.
func (o *Outcome) AddRemark(text string, warning bool) {
	if !warning {
		o.Log = append([]string{text}, o.Log...)
		return
	}

	o.Warnings = append([]string{text}, o.Warnings...)
	if o.Status == Succeeded {
		o.Status = Warning
	}
}
