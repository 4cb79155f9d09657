package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/heartbeat"
	"bcm/cluster/rpc"
	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/backoff"
)

// TransferLeadership makes another manager the leader: the one with id to or, if that is
// empty, the most suitable one. It returns once the old leader has stepped down. Changes
// continue a moment later.
func (n *Node) TransferLeadership(ctx context.Context, to string) error {
	return n.runOnLeader(ctx, pathTransfer, memberRequest{to}, &emptyBody{}, func(ctx context.Context) error {
		return n.transfer(ctx, to)
	})
}

// RemoveMember removes a dead manager from the raft group. It stays a node of the grid, and
// rejoins without a vote if it comes back. A manager that is alive would rejoin at once, so
// it is refused: remove its node from the grid instead, and the group follows.
func (n *Node) RemoveMember(ctx context.Context, id string) error {
	return n.runOnLeader(ctx, pathRemove, memberRequest{id}, &emptyBody{}, func(context.Context) error {
		return n.removeDead(id)
	})
}

// transfer hands the leadership to a voter or, if to is empty, to the most suitable one. With fewer than
// three voters, a manager that is named gets the only vote, so that the other one may stop.
func (n *Node) transfer(ctx context.Context, to string) error {
	f := n.raft.GetConfiguration()
	if err := f.Error(); err != nil {
		return applyError(err)
	}

	servers := f.Configuration().Servers
	voters := slices.DeleteFunc(slices.Clone(servers), isNonvoter)
	if to == n.cfg.ID && n.isLeader() {
		return n.takeOnlyVote(ctx, voters)
	}

	movesVote := to != "" && len(voters) <= 2
	if to == "" {
		if to = n.successor(); to == "" {
			return fsm.Errorf(fsm.Conflict, "no other manager can lead at the moment")
		}
	}

	target := slices.IndexFunc(servers, func(s raft.Server) bool { return string(s.ID) == to })
	switch {
	case target < 0, movesVote && !n.state.Now().Nodes.Has(to):
		return fsm.Errorf(fsm.Invalid, "%s is not a voting manager", to)
	case len(voters) > 1 && isNonvoter(servers[target]):
		return fsm.Errorf(fsm.Invalid, "%s has no vote, so it cannot lead; name a voter. "+
			"A spare gets a vote when a voter is removed or stays down", n.state.Now().NodeName(to))
	}

	if err := n.checkCanLead(to, servers); err != nil {
		return err
	}

	err := n.handOver(ctx, to)
	if err != nil || !movesVote {
		return handOverError(err)
	}

	return n.TransferLeadership(ctx, to) // the new leader takes the vote of this one
}

// takeOnlyVote makes the other one of two voters a spare. A leader must never give up its own vote instead: if
// it crashed with that entry only in its own log, it could neither be elected nor elect the other one.
func (n *Node) takeOnlyVote(ctx context.Context, voters []raft.Server) error {
	if len(voters) != 2 {
		return nil
	}

	other := slices.IndexFunc(voters, func(s raft.Server) bool { return string(s.ID) != n.cfg.ID })
	if err := n.executeChange(ctx, &groupChange{demoteVoter, string(voters[other].ID)}); err != nil {
		return applyError(err)
	}

	return nil
}

// ensureVote gives a spare a vote, and returns once the spare knows of it. An only voter commits that change
// alone. If the spare started its election without the entry, it would lose, and leave the cluster without a leader.
func (n *Node) ensureVote(ctx context.Context, id string, term uint64) error {
	isSpare := func(s raft.Server) bool { return string(s.ID) == id && isNonvoter(s) }
	if !slices.ContainsFunc(n.servers(), isSpare) {
		return nil
	}

	err := callWithContext(ctx, func() error { return n.executeChange(ctx, &groupChange{addVoter, id}) })
	if err != nil {
		return fmt.Errorf("manager %s did not get a vote: %w", id, err)
	}

	return n.awaitCatchUp(ctx, id, term)
}

// removeDead removes a member without heartbeats from the raft group, as the leader.
func (n *Node) removeDead(id string) error {
	f := n.raft.GetConfiguration()
	if err := f.Error(); err != nil {
		return applyError(err)
	}

	hasID := func(s raft.Server) bool { return string(s.ID) == id }
	if !slices.ContainsFunc(f.Configuration().Servers, hasID) {
		return fsm.Errorf(fsm.NotFound, "no member %q in the raft group", id)
	}

	_, alive := n.heartbeats.Alive(id, time.Now())
	if alive || id == n.cfg.ID {
		return fsm.Errorf(fsm.Conflict, "manager %s is alive and would rejoin at once; "+
			"bcm node remove takes it out of the grid for good", n.state.Now().NodeName(id))
	}
	if err := n.await(n.raft.RemoveServer(raft.ServerID(id), 0, changeTimeout)); err != nil {
		return applyError(err)
	}

	return nil
}

func (n *Node) handleTransfer(ctx context.Context, from rpc.Peer, t memberRequest) (emptyBody, error) {
	if err := n.requireLeader(from); err != nil {
		return emptyBody{}, err
	}
	return emptyBody{}, n.transfer(ctx, t.ID)
}

func (n *Node) handleRemove(_ context.Context, from rpc.Peer, t memberRequest) (emptyBody, error) {
	if err := n.requireLeader(from); err != nil {
		return emptyBody{}, err
	}
	return emptyBody{}, n.removeDead(t.ID)
}

const (
	leaveTimeout         = 3 * time.Second
	leaveHandOverTimeout = 2 * time.Second // the part of leaveTimeout for handing over the leadership
)

// leave hands over the leadership and tells the others that this member leaves, if that is possible
// within a short time. Without the message, the others would notice its absence a little later.
func (n *Node) leave() {
	ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout)
	defer cancel()

	go n.cancelWithoutMajority(ctx, cancel)
	n.recordRefusedLogins(ctx)
	if n.isLeader() {
		handOverCtx, cancel := context.WithTimeout(ctx, leaveHandOverTimeout)
		if err := n.transfer(handOverCtx, ""); err != nil {
			n.log.Info("leaving without handing over the leadership", "reason", err)
		}
		cancel()
	}

	if _, ok := n.state.Now().Nodes.Get(n.cfg.ID); ok {
		if _, err := n.Apply(ctx, "node:"+n.cfg.ID, &command.LeaveNode{ID: n.cfg.ID}); err != nil {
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
		for _, m := range n.memberStatuses(n.state.Now()) {
			if !m.Voter {
				continue
			}

			voters++
			if n.reachable(m.ID, time.Now()) {
				reachable++
			}
		}

		if reachable <= voters/2 {
			cancel()
		}

		_ = backoff.Sleep(leaving, heartbeat.Interval/4)
	}
}

// handOverTimeout limits a hand-over, since changes wait until it ends.
const handOverTimeout = time.Second

var errHandingOver = errors.New("another hand-over is in progress")

// handOver makes another manager the leader. Changes that arrive meanwhile wait in the queue of
// proposals and then go to the new leader.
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
	release, err := n.proposals.Hold(ctx)
	if err != nil {
		return errors.New("the changes in progress were not committed in time")
	}
	defer release()

	if err := n.awaitCatchUp(ctx, to, term); err != nil {
		return err
	}
	if err := n.ensureVote(ctx, to, term); err != nil {
		return err
	}
	if err := callWithContext(ctx, func() error { return n.raftTransport.StartElection(to, n.cfg.ID) }); err != nil {
		return fmt.Errorf("manager %s did not answer: %w", to, err)
	}

	for {
		changed := n.leader.Changed()
		if !n.leads(term) {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("manager %s was not elected in time", to)
		}

		waitUntil(ctx, changed, time.Now().Add(maxRetryPause))
	}
}

// awaitCatchUp returns once a manager has the whole log of the leader: without it, the
// others would not vote for that manager.
func (n *Node) awaitCatchUp(ctx context.Context, id string, term uint64) error {
	retry := backoff.New(firstRetryPause, maxRetryPause)
	for {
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
		case answer.LastIndex >= n.raft.LastIndex():
			return nil
		}

		_ = retry.Wait(ctx)
		if ctx.Err() != nil {
			return fmt.Errorf("manager %s is too far behind, at entry %d of %d",
				id, answer.LastIndex, n.raft.LastIndex())
		}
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
