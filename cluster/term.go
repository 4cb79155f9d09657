package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// leadership tracks changes of the leader and notifies waiting goroutines.
type leadership struct {
	mu              sync.Mutex
	changedCh       chan struct{}
	leaderlessSince time.Time     // see missingSince
	readyTerm       atomic.Uint64 // the term whose barrier has passed here
}

func newLeadership() *leadership {
	return &leadership{changedCh: make(chan struct{}), leaderlessSince: time.Now()}
}

// missingSince returns since when this node has known no leader, or zero while it knows one.
func (l *leadership) missingSince() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.leaderlessSince
}

// changed returns a channel that is closed when the leader may have changed or a term has
// begun. Get it before you check the leader, so that no change is missed.
func (l *leadership) changed() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.changedCh
}

// wake notifies all waiting goroutines. leader is "" while there is none.
func (l *leadership) wake(leader string) {
	l.mu.Lock()
	defer l.mu.Unlock()

	switch {
	case leader != "":
		l.leaderlessSince = time.Time{}
	case l.leaderlessSince.IsZero():
		l.leaderlessSince = time.Now()
	}

	close(l.changedCh)
	l.changedCh = make(chan struct{})
}

// follow returns a function that calls wake for each change that raft reports.
func (l *leadership) follow(r *raft.Raft) func(context.Context) {
	return func(ctx context.Context) {
		seen := make(chan raft.Observation, 1) // one pending signal is enough
		o := raft.NewObserver(seen, false, func(o *raft.Observation) bool {
			switch o.Data.(type) {
			case raft.LeaderObservation, raft.RaftState:
				return true
			}
			return false
		})

		r.RegisterObserver(o)
		defer r.DeregisterObserver(o)

		for {
			_, id := r.LeaderWithID()
			l.wake(string(id))

			select {
			case <-seen:
			case <-ctx.Done():
				return
			}
		}
	}
}

// leaderPollInterval limits for how long a missed notification goes unnoticed.
const leaderPollInterval = 500 * time.Millisecond

// lead runs the leader's work in each term in which this node leads.
func (n *Node) lead(ctx context.Context) {
	tick := time.NewTicker(leaderPollInterval)
	defer tick.Stop()
	for {
		changed := n.leader.changed()
		if n.raft.State() == raft.Leader {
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
	if err := n.raft.Barrier(n.cfg.Timeout).Error(); err != nil {
		n.log.Info("leadership lost before the term began", "term", number, "reason", err)
		return
	}

	if !n.leads(number) {
		return
	}

	n.leader.readyTerm.Store(number)
	n.leader.wake(n.cfg.ID)
	n.log.Info("leading", "term", number)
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
		changed := n.leader.changed()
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
