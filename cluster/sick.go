package cluster

import (
	"cmp"
	"time"

	"bcm/fsm"
)

// Raft doesn't notice a disk that hangs: a leader keeps sending heartbeats while it commits nothing, and
// a follower keeps serving a state that no longer changes. So a manager with a sick disk stands aside.
// It drops all messages of raft, and sends its callers to the other managers.

// RecordDiskFault records what a node reports about its disks; "" means that they work. The manager's
// own fault must be recorded every second, because whether it stands aside depends on the others.
func (n *Node) RecordDiskFault(node, fault string) {
	n.Seen(node)
	n.heartbeats.RecordDiskFault(node, fault)
	if node != n.cfg.ID {
		return
	}

	aside := fault != "" && n.othersAreMajority()
	if n.raftTransport.SetMuted(aside) != aside {
		n.leader.Wake(n.leaderID())
	}
}

// standsAside reports whether this manager leaves the work to the others because of its disk.
func (n *Node) standsAside() bool { return n.raftTransport.Muted() }

// othersAreMajority reports whether the other managers can commit changes without this one.
func (n *Node) othersAreMajority() bool {
	voters, able := 0, 0
	for _, s := range n.servers() {
		if isNonvoter(s) {
			continue
		}

		voters++
		id := string(s.ID)
		if id != n.cfg.ID && n.heartbeats.CanWrite(id, time.Now()) {
			able++
		}
	}

	return able > voters/2
}

// checkAside returns an error while this manager stands aside.
func (n *Node) checkAside() error {
	if !n.standsAside() {
		return nil
	}

	return fsm.Errorf(fsm.Unavailable, "manager %s takes no part at the moment, because %s; use another manager",
		n.cfg.Name, n.heartbeats.DiskFault(n.cfg.ID))
}

// checkCurrent returns an error if its disk, its network or its clock keeps this manager from following the others.
func (n *Node) checkCurrent() error {
	err := n.store.CheckSpace()
	if err != nil && n.othersAreMajority() {
		return err
	}

	return cmp.Or(n.checkAside(), n.checkCutOff(), n.checkLockedOut())
}

// checkLockedOut returns an error if this manager's clock is wrong and it has no leader. The others then refuse its
// certificate, but agents keep their open connections, and would get old orders for ever.
func (n *Node) checkLockedOut() error {
	if n.leader.missingFor(time.Now()) < electionGrace || !n.hasWrongClock() {
		return nil
	}

	return fsm.Errorf(fsm.Unavailable, "manager %s has no leader, and its clock is wrong; use another manager",
		n.cfg.Name)
}
