package agent

import (
	"context"
	"errors"

	"bcm/agent/stall"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/internal/panics"
)

// job is a running attempt.
type job struct {
	order     fsm.Order
	role      Role
	messenger *orderMessenger
	cancel    context.CancelCauseFunc
	done      chan struct{} // closed once the result is in the journal

	hasCleanup bool // the attempt ends with a cleanup, see [Cleaner]
	awaited    bool // another order waits for its end; guarded by Agent.reconcileMu
}

// startAttempt records the start of an attempt and runs it. If this node doesn't have the role, the
// attempt fails.
func (a *Agent) startAttempt(workCtx, reportCtx context.Context, o fsm.Order, before ...record) {
	entry := record{ID: o.ID, Attempt: o.Attempt}
	role, ok := a.roles[o.Role]
	switch {
	case !ok:
		entry.Event = eventFinished
		entry.Outcome = &fsm.Outcome{Status: fsm.Failed, Error: "this node runs without the role " + o.Role}
	case o.Cancel:
		entry.Event = eventFinished
		entry.Outcome = &fsm.Outcome{Status: fsm.Cancelled}
	default:
		entry.Event = eventStarted
		if c, ok := role.(Cleaner); ok {
			entry.Cleanup = c.CleanupOf(o)
		}
	}

	if err := a.writeJournal(append(before, entry)...); err != nil {
		return // the agent stops
	}

	if entry.Event == eventFinished {
		a.outbox.addResult(reportCtx, attemptKey{o.ID, o.Attempt})
		return
	}

	j := &job{
		order:      o,
		role:       role,
		hasCleanup: entry.Cleanup != nil,
	}

	ctx := a.register(workCtx, j)
	a.outbox.addStart(reportCtx, attemptKey{o.ID, o.Attempt})
	go a.runJob(ctx, workCtx, reportCtx, j)
}

// register adds a job to the running ones and returns its context.
func (a *Agent) register(workCtx context.Context, j *job) context.Context {
	ctx, cancel := context.WithCancelCause(workCtx)
	j.cancel, j.done = cancel, make(chan struct{})
	j.messenger = newOrderMessenger(a.cfg.Cluster, a.cfg.Node, j.order)

	a.mu.Lock()
	defer a.mu.Unlock()

	a.jobs[j.order.ID] = j

	return ctx
}

// runJob runs a job, and then starts the orders that have waited for it.
func (a *Agent) runJob(ctx, workCtx, reportCtx context.Context, j *job) {
	a.runAttempt(ctx, reportCtx, j)

	a.reconcileMu.Lock()
	defer a.reconcileMu.Unlock()

	if !j.awaited || workCtx.Err() != nil {
		return
	}

	a.mu.Lock()
	orders := a.newestOrders.Items
	a.mu.Unlock()

	for _, o := range orders {
		if !o.Kind.Standing() {
			a.reconcileOrder(workCtx, reportCtx, o)
		}
	}
}

// runAttempt runs the order's role, records the result and reports it.
func (a *Agent) runAttempt(ctx, reportCtx context.Context, j *job) {
	defer close(j.done)

	o := j.order
	log := a.log.With("run", o.ID, "attempt", o.Attempt, "kind", o.Kind)
	log.Info("run started")
	outcome, err := a.callRole(ctx, j)
	outcome.Log = append(outcome.Log, a.progress.drop(o.ID)...)
	if o.Kind == fsm.BackupOrder {
		outcome.Machine = a.cfg.Machine
	}

	end := finalRecord(context.Cause(ctx), outcome, err)
	end.ID = o.ID
	end.Attempt = o.Attempt
	end.CleanupResult = outcome.Cleanup
	j.cancel(nil)

	if end.CleanupResult != nil && end.CleanupResult.Error != "" {
		log.Error("cleanup failed", "error", end.CleanupResult.Error)
	}

	switch {
	case end.Event == eventInterrupted:
		log.Warn("run interrupted", "reason", end.Reason)
	case end.Outcome.Status == fsm.Failed:
		log.Error("run failed", "status", end.Outcome.Status, "error", end.Outcome.Error)
	default:
		log.Info("run ended", "status", end.Outcome.Status)
	}

	if err := a.writeJournal(end); err != nil {
		return // the agent stops, and the next process finds the attempt unfinished
	}

	a.mu.Lock()
	delete(a.jobs, o.ID)
	a.mu.Unlock()
	a.outbox.addResult(reportCtx, attemptKey{o.ID, o.Attempt})
}

// callRole calls the role and turns a panic into an error, so that one run can't crash the
// others.
func (a *Agent) callRole(ctx context.Context, j *job) (fsm.Outcome, error) {
	progress := func(p fsm.Progress) {
		p.Run, p.Attempt = j.order.ID, j.order.Attempt
		a.progress.update(p)
	}

	ctx = stall.NewContext(ctx)
	a.progress.begin(j.order.ID, j.order.Attempt, stall.Of(ctx))
	out, err := panics.Catch(func() (fsm.Outcome, error) {
		if messaging, ok := j.role.(MessagingRole); ok {
			return messaging.DoWithMessenger(ctx, j.order, progress, j.messenger)
		}
		return j.role.Do(ctx, j.order, progress)
	})

	if p, ok := errors.AsType[*panics.Error](err); ok {
		a.log.Error("role panicked", "run", j.order.ID, "panic", p.Value, "stack", p.Stack)
	}

	return out, err
}

// finalRecord returns the final record of an attempt from the cause of its cancellation and the
// role's result. Work that was completed counts even if the context ended meanwhile.
func finalRecord(cause error, out fsm.Outcome, err error) record {
	if err == nil && resolveStatus(&out) {
		return record{Event: eventFinished, Outcome: &out}
	}

	switch {
	case errors.Is(err, errAgentEnded), errors.Is(err, ErrStalled), errors.Is(err, ErrTryAgain):
		return record{Event: eventInterrupted, Reason: err.Error(), Cause: fsm.CauseOf(err)}
	case errors.Is(cause, ErrStopping), errors.Is(cause, ErrWithdrawn), errors.Is(cause, errStorageMoved):
		return record{Event: eventInterrupted, Reason: cause.Error(), Cause: fsm.CauseOf(cause)}
	case errors.Is(cause, ErrCancelled):
		out.Status = fsm.Cancelled
		out.Error = ""
		out.Snapshot = ""
		return record{Event: eventFinished, Outcome: &out}
	case errors.Is(err, blob.ErrNoGrant): // a storage may learn before this node that the order was withdrawn
		return record{Event: eventInterrupted, Reason: err.Error()}
	}

	out.Status, out.Cause = fsm.Failed, fsm.CauseOf(err)
	if err != nil {
		out.Error = err.Error()
	}

	return record{Event: eventFinished, Outcome: &out}
}

// resolveStatus fills in the status of an outcome without an error and reports whether it is a
// success.
func resolveStatus(out *fsm.Outcome) bool {
	switch {
	case out.Status == "" && len(out.Warnings) > 0:
		out.Status = fsm.Warning
	case out.Status == "":
		out.Status = fsm.Succeeded
	}

	return out.Status == fsm.Succeeded || out.Status == fsm.Warning
}

// runningJobs returns the running attempts.
func (a *Agent) runningJobs() []*job {
	a.mu.Lock()
	defer a.mu.Unlock()

	list := make([]*job, 0, len(a.jobs))
	for _, j := range a.jobs {
		list = append(list, j)
	}

	return list
}
