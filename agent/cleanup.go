package agent

import (
	"context"
	"errors"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Cleaner is a role whose attempts may leave something that must be undone, such as a stopped
// service. Do cleans up itself, and returns the result with its outcome. If the process ends before
// that, the next one calls CleanUp, without waiting for a manager.
type Cleaner interface {
	Role
	// CleanupOf returns the parts of an order that CleanUp needs, or nil if there is nothing to
	// undo. They are written to disk, so they must not contain secrets.
	CleanupOf(o fsm.Order) *fsm.Order
	// CleanUp cleans up after an attempt of an earlier process.
	CleanUp(ctx context.Context, o fsm.Order) *fsm.Cleanup
}

// errAgentEnded is the reason for attempts that an earlier process left unfinished.
var errAgentEnded = errors.New("the agent ended during the run")

// cleanupOnly is a role that only cleans up.
type cleanupOnly struct{ Cleaner }

func (c cleanupOnly) Do(ctx context.Context, o fsm.Order, _ func(fsm.Progress)) (fsm.Outcome, error) {
	return fsm.Outcome{Cleanup: c.CleanUp(ctx, o)}, errAgentEnded
}

// cleanerOf returns the role for the pending cleanup of an attempt, or nil.
func (a *Agent) cleanerOf(at *attempt) Cleaner {
	if at.Cleanup == nil {
		return nil
	}

	c, _ := a.roles[at.Cleanup.Role].(Cleaner)
	return c
}

// resumeCleanups starts the cleanups that an earlier process left.
func (a *Agent) resumeCleanups(workCtx, reportCtx context.Context) {
	a.mu.Lock()
	leftovers := a.journal.filter(func(at *attempt) bool { return a.cleanerOf(at) != nil })
	a.mu.Unlock()

	for _, at := range leftovers {
		a.log.Warn("cleaning up after a run that the end of the agent interrupted", "run", at.ID, "attempt", at.Number)
		j := &job{
			order:      *at.Cleanup,
			role:       cleanupOnly{a.cleanerOf(at)},
			hasCleanup: true,
		}

		go a.runJob(a.register(workCtx, j), workCtx, reportCtx, j)
	}
}

// pendingCleanup returns a job of the task whose cleanup has not ended, or nil. That cleanup would
// undo what the next backup prepares.
func (a *Agent) pendingCleanup(task string) *job {
	for _, j := range a.runningJobs() {
		if j.hasCleanup && j.order.Task == task {
			return j
		}
	}

	return nil
}

// reportCleanup reports the cleanup of an attempt, before its result. The managers may refuse the
// result, but people must still learn of a failed cleanup. An error means to try again.
func (a *Agent) reportCleanup(ctx context.Context, p pendingReport) error {
	var cleaned *fsm.Cleanup

	a.mu.Lock()
	at := a.journal.get(p.ID, p.Attempt)
	if at != nil && !p.isStart {
		cleaned = at.CleanupResult
	}
	a.mu.Unlock()

	if cleaned == nil {
		return nil
	}

	err := a.cfg.Cluster.Report(ctx, a.cfg.Node, &command.ReportCleanup{
		ID:      p.ID,
		Attempt: p.Attempt,
		Error:   cleaned.Error,
	})

	if err != nil && IsFinalCode(fsm.CodeOf(err)) {
		a.log.Info("report refused", "run", p.ID, "attempt", p.Attempt, "reason", err)
		return nil
	}

	return err
}

// reportUnfinishedCleanups reports the cleanups for which a stopping agent can't wait any longer.
func (a *Agent) reportUnfinishedCleanups(ctx context.Context) {
	for _, j := range a.runningJobs() {
		if !j.hasCleanup || len(fsm.ValueOf(j.order.Options).Post) == 0 {
			continue
		}

		err := a.cfg.Cluster.Report(ctx, a.cfg.Node, &command.ReportCleanup{
			ID:      j.order.ID,
			Attempt: j.order.Attempt,
			Error:   "the command after the backup was killed when the agent stopped; it runs again at the next start",
		})
		if err != nil {
			a.log.Warn("could not report an unfinished cleanup", "run", j.order.ID, "error", err)
		}
	}
}
