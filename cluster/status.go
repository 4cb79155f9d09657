package cluster

import (
	"strings"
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

	Version     string // of its program
	Understands int    // newest version of the stored formats that its program supports
}

// Leadership returns which member leads. It is cheap enough to be called for each request.
func (n *Node) Leadership() Leadership {
	l := Leadership{
		Leader:      n.leaderID(),
		IsLeader:    n.isLeader(),
		LastContact: n.lastContact(),
	}
	if m, ok := n.state.Now().Nodes.Get(l.Leader); ok {
		l.LeaderName, l.LeaderAPI = m.Name, m.Addresses.API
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

		p.Running = n.reachable(p.ID, now) || n.Gossip(p.ID) == fsm.GossipAlive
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

// electionGrace is how long a call waits for a leader while no majority can be reached.
const electionGrace = 3 * time.Second

// noMajority returns an error that explains why there will be no leader soon. It returns nil
// while there is a leader, or while one may still be elected.
func (n *Node) noMajority() *fsm.Error {
	since := n.leader.MissingSince()
	if since.IsZero() || time.Since(since) < electionGrace {
		return nil
	}

	reached, missing := n.votersByReachability()
	all := len(reached) + len(missing)
	if len(missing) == 0 || len(reached) > all/2 {
		return nil
	}

	e := fsm.Errorf(fsm.Unavailable,
		"no majority of the managers is running, so nothing can be changed: %d of %d cannot be reached (%s). "+
			"Start them again; if they are gone for good, "+
			"see bcm manager recover --help on the host of one that is left",
		len(missing), all, strings.Join(missing, ", "))

	for _, name := range reached {
		e.Fields = append(e.Fields, fsm.FieldError{Field: name, Message: "running"})
	}

	for _, name := range missing {
		e.Fields = append(e.Fields, fsm.FieldError{Field: name, Message: "not reached"})
	}

	return e
}

// votersByReachability returns the names of the voting managers: those with a recent heartbeat, and
// the others.
func (n *Node) votersByReachability() (reached, missing []string) {
	v, now := n.state.Now(), time.Now()
	for _, s := range n.servers() {
		if isNonvoter(s) {
			continue
		}

		id := string(s.ID)
		name := id
		if m, ok := v.Nodes.Get(id); ok {
			name = m.Name
		}

		if n.reachable(id, now) {
			reached = append(reached, name)
		} else {
			missing = append(missing, name)
		}
	}

	return reached, missing
}

// reachable reports whether a manager is this one, or has sent a heartbeat recently and has not
// failed a call since.
func (n *Node) reachable(id string, now time.Time) bool {
	if id == n.cfg.ID {
		return true
	}

	peer, alive := n.heartbeats.Alive(id, now)
	return alive && !peer.Unreachable
}

// noLeaderLogEvery is how often the log repeats that there is still no leader.
const noLeaderLogEvery = time.Hour

// leaderOutage logs when the managers have had no leader for longer than an election takes, and
// when they have one again.
type leaderOutage struct {
	since    time.Time // start of the outage; zero if there is none
	loggedAt time.Time
}

// check logs the beginning, continuation or end of an outage. It must be called every second.
func (o *leaderOutage) check(n *Node, now time.Time) {
	since := n.leader.MissingSince()
	if since.IsZero() {
		if !o.since.IsZero() {
			n.log.Info("the managers have a leader again", "leader", n.Leadership().LeaderName,
				"after", now.Sub(o.since).Round(time.Second))
		}

		*o = leaderOutage{}
		return
	}

	if now.Sub(since) < electionGrace || now.Sub(o.loggedAt) < noLeaderLogEvery {
		return
	}

	running, missing := n.votersByReachability()
	if len(running)+len(missing) == 0 {
		return // not in a group yet
	}

	o.since, o.loggedAt = since, now
	n.log.Warn("the managers have no leader: nothing can be changed", "for",
		now.Sub(since).Round(time.Second), "running", running, "missing", missing)
}
