package cluster

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/internal/backoff"
)

// View returns a state that is at least as fresh as requested. The error is an [*fsm.Error]
// with code Unavailable if there is none before ctx ends.
func (n *Node) View(ctx context.Context, f fsm.Freshness) (*fsm.View, error) {
	if err := n.awaitReplay(ctx); err != nil {
		return nil, err
	}

	index, now := f.Index(), n.state.Now()
	if now.Index >= index && !f.IsLinearizable() {
		return now, nil
	}

	ctx, cancel := n.withDefaultTimeout(ctx)
	defer cancel()

	if f.IsLinearizable() {
		confirmed, err := n.readRounds.Get(ctx)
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

// readIndex returns an index to read at. It asks the leader, and retries when that changes.
func (n *Node) readIndex(ctx context.Context) (uint64, error) {
	ctx, cancel := n.withDefaultTimeout(ctx)
	defer cancel()

	retry := backoff.New(firstRetryPause, maxRetryPause)
	for {
		changed := n.leader.Changed()
		index, err := n.requestReadIndex(ctx)
		var leaderErr *rpc.LeaderError
		if !errors.As(err, &leaderErr) {
			return index, err
		}
		if noMajority := n.noMajority(); noMajority != nil {
			return 0, noMajority
		}

		waitUntil(ctx, changed, time.Now().Add(retry.Next()))
		if ctx.Err() != nil || n.closed() {
			return 0, fsm.Errorf(fsm.Unavailable, "the managers have no leader at the moment (%v)", leaderErr)
		}
	}
}

func (n *Node) requestReadIndex(ctx context.Context) (uint64, error) {
	if err := n.checkAside(); err != nil {
		return 0, err
	}
	if n.isLeader() {
		return n.confirmedIndex(ctx)
	}

	leader := n.leaderID()
	if leader == "" || leader == n.cfg.ID {
		return 0, &rpc.LeaderError{Cause: raft.ErrNotLeader}
	}

	callCtx, cancel := n.untilLeaderChanges(ctx, leader)
	defer cancel()

	var at indexResponse
	if err := n.calls.changes.Post(callCtx, leader, pathIndex, emptyBody{}, &at); err != nil {
		return 0, err
	}

	n.learnCommit(ctx, leader, at.Commit)
	return at.Index, nil
}

// commit identifies the newest entry that a leader has applied in its own term. No later leader
// can undo it. The zero value means that no commit is known.
//
// Raft reports commits to followers with the next entries or, if there are none, some time
// later. A follower that waits until its write or read is visible has just received an answer
// from the leader. A commit in that answer saves it the wait, and saves the leader from sending
// more frequent messages to all followers.
type commit struct {
	Index uint64 `cbor:"index"`
	Term  uint64 `cbor:"term"`
}

// latestCommit returns the newest commit if this node leads.
func (n *Node) latestCommit() commit {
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
	retry := backoff.New(firstRetryPause/2, math.MaxInt64) // only ctx limits the pauses
	for c.Term > 0 && n.state.Now().Index < c.Index && ctx.Err() == nil {
		if n.raft.LastIndex() >= c.Index {
			n.raftTransport.InjectCommit(ctx, leader, c.Index, c.Term)
			return
		}
		waitUntil(ctx, n.state.Now().Stale(), time.Now().Add(retry.Next()))
	}
}

// waitForIndex returns a view that contains an index which the leader has returned.
func (n *Node) waitForIndex(ctx context.Context, index uint64, leader string, c commit) (*fsm.View, error) {
	n.learnCommit(ctx, leader, c)
	return n.state.View(ctx, index)
}
