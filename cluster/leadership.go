package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// leaderTracker notifies waiting goroutines when the leader changes. It is safe for concurrent use.
type leaderTracker struct {
	// ReadyTerm is the last term whose barrier has passed on this node. The leader stores it
	// before it calls Wake, so that the woken goroutines see it.
	ReadyTerm atomic.Uint64

	// mu guards the fields below. Wake closes and replaces changedCh in one step.
	mu              sync.Mutex
	changedCh       chan struct{}
	leaderlessSince time.Time // zero while a leader is known
}

// newLeaderTracker returns the tracker of a node that knows no leader yet.
func newLeaderTracker() *leaderTracker {
	return &leaderTracker{changedCh: make(chan struct{}), leaderlessSince: time.Now()}
}

// MissingSince returns since when this node has known no leader, or zero while it knows one.
func (t *leaderTracker) MissingSince() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.leaderlessSince
}

// missingFor returns for how long this node has known no leader, or 0 while it knows one.
func (t *leaderTracker) missingFor(now time.Time) time.Duration {
	if since := t.MissingSince(); !since.IsZero() {
		return now.Sub(since)
	}

	return 0
}

// Changed returns a channel that is closed when the leader may have changed or a term has
// begun. Get it before you check the leader, so that no change is missed.
func (t *leaderTracker) Changed() <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.changedCh
}

// Wake notifies all waiting goroutines. leader is "" while there is none.
func (t *leaderTracker) Wake(leader string) {
	t.mu.Lock()
	defer t.mu.Unlock()

	switch {
	case leader != "":
		t.leaderlessSince = time.Time{}
	case t.leaderlessSince.IsZero():
		t.leaderlessSince = time.Now()
	}

	close(t.changedCh)
	t.changedCh = make(chan struct{})
}

// Follow returns a function that calls Wake for each change that raft reports.
func (t *leaderTracker) Follow(r *raft.Raft) func(context.Context) {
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
			t.Wake(string(id))

			select {
			case <-seen:
			case <-ctx.Done():
				return
			}
		}
	}
}
