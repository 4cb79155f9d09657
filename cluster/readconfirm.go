package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/rpc"
	"bcm/fsm"
)

// isNonvoter reports whether a server is a non-voter.
func isNonvoter(s raft.Server) bool { return s.Suffrage != raft.Voter }

// servers returns the members of the raft group, as far as this node knows.
func (n *Node) servers() []raft.Server {
	return n.raft.GetConfiguration().Configuration().Servers
}

// verifyVoters sends a raft heartbeat to each voter. It returns nil once a majority has answered in this term.
//
// Raft's own check won't do. It counts non-voters, and also answers to heartbeats from before the call.
func (n *Node) verifyVoters(ctx context.Context, term uint64) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	servers := n.servers()
	answers := make(chan bool, len(servers))
	voters, confirmed := 0, 0
	for _, s := range servers {
		if isNonvoter(s) {
			continue
		}

		voters++
		if id := string(s.ID); id == n.cfg.ID {
			answers <- n.leads(term)
		} else {
			go func() {
				at, err := n.followers.Rounds(id).Get(ctx)
				answers <- err == nil && at == term
			}()
		}
	}

	for range voters {
		select {
		case ok := <-answers:
			if ok {
				confirmed++
			}
		case <-ctx.Done():
			return ctx.Err()
		}

		if confirmed > voters/2 {
			return nil
		}
	}

	return raft.ErrLeadershipLost
}

// followerTerm asks a member for its current term, as the leader.
func (n *Node) followerTerm(id string) (uint64, error) {
	answer, err := n.raftHeartbeat(id, n.raft.CurrentTerm())
	return answer.Term, err
}

// confirmedIndex returns an index that covers every write acknowledged before the call. The state
// of the leader has such an index once the barrier of its term has passed, provided that it
// still leads. A majority must confirm that, and the term must not change meanwhile.
func (n *Node) confirmedIndex(ctx context.Context) (uint64, error) {
	term := n.raft.CurrentTerm()
	for n.leader.ReadyTerm.Load() != term {
		changed := n.leader.Changed()
		if !n.leads(term) {
			return 0, &rpc.LeaderError{Cause: raft.ErrNotLeader}
		}
		if n.leader.ReadyTerm.Load() == term {
			break
		}

		waitUntil(ctx, changed, time.Time{})
		if ctx.Err() != nil {
			return 0, fsm.Errorf(fsm.Unavailable, "the leader was just elected and is not ready yet; try again")
		}
	}

	index := n.state.Now().Index
	if err := n.verifyVoters(ctx, term); err != nil {
		return 0, &rpc.LeaderError{Cause: err}
	}
	if !n.leads(term) {
		return 0, &rpc.LeaderError{Cause: raft.ErrLeadershipLost}
	}

	return index, nil
}
