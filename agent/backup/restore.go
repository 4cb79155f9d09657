package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"bcm/agent/stall"
	"bcm/fsm"
)

// restore restores the files that the order names.
func (r messagingRole) restore(ctx context.Context, repo Repo, o fsm.Order, ev Events) (fsm.Outcome, error) {
	if o.Restore == nil || o.Snapshot == "" {
		return fsm.Outcome{}, fmt.Errorf("%w: no snapshot to restore", errIncompleteOrder)
	}

	division, endParts := r.divide(ctx, o)
	defer endParts()

	target := r.target(o)
	target.Division = division
	defer stall.Of(ctx).Await(targetCause(target))()

	if o.Undoable {
		undo := &undoWriter{messagingRole: r, order: o}
		target.StoreReplaced = func(replaced *Replaced, ev Events) error { return undo.store(ctx, replaced, ev) }
	}

	if !o.Restore.DryRun {
		removeOldRecords(r.restoreRecords)
		target.Disks = NewAttemptDisks(r.restoreRecords, o.ID)
	}

	if len(o.MoreSnapshots) > 0 {
		target.Undone = &UndoneFiles{}
	}

	stats, err := r.engine.Restore(ctx, repo, SnapshotID(o.Snapshot), o.Restore.Path, target, ev)

	// The further snapshots of an undo have what people changed between two attempts.
	target.Overwrite = fsm.Beside
	for _, snapshot := range o.MoreSnapshots {
		if err != nil && !errors.Is(err, ErrTarget) { // a failure of single files spares the others
			break
		}

		more, moreErr := r.engine.Restore(ctx, repo, SnapshotID(snapshot), o.Restore.Path, target, ev)
		stats.add(more)
		err = cmp.Or(err, moreErr)
	}

	if err == nil {
		target.Disks.forget()
	}

	err = explainMixed(o, &stats, err)

	out := fsm.Outcome{
		Stats: fsm.Stats{
			Files:    stats.Files,
			Bytes:    stats.Bytes,
			Warnings: stats.ProblemCount,
			Skipped:  stats.Skipped,
		},
		Warnings: warningTexts(stats.Problems),
		Changes:  stats.Changes,
	}

	r.attachWarnings(&out, stats.Problems)
	return out, err
}

// target returns the target of a restore and of its parts.
func (r *Role) target(o fsm.Order) Target {
	target := Target{
		Dir:                 o.Restore.Target,
		ToOrigin:            o.Restore.Origin,
		Only:                o.Restore.Only,
		Exclude:             o.Restore.Exclude,
		SkipRoomCheck:       !o.Restore.CheckRoom,
		Overwrite:           o.Restore.Overwrite,
		Stamp:               o.Restore.At.Time().UTC().Format("20060102T150405Z"),
		OwnersByName:        o.Restore.Owners == fsm.OwnersByName,
		Exact:               o.Restore.Exact,
		DryRun:              o.Restore.DryRun,
		Until:               o.Restore.Until,
		Tablespaces:         o.Restore.Tablespaces,
		Disk:                o.Restore.Disk,
		CheckPercent:        float64(o.Percent),
		Run:                 o.ID,
		WithholdCredentials: o.Restore.WithholdsCredentials,
		Warn:                r.warningLogger(o),
	}
	if o.Reading != nil {
		target.Run = o.Reading.Run
	}
	if o.Restore.EncryptedIn != "" {
		target.EncryptedIn = new(SnapshotID(o.EncryptedIn)) // if that backup is gone, the restore fails
	}
	if o.Restore.Undoes != "" {
		target.Dir = ""
		target.ToOrigin = true
		target.IsUndo = true
	}

	target.Confinement = r.confinementOf(o)
	return target
}

// confinementOf returns the limits of a restore, nil if it has none.
func (r *Role) confinementOf(o fsm.Order) *Confinement {
	isDistrusted := o.Restore.Limited && r.name != fsm.RoleClient // an agent only has its own client's files

	switch {
	case o.Restore.Undoes != "":
		return &Confinement{} // its backup has followed no link
	case o.Restore.Origin && (o.Restore.Confined || isDistrusted):
		return &Confinement{Links: o.Links, ClientFolders: o.Folders, OnlyKnownLinks: isDistrusted}
	case !o.Restore.Confined:
		return nil
	case o.Reading != nil:
		return &Confinement{Folders: r.restoreFolders}
	}

	return &Confinement{Folders: r.restoreFolders, NewFolders: loadNewFolders(r.restoreRecords, o.ID)}
}
