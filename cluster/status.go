package cluster

import (
	"time"

	"github.com/hashicorp/raft"

	"bcm/fsm"
)

// Leadership says which member leads, as this member sees it.
type Leadership struct {
	Leader     string // empty without a leader
	LeaderName string
	LeaderAPI  string // address of its HTTPS API
	IsLeader   bool   // this member leads
	// LastContact is the time since the last message from the leader. It is 0 on the leader itself,
	// and negative if there was no message.
	LastContact time.Duration
	Lags        bool // the state here doesn't keep up with that of the others

	// These are only set without a leader.
	Electing bool   // the leader is gone so recently that an election may still end
	Relay    string // id of a manager that has a leader, which this member doesn't reach
}

// Status is the state of the raft group, as this member sees it.
type Status struct {
	Leadership
	Term             uint64
	LastIndex        uint64 // of this member's log
	CommitIndex      uint64
	AppliedIndex     uint64 // of this member's state
	Members          []Member
	FailureTolerance int // voters that may still fail before no majority is left
	Expected         int // see [Config.Expected]

	InContact  int    // nodes that a manager has heard lately
	TurnedAway uint64 // connections of nodes, since the start
}

// Member is a member of the raft group, as this member sees it.
type Member struct {
	ID, Name  string
	Address   string // of its members' port
	Voter     bool
	Spare     bool   // has no vote, and gets one only in place of a voter or together with another manager
	Running   bool   // sends heartbeats, or at least answers gossip
	Healthy   bool   // has sent a heartbeat recently, keeps up, and can write changes
	LastIndex uint64 // index of its state according to its last heartbeat; 0 without one
	Differs   bool   // its state differs from the one here at the same index
	Damaged   bool   // its state differs from that of most members: it must not lead, and counts as failed
	Full      string // why its disk is too full for changes; empty if it is not
	DiskFault string // why it can't write to its disk at all; usually empty
	Low       string // warns that its disk will soon be too full; usually empty
	FreeBytes int64  // free space on its disk
	FreeFiles int64  // free inodes on its disk; 0 also on file systems that create them on demand

	Clock        string // what is wrong with its clock; usually empty
	OtherCluster bool   // a manager of another cluster answers at its address

	CutFrom []string // names of the running managers to which it has no working connection
	Silent  bool     // it neither answers nor refuses connections, so it may run out of reach

	Version     string // of its program
	Understands int    // newest version of the stored formats that its program supports
}

// Leadership returns which member leads. It is cheap enough to be called for each request.
func (n *Node) Leadership() Leadership {
	v, now := n.state.Now(), time.Now()
	l := Leadership{
		Leader:      n.leaderID(),
		IsLeader:    n.isLeader(),
		LastContact: n.lastContact(),
	}
	if m, ok := v.Nodes.Get(l.Leader); ok {
		l.LeaderName, l.LeaderAPI = m.Name, m.Addresses.API
	}

	switch {
	case l.Leader == "":
		l.Electing = n.leader.missingFor(now) < electionGrace
		l.Relay, _ = n.relay(now)
	case !l.IsLeader:
		l.Lags = !n.heartbeats.KeepsUp(now, v.Index)
	}

	return l
}

// Status returns the state of the raft group without waiting for other members.
func (n *Node) Status() Status {
	v := n.state.Now()
	s := Status{
		Leadership:   n.Leadership(),
		Term:         n.raft.CurrentTerm(),
		LastIndex:    n.raft.LastIndex(),
		CommitIndex:  n.raft.CommitIndex(),
		AppliedIndex: v.Index,
		Members:      n.memberStatuses(v),
		Expected:     n.cfg.Expected,
		InContact:    n.heartbeats.InContact(),
	}
	s.TurnedAway, _ = n.port.TurnedAway()

	voters, healthy := 0, 0
	for _, m := range s.Members {
		if m.Voter {
			voters++
			if m.Healthy {
				healthy++
			}
		}
	}

	s.FailureTolerance = max(0, healthy-(voters/2+1))
	return s
}

func (n *Node) lastContact() time.Duration {
	if n.isLeader() {
		return 0
	}

	last := n.raft.LastContact()
	if last.IsZero() {
		return -1
	}

	return time.Since(last)
}

func (n *Node) memberStatuses(v *fsm.View) []Member {
	f := n.raft.GetConfiguration()
	if f.Error() != nil {
		return nil // raft was shut down
	}

	now := time.Now()
	damaged := damagedManagers(n.heartbeats, f.Configuration().Servers)
	var all []Member
	for _, s := range f.Configuration().Servers {
		peer, alive := n.heartbeats.Alive(string(s.ID), now)
		p := Member{
			ID:        string(s.ID),
			Voter:     s.Suffrage == raft.Voter,
			Healthy:   alive && !peer.Unreachable && n.heartbeats.KeepsUp(peer.ReceivedAt, peer.Applied),
			LastIndex: peer.Applied,
			Differs:   peer.Diverged,
		}

		if m, ok := v.Nodes.Get(p.ID); ok {
			p.Name = m.Name
			p.Address = m.Addresses.Member
			p.Version = m.Version
			p.Understands = m.Understands
		}

		disk := peer.Disk
		if p.ID == n.cfg.ID {
			p.Healthy = n.heartbeats.KeepsUp(now, v.Index)
			p.LastIndex = v.Index
			disk = n.store.DiskState()
		}

		p.CutFrom = n.cutFrom(v, p.ID, now)
		p.Running = n.reachable(p.ID, now) || n.Gossip(p.ID) == fsm.GossipAlive || len(p.CutFrom) > 0
		p.Silent = n.heartbeats.IsSilent(p.ID)
		p.Damaged = damaged[p.ID]
		p.Full = disk.Shortage
		p.DiskFault = n.heartbeats.DiskFault(p.ID)
		p.Low = disk.Warning
		p.FreeBytes = disk.Space.Free
		p.FreeFiles = disk.Space.FreeFiles
		n.describeClock(&p)
		p.Healthy = p.Healthy && !p.Damaged && p.Full == "" && p.DiskFault == "" && p.Clock == ""
		all = append(all, p)
	}

	markSpares(all)
	return all
}

// Stats returns raft's internal figures, for troubleshooting.
func (n *Node) Stats() map[string]string { return n.raft.Stats() }
