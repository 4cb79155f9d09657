package cluster

import (
	"context"
	"sync"
	"time"

	"bcm/internal/backoff"
)

// leaderPollInterval limits for how long a missed notification goes unnoticed.
const leaderPollInterval = 500 * time.Millisecond

// runLeaderLoop runs the leader's work in each term in which this node leads.
func (n *Node) runLeaderLoop(ctx context.Context) {
	tick := time.NewTicker(leaderPollInterval)
	defer tick.Stop()
	for {
		changed := n.leader.Changed()
		n.steps.Follow(n.state.Now().At)
		if n.isLeader() {
			n.serveTerm(ctx, n.raft.CurrentTerm())
		}

		select {
		case <-changed:
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// serveTerm runs the leader's work until the term ends. It begins with a barrier: before that,
// entries of earlier terms may not have been applied here, and decisions would be based on an
// outdated state.
func (n *Node) serveTerm(ctx context.Context, number uint64) {
	term, end := context.WithCancel(ctx)
	var work sync.WaitGroup
	defer work.Wait()
	defer end()

	work.Go(func() { n.cancelAtTermEnd(term, number, end) })
	if err := n.await(n.raft.Barrier(n.cfg.Timeout)); err != nil {
		n.log.Info("leadership lost before the term began", "term", number, "reason", err)
		return
	}

	n.checkClockForTerm(term)
	if !n.leads(number) {
		return
	}

	n.leader.ReadyTerm.Store(number)
	n.leader.Wake(n.cfg.ID)
	n.log.Info("leading", "term", number)
	n.raiseOutdatedFormat(term)
	if term.Err() != nil {
		return
	}

	work.Go(func() { n.keepTime(term) })
	work.Go(func() { n.reconcileMembers(term) })

	if n.plans != nil {
		for name, plan := range n.plans() {
			work.Go(func() { n.runPlan(term, name, plan) })
		}
	}

	for name, task := range n.cfg.Tasks {
		work.Go(func() { n.runTask(term, name, task) })
	}

	<-term.Done()
	n.log.Info("no longer leading", "term", number)
}

// cancelAtTermEnd calls end once the term is over.
func (n *Node) cancelAtTermEnd(term context.Context, number uint64, end context.CancelFunc) {
	tick := time.NewTicker(leaderPollInterval)
	defer tick.Stop()
	for {
		changed := n.leader.Changed()
		if !n.leads(number) {
			end()
			return
		}

		select {
		case <-changed:
		case <-tick.C:
		case <-term.Done():
			return
		}
	}
}

// Task is a long-running task of the leader that has side effects, such as calls to other hosts.
// Decisions that need only the state belong in a [Plan] instead.
//
// Each member starts its tasks when a term begins in which it leads, and cancels term when it no
// longer leads. The task must then return soon, since the member can't lead again before that. The
// next leader starts its own tasks, so a task keeps in the state what its successor has to know.
// For a moment, two leaders may run the same task.
//
// If a task returns an error before the term ends, the error is logged and the task starts again
// after a pause. The pause doubles with each failure, and is short again after the task has run for
// a while. A task that returns nil has nothing left to do in this term.
type Task func(term context.Context) error

// runTask runs a task until it is done or the term ends.
func (n *Node) runTask(term context.Context, name string, task Task) {
	log := n.log.Named("task." + name)
	retry := backoff.New(firstBackoff, maxBackoff)

	for term.Err() == nil {
		began := time.Now()
		err := task(term)
		if err == nil || term.Err() != nil {
			return
		}
		if time.Since(began) > maxBackoff {
			retry.Reset()
		}

		delay := retry.Next()
		log.Warn("a task of the leader failed; starting it again later", "error", err, "after", delay)
		_ = backoff.Sleep(term, delay)
	}
}
