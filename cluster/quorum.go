package cluster

import (
	"context"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
)

// verifyLeadership confirms with a majority of the voters that this node still leads a term.
//
// Raft's own check also counts the answers of non-voters, so it is only used while there
// are none.
func (n *Node) verifyLeadership(ctx context.Context, term uint64) error {
	before := n.servers()
	if !slices.ContainsFunc(before, isNonvoter) {
		if err := n.verifyAll(ctx); err != nil {
			return err
		}
		if slices.Equal(before, n.servers()) {
			return nil
		}
	}

	return n.verifyVoters(ctx, term, n.servers())
}

// isNonvoter reports whether a server is a non-voter.
func isNonvoter(s raft.Server) bool { return s.Suffrage != raft.Voter }

// servers returns the members of the raft group, as far as this node knows.
func (n *Node) servers() []raft.Server {
	return n.raft.GetConfiguration().Configuration().Servers
}

// verifyVoters sends a raft heartbeat to each voter. It returns nil once a majority has
// answered in this term.
func (n *Node) verifyVoters(ctx context.Context, term uint64, servers []raft.Server) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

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
				at, err := n.followers.rounds(id).get(ctx)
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

// followers combines concurrent heartbeats of [Node.verifyVoters], so that a slow manager gets
// only one at a time.
type followers struct {
	fetchTerm func(id string) (term uint64, err error)
	mu        sync.Mutex
	byID      map[string]*reads
}

func newFollowers(ask func(id string) (uint64, error)) *followers {
	return &followers{fetchTerm: ask, byID: make(map[string]*reads)}
}

func (f *followers) rounds(id string) *reads {
	f.mu.Lock()
	defer f.mu.Unlock()

	r, ok := f.byID[id]
	if !ok {
		r = newReads(func(context.Context) (uint64, error) { return f.fetchTerm(id) })
		f.byID[id] = r
	}

	return r
}

// followerTerm asks a member for its current term, as the leader.
func (n *Node) followerTerm(id string) (uint64, error) {
	answer, err := n.raftHeartbeat(id, n.raft.CurrentTerm())
	return answer.Term, err
}
