package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/heartbeat"
	"bcm/cluster/rpc"
	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/fsm/command/gridcmd"
)

// TransferLeadership makes another manager the leader: the one with id to or, if that is
// empty, the most suitable one. It returns once the old leader has stepped down. Changes
// continue a moment later.
func (n *Node) TransferLeadership(ctx context.Context, to string) error {
	return n.atLeader(ctx, pathTransfer, memberRequest{to}, &nothing{}, func(ctx context.Context) error {
		return n.transfer(ctx, to)
	})
}

// RemoveMember removes a dead manager from the raft group. It stays a node of the grid, and
// rejoins without a vote if it comes back. A manager that is alive would rejoin at once, so
// it is refused: remove its node from the grid instead, and the group follows.
func (n *Node) RemoveMember(ctx context.Context, id string) error {
	return n.atLeader(ctx, pathRemove, memberRequest{id}, &nothing{}, func(context.Context) error { return n.removeDead(id) })
}

// atLeader calls do if this node leads, and otherwise sends a request to the leader. Without a
// leader it waits for one.
func (n *Node) atLeader(ctx context.Context, path string, in, out any, local func(context.Context) error) error {
	ctx, cancel := n.withDefaultTimeout(ctx)
	defer cancel()
	retry := firstRetry
	for {
		changed := n.leader.changed()
		var err error
		switch leader := n.leaderID(); {
		case n.raft.State() == raft.Leader:
			err = local(ctx)
		case leader == "" || leader == n.cfg.ID:
			err = &rpc.LeaderError{Cause: raft.ErrNotLeader}
		default:
			err = n.calls.short.Post(ctx, leader, path, in, out)
		}

		var m *rpc.LeaderError
		if !errors.As(err, &m) {
			return err
		}

		noMajority := n.noMajority()
		if noMajority != nil && !m.Unknown {
			return noMajority
		}

		waitUntil(ctx, changed, time.Now().Add(retry))
		retry = min(2*retry, maxRetry)
		if m.Unknown || ctx.Err() != nil || n.closed() {
			return m.Final()
		}
	}
}

func (n *Node) transfer(ctx context.Context, to string) error {
	f := n.raft.GetConfiguration()
	if err := f.Error(); err != nil {
		return applyError(err)
	}

	servers := f.Configuration().Servers
	if to == n.cfg.ID && n.raft.State() == raft.Leader {
		return nil
	}

	if to == "" {
		if to = n.successor(servers, time.Now()); to == "" {
			return fsm.Errorf(fsm.Conflict, "no other manager can lead at the moment")
		}
	}

	voter := false
	for _, s := range servers {
		voter = voter || string(s.ID) == to && s.Suffrage == raft.Voter
	}

	if !voter {
		return fsm.Errorf(fsm.Invalid, "%s is not a voting manager", to)
	}
	if err := n.checkCanLead(to, servers); err != nil {
		return err
	}

	return handOverError(n.handOver(ctx, to))
}

func (n *Node) removeDead(id string) error {
	f := n.raft.GetConfiguration()
	if err := f.Error(); err != nil {
		return applyError(err)
	}

	member := false
	for _, s := range f.Configuration().Servers {
		member = member || string(s.ID) == id
	}

	if !member {
		return fsm.Errorf(fsm.NotFound, "no member %q in the raft group", id)
	}

	_, alive := n.heartbeats.Alive(id, time.Now())
	if alive || id == n.cfg.ID {
		return fsm.Errorf(fsm.Conflict, "member %s is alive; stop it first, or remove its node from the grid", id)
	}
	if err := n.raft.RemoveServer(raft.ServerID(id), 0, changeTimeout).Error(); err != nil {
		return applyError(err)
	}

	return nil
}

func (n *Node) handleTransfer(ctx context.Context, from rpc.Peer, t memberRequest) (nothing, error) {
	if err := n.requireLeader(from); err != nil {
		return nothing{}, err
	}
	return nothing{}, n.transfer(ctx, t.ID)
}

func (n *Node) handleRemove(_ context.Context, from rpc.Peer, t memberRequest) (nothing, error) {
	if err := n.requireLeader(from); err != nil {
		return nothing{}, err
	}
	return nothing{}, n.removeDead(t.ID)
}

const (
	leaveTimeout         = 3 * time.Second
	leaveHandOverTimeout = 2 * time.Second // part of it that may be spent on handing over the leadership
)

// leave hands over the leadership and tells the others that this member leaves, if that is
// possible within a short time. It only saves them from having to notice it themselves.
func (n *Node) leave() {
	ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout)
	defer cancel()

	go n.cancelWithoutMajority(ctx, cancel)
	n.recordRefused(ctx)
	if n.raft.State() == raft.Leader {
		handOverCtx, cancel := context.WithTimeout(ctx, leaveHandOverTimeout)
		if err := n.transfer(handOverCtx, ""); err != nil {
			n.log.Info("leaving without handing over the leadership", "reason", err)
		}
		cancel()
	}

	if _, ok := n.state.Now().Nodes.Get(n.cfg.ID); ok {
		if _, err := n.Apply(ctx, "node:"+n.cfg.ID, &gridcmd.LeaveNode{ID: n.cfg.ID}); err != nil {
			n.log.Info("leaving without recording it in the state", "reason", err)
		}
	}

	if err := n.gossip.Leave(); err != nil {
		n.log.Debug("leaving without telling the gossip ring", "reason", err)
	}
}

// cancelWithoutMajority cancels leaving when no majority is left to commit anything, e.g.
// because the whole grid is being stopped.
func (n *Node) cancelWithoutMajority(leaving context.Context, cancel context.CancelFunc) {
	for leaving.Err() == nil {
		voters, reachable := 0, 0
		for _, m := range n.members(n.state.Now()) {
			if !m.Voter {
				continue
			}

			voters++
			peer, alive := n.heartbeats.Alive(m.ID, time.Now())
			if m.ID == n.cfg.ID || alive && !peer.Unreachable {
				reachable++
			}
		}

		if reachable <= voters/2 {
			cancel()
		}

		waitUntil(leaving, nil, time.Now().Add(heartbeat.Every/4))
	}
}

// handOverTimeout limits a hand-over, since changes wait until it ends.
const handOverTimeout = time.Second

var errHandingOver = errors.New("another hand-over is in progress")

// handOver makes another voter the leader. Changes that arrive meanwhile wait in [batches]
// and then go to the new leader.
//
// It does not use raft's own transfer. In raft 1.7.3, a transfer to a manager that stops
// answering can leave a goroutine that waits forever. The member then refuses all changes
// whenever it leads, until its process ends.
func (n *Node) handOver(ctx context.Context, to string) error {
	if !n.handOverMu.TryLock() {
		return errHandingOver
	}
	defer n.handOverMu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
	defer cancel()

	term := n.raft.CurrentTerm()
	release, err := n.proposals.hold(ctx)
	if err != nil {
		return errors.New("the changes in progress were not committed in time")
	}
	defer release()

	if err := n.awaitLog(ctx, to, term); err != nil {
		return err
	}
	if err := callWithContext(ctx, func() error { return n.raftTransport.StartElection(to, n.cfg.ID) }); err != nil {
		return fmt.Errorf("manager %s did not answer: %w", to, err)
	}

	for {
		changed := n.leader.changed()
		if !n.leads(term) {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("manager %s was not elected in time", to)
		}

		waitUntil(ctx, changed, time.Now().Add(maxRetry))
	}
}

// awaitLog returns once a manager has the whole log of the leader: without it, the
// others would not vote for that manager.
func (n *Node) awaitLog(ctx context.Context, id string, term uint64) error {
	for retry := firstRetry; ; retry = min(2*retry, maxRetry) {
		var answer transport.FollowerReply
		err := callWithContext(ctx, func() (err error) {
			answer, err = n.raftHeartbeat(id, term)
			return err
		})
		switch {
		case err != nil:
			return fmt.Errorf("manager %s did not answer: %w", id, err)
		case answer.Term != term || !n.leads(term):
			return raft.ErrNotLeader
		case answer.Last >= n.raft.LastIndex():
			return nil
		}

		waitUntil(ctx, nil, time.Now().Add(retry))
		if ctx.Err() != nil {
			return fmt.Errorf("manager %s is too far behind, at entry %d of %d", id, answer.Last, n.raft.LastIndex())
		}
	}
}

// callWithContext runs a call that takes no context, and waits for it at most until ctx ends.
func callWithContext(ctx context.Context, call func() error) error {
	done := make(chan error, 1)
	go func() { done <- call() }()

	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// raftHeartbeat checks whether a member follows this node as the leader of a term. It returns
// [raft.ErrNotLeader] if this node does not lead that term.
func (n *Node) raftHeartbeat(id string, term uint64) (transport.FollowerReply, error) {
	if !n.leads(term) {
		return transport.FollowerReply{}, raft.ErrNotLeader
	}
	return n.raftTransport.Heartbeat(id, n.cfg.ID, term)
}

// handOverError returns the error of [Node.TransferLeadership].
func handOverError(err error) error {
	if err == nil {
		return nil
	}
	return fsm.Errorf(fsm.Unavailable, "the leadership was not handed over: %v", err)
}
