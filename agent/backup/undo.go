package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"bcm/agent"
	"bcm/agent/stall"
	"bcm/fsm"
	"bcm/fsm/command"
)

// ErrNoUndo is returned by a restore that can't store the files that it would replace or remove.
var ErrNoUndo = errors.New("nothing was changed, because the files that the restore would replace or remove " +
	"can't be stored for an undo")

var errUndoEnded = errors.New("the managers have ended the undo backup")

// undoWriter stores the undo backups of one attempt of a restore; see restore_undo.go in package fsm.
type undoWriter struct {
	messagingRole
	order fsm.Order
	count int
}

// store implements [Target.StoreReplaced]. It returns nil only when the cluster has the backup in the bin.
func (w *undoWriter) store(ctx context.Context, replaced *Replaced, ev Events) error {
	w.count++
	o := w.order
	id := fsm.DeriveID("undo", o.ID, fmt.Sprint(o.Fence), strconv.Itoa(w.count))

	err := w.storeAs(ctx, id, replaced, ev)
	if err == nil || ctx.Err() != nil {
		return cmp.Or(context.Cause(ctx), err)
	}

	// The cause is only text, or the cluster would take it for a fault of the backup that is being restored.
	return fmt.Errorf("%w: %w: %s; remove the cause, or add --no-undo to go on without",
		ErrRefused, ErrNoUndo, err.Error())
}

func (w *undoWriter) storeAs(ctx context.Context, id string, replaced *Replaced, ev Events) error {
	if w.messenger == nil {
		return errIncompleteOrder
	}

	o, err := w.begin(ctx, id)
	if err != nil {
		return err
	}

	repo, err := w.connector.Repo(*o.Repository)
	if err != nil {
		return err
	}
	repo.Fence = o.Fence
	repo.Volumes = w.connector.newestVolumes(undoMessenger{w.messenger}, o)

	snap, err := w.engine.Backup(ctx, repo, fsm.Source{Paths: replaced.Folders()}, BackupOptions{
		Client:    o.Client,
		Task:      fsm.UndoTask(w.order.ID),
		Run:       id,
		Attempt:   o.Attempt,
		Fence:     o.Fence,
		MachineID: agent.MachineID(),
		Full:      true,
		Only:      replaced,
	}, ev)
	if err != nil {
		return err // the cluster ends the backup with the attempt of the restore
	}

	return w.report(ctx, &command.FinishBackup{ID: id, Attempt: o.Attempt, Outcome: fsm.Outcome{
		Status:   fsm.Succeeded,
		Snapshot: string(snap.ID),
		Stats: fsm.Stats{
			Files:    snap.Files,
			Bytes:    snap.Bytes,
			NewFiles: snap.NewFiles,
			NewBytes: snap.NewBytes,
		},
	}})
}

// begin asks the cluster for an undo backup, and waits for its order.
func (w *undoWriter) begin(ctx context.Context, id string) (fsm.Order, error) {
	err := w.report(ctx, &command.BeginUndoBackup{ID: id, Job: w.order.ID, Attempt: w.order.Attempt})
	if err != nil {
		return fsm.Order{}, err
	}

	defer stall.Of(ctx).Await(managersCause)()
	waiting, cancel := context.WithTimeoutCause(ctx, keyDecisionTimeout, errUndoEnded)
	defer cancel()

	for {
		o, changed := undoMessenger{w.messenger}.Order()
		if o.ID == id {
			return o, nil
		}

		select {
		case <-changed:
		case <-waiting.Done():
			return o, context.Cause(waiting)
		}
	}
}

func (w *undoWriter) report(ctx context.Context, cmd fsm.Command) error {
	defer stall.Of(ctx).Await(managersCause)()
	return w.messenger.Report(ctx, cmd)
}

// undoMessenger presents the undo backup of a restore as an order of its own.
type undoMessenger struct{ agent.Messenger }

// Order returns the zero order unless an undo backup is running.
func (m undoMessenger) Order() (fsm.Order, <-chan struct{}) {
	restore, changed := m.Messenger.Order()
	if restore.Undo == nil || restore.Repository == nil {
		return fsm.Order{}, changed
	}

	access := *restore.Undo.Repository
	access.Password = restore.Repository.Password

	return fsm.Order{
		ID:         restore.Undo.ID,
		Kind:       fsm.BackupOrder,
		Attempt:    1,
		Fence:      restore.Undo.Fence,
		Client:     restore.Undo.Client,
		Repository: &access,
	}, changed
}
