package workload

import (
	"context"
	"encoding/json"
	"io"

	"bcm/agent/backup"
	"bcm/fsm"
)

// Kind backs up one kind of source. It learns only in the next run which backups the cluster has recorded and
// copied, so it gives up nothing at the source before then, unless waiting is the greater risk.
type Kind struct {
	Backup func(context.Context, *Run) (Cursor, error)
	// Restore replaces the restore of a whole snapshot into a folder. It may be nil.
	Restore func(context.Context, Stored, backup.Target) error
	// CleanUp implements [backup.Engine.CleanUp]. It may be nil.
	CleanUp func(context.Context, fsm.Source) error
}

// Cursor is what a snapshot records for its restore, and for the next backup.
type Cursor struct {
	fsm.Cursor
	State json.RawMessage `json:"state,omitempty"` // only its kind understands it
}

// Run is one attempt of a backup.
type Run struct {
	Source  fsm.Source
	TaskID  string // "" without a task
	Full    bool
	Secret  func(name string) string
	Builder Builder
	Meter   *backup.Meter

	// Parent is the backup to continue from, and Copied the newest one that all copies have. Both may be zero.
	// The kind must check that they are of the same data.
	Parent, Copied Cursor

	// For a database; see [fsm.Order]:
	Ahead     Cursor
	LogOnly   bool
	BeginCopy func(context.Context) error // may be nil

	// WhenStored may be set by the kind. It is called once the storage has the whole snapshot.
	WhenStored func(context.Context)

	Warnings  *backup.WarningList
	Omissions fsm.Omissions
	Notes     []string // for the log

	Promotion *fsm.Promotion // may be set by a backup that fails
}

// Warn adds a warning about the whole run.
func (r *Run) Warn(text string) { r.Warnings.Add(".", text) }

// Omit records that the backup lacks something.
func (r *Run) Omit(o fsm.Omission, reason string) {
	r.Omissions = append(r.Omissions, o)
	r.Warnings.AddWarning(backup.Warning{Path: o.Path, Reason: reason, Missing: o.Kind == ""})
}

// Stored is a snapshot during a restore.
type Stored interface {
	Cursor() Cursor
	// Files returns the regular files directly in a folder. For a file, it returns that one without a name.
	Files(ctx context.Context, path string) ([]backup.Entry, error)
	// Check reads all data of a file, and returns [backup.ErrCorrupt] if any is damaged.
	Check(ctx context.Context, path string) error
	// Copy writes the content of a file.
	Copy(ctx context.Context, path string, to io.Writer) error
	// Restore is like [backup.Engine.Restore] for plain files.
	Restore(ctx context.Context, path string, t backup.Target) error
}
