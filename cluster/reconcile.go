package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/internal/backoff"
)

const (
	reconcileEvery = time.Second
	reconcilePause = 100 * time.Millisecond // minimum pause between two passes
	changeTimeout  = 10 * time.Second       // of one change of raft's configuration
	membersActor   = "plan:members"
)

// reconcileMembers updates the status of nodes and raft's configuration until the term ends. It
// runs when it is woken, when the state changes, and every second.
func (n *Node) reconcileMembers(term context.Context) {
	ports := &portChecks{node: n, term: term, last: make(map[string]portCheck)}
	defer ports.running.Wait()

	r := newMemberReconciler(ReconcilerConfig{
		ID:          n.cfg.ID,
		NodeTimeout: n.cfg.NodeTimeout,
		StableFor:   n.cfg.StableFor,
		Heartbeats:  n.heartbeats,
		Disk:        n.store,
		WrongClocks: n.WrongClocks,
		HasEnded:    ports.hasEnded,
	}, time.Now())

	for term.Err() == nil {
		v, begin := n.state.Now(), time.Now()
		cmds := slices.Concat(r.StatusChanges(v, begin), r.finishRollingUpgrade(v), dropAbandonedPieces(v, begin))
		pause := restAfter(begin, reconcilePause)

		err := n.applyCommands(term, membersActor, cmds)
		if err != nil && term.Err() == nil {
			n.log.Warn("cannot record the status of nodes or the new version", "error", err)
			_ = backoff.Sleep(term, reconcileEvery)
		}

		changed, err := n.changeGroup(term, r, v)
		if err != nil && term.Err() == nil {
			n.log.Warn("cannot change the group of managers; trying again", "error", err)
		}

		_ = backoff.Sleep(term, pause)
		if changed && err == nil {
			continue
		}

		waitUntilStale(term, v, n.reconcileNow, time.Now().Add(reconcileEvery))
	}
}

// changeGroup makes at most one change to raft's configuration.
func (n *Node) changeGroup(term context.Context, r *memberReconciler, v *fsm.View) (changed bool, err error) {
	f := n.raft.GetConfiguration()
	if err := f.Error(); err != nil {
		return false, err
	}

	servers := f.Configuration().Servers
	if change := r.NextChange(v, servers, time.Now()); change != nil {
		n.log.Info("changing the group of managers", "change", change.Action, "id", change.ID)
		return true, n.executeChange(term, change)
	}

	return false, n.handOverIfDraining(term, v)
}

// executeChange makes a change and waits until it is committed.
func (n *Node) executeChange(term context.Context, c *groupChange) error {
	id, addr := raft.ServerID(c.ID), raft.ServerAddress(c.ID)
	switch c.Action {
	case removeManager:
		return n.await(n.raft.RemoveServer(id, 0, changeTimeout))
	case addNonvoter:
		return n.await(n.raft.AddNonvoter(id, addr, 0, changeTimeout))
	case addVoter:
		return n.await(n.raft.AddVoter(id, addr, 0, changeTimeout))
	case demoteVoter:
		return n.await(n.raft.DemoteVoter(id, 0, changeTimeout))
	default: // this leader was removed, or cannot write any more
		if n.successor() != "" {
			return n.transfer(term, "")
		}
		return n.handOverToAnyVoter(term)
	}
}

// handOverToAnyVoter is for a leader that must go, but knows no suitable successor. A wrong clock is then the lesser
// harm. And a removed leader gets no heartbeats any more, so it has to try the remaining voters.
func (n *Node) handOverToAnyVoter(term context.Context) error {
	servers := n.servers()
	if to := chooseSuccessor(n.heartbeats, n.cfg.ID, servers, time.Now()); to != "" {
		return handOverError(n.handOver(term, to))
	}

	err := errors.New("no other manager can lead at the moment")
	for _, s := range servers {
		id := string(s.ID)
		if isNonvoter(s) || id == n.cfg.ID || !n.state.Now().Nodes.Has(id) {
			continue
		}
		if err = n.handOver(term, id); err == nil {
			break
		}
	}

	return handOverError(err)
}

// checkCanLead refuses a manager that would have to hand over the leadership at once.
func (n *Node) checkCanLead(id string, servers []raft.Server) error {
	name := id
	if m, ok := n.state.Now().Nodes.Get(id); ok {
		name = m.Name
	}
	if damagedManagers(n.heartbeats, servers)[id] {
		return fsm.Errorf(fsm.Conflict, "%s cannot lead: its state differs from that of the other managers; %s",
			name, raftstore.RejoinAdvice)
	}

	if offset, wrong := n.WrongClocks()[id]; wrong {
		return fsm.Errorf(fsm.Conflict, "%s cannot lead: %s; set it", name, fsm.ClockFault(offset))
	}

	if fault := n.heartbeats.DiskFault(id); fault != "" {
		return fsm.Errorf(fsm.Conflict, "%s cannot lead: %s", name, fault)
	}

	peer, alive := n.heartbeats.Alive(id, time.Now())
	if alive && peer.DiskFull {
		return fsm.Errorf(fsm.Conflict, "%s cannot lead: %s", name, peer.Disk.Shortage)
	}

	return nil
}
