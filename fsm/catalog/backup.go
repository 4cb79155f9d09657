package catalog

import (
	"time"

	"bcm/fsm/options"
	"bcm/fsm/result"
	"bcm/fsm/run"
	"bcm/fsm/table"
)

// Backup is one run of one task, and the result that it stored.
type Backup struct {
	table.Meta
	run.Run
	Task          string                  `cbor:"task,omitempty"` // id; "" for a backup without a task
	Client        string                  `cbor:"client"`
	Repository    string                  `cbor:"repository"`
	Storages      []string                `cbor:"storages,omitempty"`
	Source        *options.Source         `cbor:"source,omitempty"`             // of a backup without a task
	Commands      *options.CommandOptions `cbor:"commands,omitempty" since:"2"` // of a backup without a task
	Level         options.Level           `cbor:"level"`
	Slot          table.Time              `cbor:"slot"`            // the scheduled time; 0 for a manual backup
	StartDeadline table.Time              `cbor:"until,omitempty"` // latest start of an attempt; 0 means no limit
	Snapshot      string                  `cbor:"snapshot,omitempty"`
	Stats         result.Stats            `cbor:"stats"`
	// paths of the source that were missing or not accessible
	Missing int `cbor:"missing,omitempty"`
	// what is suspicious about the result, until a person accepts it
	Anomaly string `cbor:"anomaly,omitempty" since:"2"`
	// of each path; only the newest backup of a task that is not suspicious keeps them, and later ones
	Sizes *result.Sizes `cbor:"sizes,omitempty" since:"9"`
	// when a node last saw that the storage has all that a restore needs; 0 if none has
	ProvedAt table.Time `cbor:"proved_at,omitempty" since:"9"`
	// when a verification found it damaged; a later proof counts instead
	DamagedAt table.Time `cbor:"damaged_at,omitempty" since:"9"`
	// status of a deleted backup before its deletion
	StatusBeforeDeletion run.Status `cbor:"was,omitempty" since:"2"`
	Protection
}

// Result is how the run ended, also when the backup was deleted since. Until it ends, it is the
// status.
func (b *Backup) Result() run.Status {
	if b.Status == run.Deleted && b.StatusBeforeDeletion != "" {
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
			return b.Task != "" && b.IsGood()
		}),
		// backups that can be restored, and deleted backups, by client
		table.ByText("restorable", func(b *Backup) *string { return &b.Client }, (*Backup).IsGood),
		table.ByText("deleted", func(b *Backup) *string { return &b.Client }, func(b *Backup) bool {
			return b.Status == run.Deleted && b.StatusBeforeDeletion != ""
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
			return b.Status == run.Deleted && b.Snapshot == ""
		}),
	},
	Texts: func(b *Backup, emit func(string)) {
		emit(b.Snapshot)
		emit(b.Error)
	},
	SearchIndex: true,
	Intern: func(b *Backup, p *table.Interner) {
		b.Run.Intern(p)
		p.Text(&b.Task, &b.Client, &b.Repository, (*string)(&b.Level))
		p.List(&b.Storages)
	},
})

// NewTable returns an empty table for these rows.
func (*Backup) NewTable() table.Any { return table.New(BackupSchema) }

// KeepDeleted is how long the rows of deleted backups and of ended jobs are kept.
const KeepDeleted = 90 * 24 * time.Hour

// IsGood reports whether the backup has stored data and was not deleted.
func (b *Backup) IsGood() bool {
	return b.Snapshot != "" && (b.Status == run.Succeeded || b.Status == run.Warning)
}
