package model

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// RestoreInput starts a restore.
type RestoreInput struct {
	// File to restore, or folder whose content to restore; a path in the backup or on the client,
	// default / for everything
	Path string `json:"path,omitempty"`

	// Several paths to restore instead of one; they keep their structure below their common folder
	Paths []string `json:"paths,omitempty"`

	// Id of a later backup of the same task. Only the files that look encrypted there are restored; needs origin
	EncryptedIn string `json:"encrypted_in,omitempty"`

	// Id or name of the backup manager to restore on; for a restore to the origin, default the node
	// that reads the client now
	Node string `json:"node,omitempty"`

	// Absolute path of the target folder on the node
	Target string `json:"target,omitempty"`

	// Restore to the original location instead of a target
	Origin bool `json:"origin,omitempty"`

	// Rule for overwriting existing files: never (default), always, if-newer or if-encrypted; beside writes
	// NAME.restored-TIME instead
	Overwrite string `json:"overwrite,omitempty"`

	// Owners of restored files: number (default) keeps the ids, name finds users and groups of the
	// same name on the node
	Owners string `json:"owners,omitempty"`

	// Also remove what was added to the restored folders after the backup, except what the backup
	// left out; implies overwrite always
	Exact bool `json:"exact,omitempty"`

	// Only report what would change
	DryRun bool `json:"dry_run,omitempty"`

	// Replace and remove files without storing them first, so that the restore can't be undone
	NoUndo bool `json:"no_undo,omitempty"`

	// Paths to leave alone: whole paths on the client, or patterns as in the excludes of a task
	Exclude []string `json:"exclude,omitempty"`

	// Fail before the first change if the target has too little room; true by default
	CheckRoom *bool `json:"check_room,omitempty"`

	// Number of backup managers that write the files together, or auto; 1 by default. Each must have
	// the target mounted at the same path
	Readers *Readers `json:"readers,omitempty"`

	WorkloadTarget
}

// WorkloadTarget has the options for restores of databases and disks.
type WorkloadTarget struct {
	// For a PostgreSQL server: the moment to restore; by default the end of the backup. If a backup doesn't have it,
	// another one of its task is restored
	Until *time.Time `json:"until,omitempty"`

	// For a PostgreSQL server with tablespaces: absolute path of the folder that gets them
	Tablespaces string `json:"tablespaces,omitempty"`

	// Block device to overwrite with an image of the backup, instead of a target; needs data:write
	Disk string `json:"disk,omitempty"`
}

// AddTo returns a restore with these options.
func (t *WorkloadTarget) AddTo(r fsm.Restore) fsm.Restore {
	r.Until, r.Tablespaces = RestoreTime(t.Until), t.Tablespaces
	r.Disk = t.Disk

	return r
}

// RestoreTime returns [fsm.Restore.Until]. A time far away must not turn into another one, or into none.
func RestoreTime(until *time.Time) table.Time {
	if until == nil {
		return 0
	}
	return table.Time(max(until.Sub(time.Unix(0, 0)), 1))
}

// Change counts the files and links that a restore treated, or would treat, in the same way.
type Change struct {
	// new, replaced, beside, skipped or same; permissions for a folder that gets another owner or mode; for an exact
	// restore also removed, or kept because the backup left it out or the restore excludes it; for an undo also kept,
	// to protect later work
	Kind string `json:"kind"`

	Count int64 `json:"count"`

	// The first paths, relative to the target
	Paths []string `json:"paths"`
}

// Options returns the options of the restore, without the choice of several paths.
func (in *RestoreInput) Options() fsm.Restore {
	return in.AddTo(fsm.Restore{
		Path:      in.Path,
		Target:    in.Target,
		Origin:    in.Origin,
		Overwrite: fsm.Overwrite(in.Overwrite),
		Owners:    fsm.Owners(in.Owners),
		Exact:     in.Exact,
		DryRun:    in.DryRun,
		Exclude:   in.Exclude,
		NoUndo:    in.NoUndo,
	})
}

// RestoreNote returns what the reader of a dry run has to know, and "" for a real restore.
func RestoreNote(r *fsm.Restore) string {
	switch {
	case !r.DryRun:
		return ""
	case r.Undoes != "":
		return "This is a dry run: nothing is written. Files that the restore has added stay."
	case r.IsOfWorkload():
		return "This is a dry run: nothing is written or removed. The restore itself can't be undone."
	case r.Exact:
		return "This is a dry run: nothing is written or removed."
	}

	return "This is a dry run: nothing is written. Files added after the backup stay, unless the restore is exact."
}
