package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/rpc"
	"bcm/fsm"
)

// View returns a state that is at least as fresh as requested. The error is an [*fsm.Error]
// with code Unavailable if there is none before ctx ends.
func (n *Node) View(ctx context.Context, f fsm.Freshness) (*fsm.View, error) {
	index := f.Index()
	if index == 0 && !f.IsLinearizable() {
		return n.state.Now(), nil
	}

	ctx, cancel := n.withDefaultTimeout(ctx)
	defer cancel()

	if f.IsLinearizable() {
		confirmed, err := n.reads.get(ctx)
		if err != nil {
			return nil, err
		}
		index = max(index, confirmed)
	}

	v, err := n.state.View(ctx, index)
	if err != nil {
		return nil, fsm.Errorf(fsm.Unavailable, "%v", err)
	}

	return v, nil
}

// indexResponse is the leader's answer to a request for a read index.
type indexResponse struct {
	Index  uint64 `cbor:"index"`
	Commit commit `cbor:"commit"`
}

// reads combines concurrent requests for a read index into one call. A request that arrives
// during a call waits for the next one, since the current one may return an older index.
type reads struct {
	fetch   func(ctx context.Context) (uint64, error)
	mu      sync.Mutex
	next    *round // not started yet; nil if nobody waits
	running bool
}

type round struct {
	done  chan struct{}
	index uint64
	err   error
}

func newReads(ask func(ctx context.Context) (uint64, error)) *reads { return &reads{fetch: ask} }

func (r *reads) get(ctx context.Context) (uint64, error) {
	joined := r.joinNextRound()
	select {
	case <-joined.done:
		return joined.index, joined.err
	case <-ctx.Done():
		return 0, fsm.Errorf(fsm.Unavailable, "no majority of managers confirmed the state in time")
	}
}

func (r *reads) joinNextRound() *round {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.next == nil {
		r.next = &round{done: make(chan struct{})}
	}

	if !r.running {
		r.running = true
		go r.run()
	}

	return r.next
}

// run makes calls as long as somebody waits.
func (r *reads) run() {
	for {
		r.mu.Lock()
		current := r.next
		r.next, r.running = nil, current != nil
		r.mu.Unlock()

		if current == nil {
			return
		}

		current.index, current.err = r.fetch(context.Background())
		close(current.done)
	}
}

// readIndex returns an index to read at. It asks the leader, and retries when that changes.
func (n *Node) readIndex(ctx context.Context) (uint64, error) {
	ctx, cancel := n.withDefaultTimeout(ctx)
	defer cancel()
	retry := firstRetry
	for {
		changed := n.leader.changed()
		index, err := n.requestReadIndex(ctx)
		var leaderErr *rpc.LeaderError
		if !errors.As(err, &leaderErr) {
			return index, err
		}
		if noMajority := n.noMajority(); noMajority != nil {
			return 0, noMajority
		}

		waitUntil(ctx, changed, time.Now().Add(retry))
		retry = min(2*retry, maxRetry)
		if ctx.Err() != nil || n.closed() {
			return 0, fsm.Errorf(fsm.Unavailable, "the managers have no leader at the moment (%v)", leaderErr)
		}
	}
}

func (n *Node) requestReadIndex(ctx context.Context) (uint64, error) {
	if n.raft.State() == raft.Leader {
		return n.confirmedIndex(ctx)
	}

	leader := n.leaderID()
	if leader == "" || leader == n.cfg.ID {
		return 0, &rpc.LeaderError{Cause: raft.ErrNotLeader}
	}

	callCtx, cancel := n.whileLeaderIs(ctx, leader)
	defer cancel()

	var at indexResponse
	if err := n.calls.changes.Post(callCtx, leader, pathIndex, nothing{}, &at); err != nil {
		return 0, err
	}

	n.learnCommit(ctx, leader, at.Commit)
	return at.Index, nil
}

// confirmedIndex returns an index that covers every write acknowledged before the call. The state
// of the leader has such an index once the barrier of its term has passed, provided that it
// still leads. A majority must confirm that, and the term must not change meanwhile.
func (n *Node) confirmedIndex(ctx context.Context) (uint64, error) {
	term := n.raft.CurrentTerm()
	for n.leader.readyTerm.Load() != term {
		changed := n.leader.changed()
		if !n.leads(term) {
			return 0, &rpc.LeaderError{Cause: raft.ErrNotLeader}
		}
		if n.leader.readyTerm.Load() == term {
			break
		}

		waitUntil(ctx, changed, time.Time{})
		if ctx.Err() != nil {
			return 0, fsm.Errorf(fsm.Unavailable, "the leader was just elected and is not ready yet; try again")
		}
	}

	index := n.state.Now().Index
	if err := n.verifyLeadership(ctx, term); err != nil {
		return 0, &rpc.LeaderError{Cause: err}
	}
	if !n.leads(term) {
		return 0, &rpc.LeaderError{Cause: raft.ErrLeadershipLost}
	}

	return index, nil
}

// verifyAll asks a majority of all members whether this node still leads. Raft does not
// answer calls that arrive while it shuts down, so the wait ends with the shutdown.
// [Node.Close] lets earlier calls be answered first.
func (n *Node) verifyAll(ctx context.Context) error {
	if !n.verifications.begin() {
		return raft.ErrRaftShutdown
	}

	answer := make(chan error, 1)
	go func() {
		defer n.verifications.end()
		answer <- n.raft.VerifyLeader().Error()
	}()

	select {
	case err := <-answer:
		return err
	case <-n.stopped:
		return raft.ErrRaftShutdown
	case <-ctx.Done():
		return ctx.Err()
	}
}

// verifications counts the calls of [Node.verifyAll] that are in progress.
type verifications struct {
	mu     sync.Mutex
	count  int
	closed bool
	idle   chan struct{} // closed when no calls are left after close
}

func newVerifications() *verifications { return &verifications{idle: make(chan struct{})} }

func (a *verifications) begin() bool {
	a.mu.Lock()
	defer a.mu.Unlock()

	if a.closed {
		return false
	}

	a.count++
	return true
}

func (a *verifications) end() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.count--

	if a.closed && a.count == 0 {
		close(a.idle)
	}
}

// close prevents new calls and waits a while for those in progress. They are answered at
// once, unless raft itself has stopped.
func (a *verifications) close() {
	a.mu.Lock()
	a.closed = true
	if a.count == 0 {
		close(a.idle)
	}

	a.mu.Unlock()
	waitUntil(context.Background(), a.idle, time.Now().Add(verifyGrace))
}

const verifyGrace = 2 * time.Second

// commit identifies the newest entry that a leader has applied in its own term. No later leader
// can undo it. The zero value carries no information.
//
// Raft reports commits to followers with the next entries or, if there are none, some time
// later. A follower that waits until its write or read is visible has just received an answer
// from the leader. A commit in that answer saves it the wait, and saves the leader from sending
// more frequent messages to all followers.
type commit struct {
	Index uint64 `cbor:"index"`
	Term  uint64 `cbor:"term"`
}

// committed returns the newest commit if this node leads.
func (n *Node) committed() commit {
	v := n.state.Now()

	// checked after reading the state, so that the entry belongs to the current term
	if v.Term == 0 || !n.leads(v.Term) {
		return commit{}
	}

	return commit{v.Index, v.Term}
}

// learnCommit passes a commit on to raft, as if the leader had sent it, once the entry has
// arrived. It returns when raft has it, when the state has reached the index anyway, or when
// ctx ends.
func (n *Node) learnCommit(ctx context.Context, leader string, c commit) {
	for retry := firstRetry / 2; c.Term > 0 && n.state.Now().Index < c.Index && ctx.Err() == nil; retry *= 2 {
		if n.raft.LastIndex() >= c.Index {
			n.raftTransport.InjectCommit(ctx, leader, c.Index, c.Term)
			return
		}
		waitUntil(ctx, n.state.Now().Stale(), time.Now().Add(retry))
	}
}

// waitForIndex returns a view that contains an index which the leader has returned.
func (n *Node) waitForIndex(ctx context.Context, index uint64, leader string, c commit) (*fsm.View, error) {
	n.learnCommit(ctx, leader, c)
	return n.state.View(ctx, index)
}
