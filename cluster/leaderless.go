package cluster

import (
	"slices"
	"strings"
	"time"

	"bcm/fsm"
)

// A manager without a leader may be the only one that misses it. So it asks the others with each heartbeat, before it
// says anything about the whole cluster.

// electionGrace is how long a call waits for a leader while no majority can be reached.
const electionGrace = 3 * time.Second

// closeLeader returns the leader if this manager has just heard from it and can store its changes, and otherwise "".
// Raft alone would name a dead leader until its timeout.
func (n *Node) closeLeader() string {
	silence := n.lastContact()
	if silence < 0 || silence > n.cfg.HeartbeatTimeout/2 || n.store.CheckSpace() != nil {
		return ""
	}

	return n.leaderID()
}

// relay returns a manager that has a leader while this one has none, and that leader. Both are "" otherwise.
func (n *Node) relay(now time.Time) (relay, leader string) {
	since := n.leader.MissingSince()
	if since.IsZero() {
		return "", ""
	}

	return n.heartbeats.Relay(since, now)
}

// cutFrom returns [Member.CutFrom].
func (n *Node) cutFrom(v *fsm.View, id string, now time.Time) (names []string) {
	for _, other := range n.heartbeats.CutFrom(id, now) {
		names = append(names, v.NodeName(other))
	}

	slices.Sort(names)
	return names
}

// checkCutOff returns an error if other managers have a leader, which this one has missed for a while.
func (n *Node) checkCutOff() error {
	v, now := n.state.Now(), time.Now()
	relay, leader := n.relay(now)
	if relay == "" || n.leader.missingFor(now) < electionGrace {
		return nil
	}

	return fsm.Errorf(fsm.Unavailable, "manager %s doesn't reach the leader %s; ask %s, and check the network",
		n.cfg.Name, v.NodeName(leader), v.NodeName(relay))
}

// noMajority returns an error that explains why this manager will have no leader soon. It returns nil
// while it has one, or while one may still be elected.
func (n *Node) noMajority() error {
	if n.leader.missingFor(time.Now()) < electionGrace {
		return nil
	}
	if err := n.checkCutOff(); err != nil {
		return err
	}

	voters := n.votersByReachability()
	if voters.count() == 0 || len(voters.reached) > voters.count()/2 {
		return nil
	}

	e := voters.explain(n.cfg.Name)
	for _, name := range voters.reached {
		e.Fields = append(e.Fields, fsm.FieldError{Field: name, Message: "running"})
	}

	for _, name := range voters.missing {
		e.Fields = append(e.Fields, fsm.FieldError{Field: name, Message: "not reached"})
	}

	return e
}

// voterNames has the names of the voting managers.
type voterNames struct {
	reached []string // this manager, and those with a recent heartbeat
	missing []string
	silent  int // number of the missing ones that may run; see [Member.Silent]
}

func (v voterNames) count() int { return len(v.reached) + len(v.missing) }

// explain says that no majority is reached. It advises a recovery only if no majority can be running.
func (v voterNames) explain(self string) *fsm.Error {
	missing := strings.Join(v.missing, ", ")
	if len(v.reached)+v.silent > v.count()/2 {
		return fsm.Errorf(fsm.Unavailable,
			"manager %s reaches no majority of the managers, so it can change nothing: %d of %d cannot be reached "+
				"(%s). They may still run, so ask one of them, and check the network. "+
				`If their machines are lost, see "Recovery" in the manual`,
			self, len(v.missing), v.count(), missing)
	}

	return fsm.Errorf(fsm.Unavailable,
		"no majority of the managers is running, so nothing can be changed: %d of %d cannot be reached (%s). "+
			"Start them again; if they are gone for good, "+
			"see bcm manager recover --help on the host of one that is left",
		len(v.missing), v.count(), missing)
}

func (n *Node) votersByReachability() (voters voterNames) {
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
			voters.reached = append(voters.reached, name)
			continue
		}

		voters.missing = append(voters.missing, name)
		if n.heartbeats.IsSilent(id) {
			voters.silent++
		}
	}

	return voters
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

// leaderOutage logs when this manager has had no leader for longer than an election takes, and
// when it has one again.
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

	voters := n.votersByReachability()
	if voters.count() == 0 {
		return // not in a group yet
	}

	o.since, o.loggedAt = since, now
	if relay, leader := n.relay(now); relay != "" {
		v := n.state.Now()
		n.log.Warn("this manager doesn't reach the leader, and passes requests on",
			"leader", v.NodeName(leader), "through", v.NodeName(relay))

		return
	}

	n.log.Warn("the managers have no leader: nothing can be changed", "for",
		now.Sub(since).Round(time.Second), "running", voters.reached, "missing", voters.missing)
}
