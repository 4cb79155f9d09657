package backupapi

import (
	"slices"
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
	"bcm/pki"
)

// UndoInput starts the undo of a restore.
type UndoInput struct {
	// Only report what would change
	DryRun bool `json:"dry_run,omitempty"`

	// Don't store the files that the undo replaces or removes, so that it can't be undone itself
	NoUndo bool `json:"no_undo,omitempty"`

	// Fail before the first change if the target has too little room; true by default
	CheckRoom *bool `json:"check_room,omitempty"`
}

// UndoFields say whether a restore can be undone.
type UndoFields struct {
	// For the undo of a restore: id of that restore
	Undoes string `json:"undoes,omitempty"`

	// For restore: it replaces and removes files without storing them first
	NoUndo bool `json:"no_undo,omitempty"`

	// For restore: time until which it can be undone; absent if it can't
	UndoUntil *time.Time `json:"undo_until,omitempty"`

	// For restore: why it can't be undone now
	UndoObstacle string `json:"undo_obstacle,omitempty"`

	// For a dry run: why the restore would fail without no_undo, because it can't store the files that it replaces
	NeedsNoUndo string `json:"needs_no_undo,omitempty"`
}

func showUndo(v *fsm.View, j *fsm.Job) UndoFields {
	out := UndoFields{
		Undoes:       j.Restore.Undoes,
		NoUndo:       j.Restore.NoUndo,
		UndoUntil:    model.TimeOrNil(v.UndoUntil(j)),
		UndoObstacle: v.WhyNoUndo(j),
	}
	if j.Restore.DryRun && !j.Restore.NoUndo && j.LosesFiles() {
		out.NeedsNoUndo = v.WhyNoUndoBackup(j)
	}

	return out
}

// withoutUndoBackups lists undo backups only in the bin. Otherwise a script would take one for a client's newest.
func withoutUndoBackups(c *rest.Call) ([]listing.Condition[fsm.Backup], error) {
	if slices.Contains(c.Query["bin"], "true") {
		return nil, nil
	}

	isUndo := listing.Bool("undo", "", func(b *fsm.Backup) bool { return b.IsUndo })
	return listing.FixedCondition(isUndo, "false"), nil
}

func undoRestore(c *rest.Call, in *UndoInput) (Job, error) {
	undone, err := jobInPath(c, fsm.RestoreJob)
	if err != nil {
		return Job{}, err
	}
	if err := checkUndoPlace(c, undone); err != nil {
		return Job{}, err
	}

	return applyJobCommand(c, &command.CreateJob{
		ID:   pki.NewID(),
		Kind: fsm.RestoreJob,
		Restore: fsm.Restore{
			Undoes:    undone.ID,
			DryRun:    in.DryRun,
			NoUndo:    in.NoUndo,
			CheckRoom: in.CheckRoom == nil || *in.CheckRoom,
		},
	})
}

// checkUndoPlace returns an error if the place where a restore has written may be another machine or another client's
// by now.
func checkUndoPlace(c *rest.Call, undone *fsm.Job) error {
	if n, ok := c.View.Nodes.Get(undone.RequestedNode); ok {
		if err := placement.CheckNotMoved(n); err != nil {
			return err
		}
	}

	first := fsm.ValueOf(c.View.FirstRestore(undone.ID))
	b, ok := c.View.Backups.Get(first.Backup)
	if !ok {
		return nil // the command demands data:write
	}

	return checkOrigin(c, b, &first.Restore, first.RequestedNode)
}
