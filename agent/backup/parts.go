package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"bcm/agent"
	"bcm/agent/backup/bottleneck"
	"bcm/agent/parts"
	"bcm/agent/stall"
	"bcm/fsm"
)

// This file connects the engine with package parts, on both sides of a divided run. On the run's own node, it
// passes the engine's parts to the cluster. On a reader, it passes the parts of the order to the engine.

// messagingRole is the role with the messenger of one attempt, which a divided run needs.
type messagingRole struct {
	*Role
	messenger agent.Messenger // nil if the node works alone
}

// divide returns the division for the engine, nil if the order allows none. Call end as soon as the
// engine has returned; it stops the parts that still run.
func (r messagingRole) divide(ctx context.Context, o fsm.Order) (d *Division, end func()) {
	if o.Division == nil || r.messenger == nil {
		return nil, func() {}
	}

	c := parts.NewCoordinator(ctx, r.messenger, o, r.log.With("run", o.ID, "attempt", o.Attempt))
	d = &Division{
		Readers: o.Division.Readers,
		Auto:    o.Division.Auto,
		Parts:   clusterParts{c},
		Explain: c.Explain,
	}

	return d, func() { c.Close(ctx) }
}

// clusterParts implements [Parts] with the readers of the cluster.
type clusterParts struct{ coordinator *parts.Coordinator }

func (c clusterParts) Add(ctx context.Context, added ...Part) error {
	work := make([]fsm.PartWork, len(added))
	for i, p := range added {
		work[i] = fsm.PartWork(p)
	}

	return c.coordinator.Add(ctx, work)
}

func (c clusterParts) Stop(ctx context.Context, number int) error {
	return c.coordinator.Stop(ctx, number)
}

func (c clusterParts) Next(ctx context.Context) (PartResult, error) {
	defer stall.Of(ctx).Moved()
	defer stall.Of(ctx).Await(stall.Cause{})() // no cause here: the readers report their own stalls

	defer bottleneck.Of(ctx).During(bottleneck.Readers)()

	ended, err := c.coordinator.Next(ctx)
	bottleneck.Of(ctx).Add(ended.Result.Times)
	amount := ended.Result.Amount

	return PartResult{
		Number:   ended.Number,
		Node:     ended.Node,
		Failure:  ended.Result.Failure,
		Files:    amount.Files,
		Bytes:    amount.Bytes,
		NewFiles: amount.NewFiles,
		NewBytes: amount.NewBytes,
		Data:     ended.Result.Data,
	}, err
}

// readParts works on the parts of another run, or of one of this node, until the order ends.
func (r messagingRole) readParts(ctx context.Context, repo Repo, o fsm.Order, ev Events) (fsm.Outcome, error) {
	if o.Reading == nil || r.messenger == nil {
		return fsm.Outcome{}, fmt.Errorf("%w: no run to work on", errIncompleteOrder)
	}

	// The engine and the log get the ID, attempt and fence of the divided run. The fence of the reader's own
	// order is used only for requests to the storage.
	whole := o
	whole.ID = o.Reading.Run
	whole.Kind = fsm.OrderKind(o.Reading.Kind)
	whole.Attempt = o.Reading.Attempt
	whole.Fence = o.Reading.Fence

	worker := &partWorker{
		role:     r.Role,
		repo:     repo,
		order:    whole,
		progress: ev,
		endHang:  func() {},
	}

	log := r.log.With("run", whole.ID, "attempt", whole.Attempt)

	return fsm.Outcome{}, parts.Read(ctx, r.messenger, worker.work, log)
}

// partWorker passes the parts of a reader to the engine, one after the other.
type partWorker struct {
	role     *Role
	repo     Repo
	order    fsm.Order // of the whole run
	progress Events

	done    fsm.Amount // of the earlier parts
	endHang func()     // see [partWorker.watch]

	// Parts share the throttle, since a new one would allow a burst at the start of each part.
	throttle *Throttle
	shares   int // the number by which the throttle's limits were divided
}

// work implements [parts.Worker]. It reports progress as the sum of all parts so far.
func (w *partWorker) work(ctx context.Context, part fsm.PartWork, shares int) (result fsm.PartResult) {
	ctx, stopWatch := bottleneck.Start(ctx)
	defer func() { result.Times = stopWatch() }()

	out, err := w.callEngine(ctx, Part(part), max(shares, 1), func(e Event) {
		e.Files += w.done.Files
		e.Bytes += w.done.Bytes
		e.Uploaded += w.done.NewBytes
		e.TotalFiles, e.TotalBytes = 0, 0

		w.progress(e)
	})

	result = fsm.PartResult{
		End:     endOf(ctx, out, err),
		Failure: out.Failure,
		Data:    out.Data,
		Amount: fsm.Amount{
			Files:    out.Files,
			Bytes:    out.Bytes,
			NewFiles: out.NewFiles,
			NewBytes: out.NewBytes,
		},
	}
	if err != nil {
		result.Failure = cmp.Or(out.Failure, WithNodeName(err, w.role.node).Error())
	}

	if result.End.IsDone() {
		w.done.Add(result.Amount)
	}

	return result
}

func (w *partWorker) callEngine(ctx context.Context, p Part, shares int, ev Events) (PartResult, error) {
	o, engine := w.order, w.role.engine
	defer stall.Of(ctx).Await(engineCause(o.Kind))()

	switch {
	case o.Kind == fsm.BackupOrder && o.Source != nil && o.Options != nil:
		opt := w.role.backupOptions(o)
		if err := w.shareLimits(&opt, shares); err != nil {
			return PartResult{}, err
		}

		return w.watch(ctx, sourceCause(o.Source), func() (PartResult, error) {
			return engine.BackupPart(ctx, w.repo, *o.Source, p, opt, ev)
		})
	case o.Kind == fsm.RestoreOrder && o.Restore != nil:
		target := w.role.target(o)
		return w.watch(ctx, targetCause(target), func() (PartResult, error) {
			return engine.RestorePart(ctx, w.repo, SnapshotID(o.Snapshot), o.Restore.Path, target, p, ev)
		})
	case o.Kind == fsm.VerifyOrder:
		return engine.VerifyPart(ctx, w.repo, w.role.verifyOptions(o), p, ev)
	}

	return PartResult{}, fmt.Errorf("%w: parts of a %s", errUnknownKind, o.Kind)
}

// watch calls do, and reports cause if the part stalls. After a part has hung, the reader stays marked as
// stalled until its next part ends. Otherwise each new part would hide the stall for a minute.
func (w *partWorker) watch(ctx context.Context, cause stall.Cause, do func() (PartResult, error)) (PartResult, error) {
	defer stall.Of(ctx).Await(cause)()

	result, err := do()
	w.endHang()

	if errors.Is(err, ErrHung) {
		cause.Known = true
		w.endHang = stall.Of(ctx).Await(cause)
	}

	return result, err
}

// shareLimits divides the task's limits of bandwidth and simultaneous reads by shares, as all readers share them.
func (w *partWorker) shareLimits(opt *BackupOptions, shares int) error {
	if shares != w.shares {
		limits := slices.Clone(w.order.Options.Bandwidth)
		for i := range limits {
			limits[i].Rate = max(limits[i].Rate/int64(shares), 1)
		}

		throttle, err := NewThrottle(limits)
		if err != nil {
			return err
		}

		w.throttle, w.shares = throttle, shares
	}

	opt.Throttle = w.throttle
	if opt.MaxReads > 0 {
		opt.MaxReads = max(opt.MaxReads/shares, 1)
	}

	return nil
}

// hopelessErrors are the errors of a part that another node would get as well.
var hopelessErrors = []error{ErrCorrupt, ErrNotFound, ErrFenced, ErrQuota, ErrWrongKey}

// endOf classifies what the engine has returned for a part.
func endOf(ctx context.Context, out PartResult, err error) fsm.PartEnd {
	switch {
	case err == nil && out.Failure == "":
		return fsm.EndComplete
	case errors.Is(err, ErrOtherFiles):
		return fsm.EndSourceMismatch
	case ctx.Err() != nil:
		return fsm.EndStopped
	case err == nil, slices.ContainsFunc(hopelessErrors, func(target error) bool { return errors.Is(err, target) }):
		return fsm.EndPermanentFailure
	}

	return fsm.EndFailed
}

// backupOptions returns the options that a backup and its parts have in common.
func (r *Role) backupOptions(o fsm.Order) BackupOptions {
	opt := BackupOptions{
		Client:         o.Client,
		Task:           o.Task,
		Run:            o.ID,
		Attempt:        o.Attempt,
		Fence:          o.Fence,
		MachineID:      agent.MachineID(),
		Full:           o.Level == fsm.Full,
		RecheckPercent: r.recheckPercent,
		OtherSources:   o.OtherSources,
		Baseline:       o.Baseline,
		TaskID:         o.TaskID,
		Parent:         SnapshotID(o.Parent),
		Copied:         SnapshotID(o.Copied),
		Ahead:          SnapshotID(o.Ahead),
		LogOnly:        o.LogOnly,
		Commands:       runnerOf(o),
		Warn:           r.warningLogger(o),
	}
	if o.Options != nil {
		opt.MaxReads = o.Options.MaxReads
	}

	return opt
}

// verifyOptions returns the options that a verification and its parts have in common.
func (r *Role) verifyOptions(o fsm.Order) VerifyOptions {
	opt := VerifyOptions{Percent: float64(o.Percent), Warn: r.warningLogger(o)}
	if o.Snapshot != "" {
		opt.Snapshots = []SnapshotID{SnapshotID(o.Snapshot)}
	}

	return opt
}
