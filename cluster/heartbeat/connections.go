package heartbeat

import (
	"maps"
	"slices"
	"sync"
	"time"

	"bcm/cluster/rpc"
	"bcm/fsm"
)

// brokenAfter is how long two running managers must miss each other. After a start, some hear it earlier than others.
const brokenAfter = 5 * time.Second

// Reply is the answer to a heartbeat.
type Reply struct {
	Leader string `cbor:"leader,omitempty"` // id of the leader, if the manager is in close contact with one
}

// connections knows the connections between the managers.
type connections struct {
	mu          sync.Mutex
	calls       map[string]call          // the last one, by manager
	brokenSince map[connection]time.Time // replaced, never modified
}

// connection has the ids of two managers, the lesser one first.
type connection [2]string

// call is a heartbeat that this manager has sent.
type call struct {
	sentAt time.Time
	reply  Reply
	err    error
}

func (l *connections) recordCall(id string, c call) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls[id] = c
}

// Relay returns a manager that has said after a time that it has a leader, and that leader. Both are "" without one.
func (s *State) Relay(after, now time.Time) (relay, leader string) {
	s.connections.mu.Lock()
	defer s.connections.mu.Unlock()

	for _, id := range slices.Sorted(maps.Keys(s.connections.calls)) {
		c := s.connections.calls[id]
		isRecent := c.sentAt.After(after) && now.Sub(c.sentAt) <= aliveFor
		hasOtherLeader := c.reply.Leader != "" && c.reply.Leader != s.cfg.ID
		if isRecent && hasOtherLeader {
			return id, c.reply.Leader
		}
	}

	return "", ""
}

// IsSilent reports whether the last heartbeat to a manager was neither answered nor refused. The host of a stopped
// manager refuses it. A silent one may run, and only be out of reach.
func (s *State) IsSilent(id string) bool {
	s.connections.mu.Lock()
	defer s.connections.mu.Unlock()

	err := s.connections.calls[id].err
	return rpc.Unreachable(err) && !rpc.Refused(err)
}

// CutFrom returns the ids of the running managers to which a running manager has no working connection.
func (s *State) CutFrom(id string, now time.Time) (others []string) {
	s.connections.mu.Lock()
	defer s.connections.mu.Unlock()

	for ends, since := range s.connections.brokenSince {
		at := slices.Index(ends[:], id)
		if at >= 0 && now.Sub(since) >= brokenAfter {
			others = append(others, ends[1-at])
		}
	}

	return others
}

// checkConnections updates the broken connections, and returns [Message.Hears].
func (s *State) checkConnections(v *fsm.View, now time.Time) map[string]bool {
	own := map[string]bool{}
	reports := map[string]map[string]bool{s.cfg.ID: own}
	for m := range v.Nodes.By("role", fsm.RoleManager) {
		if m.ID == s.cfg.ID {
			continue
		}

		peer, alive := s.Alive(m.ID, now)
		own[m.ID] = alive
		if alive {
			reports[m.ID] = peer.hears
		}
	}

	s.connections.mu.Lock()
	defer s.connections.mu.Unlock()

	brokenSince := map[connection]time.Time{}
	for _, broken := range brokenConnections(reports) {
		since, isKnown := s.connections.brokenSince[broken]
		if !isKnown {
			since = now
		}
		brokenSince[broken] = since
	}

	s.connections.brokenSince = brokenSince
	return own
}

// brokenConnections returns the connections on which a manager misses another one that is known to run. reports has
// [Message.Hears] by the id of its sender.
func brokenConnections(reports map[string]map[string]bool) (broken []connection) {
	running := map[string]bool{}
	for reporter, hears := range reports {
		running[reporter] = true
		for id, isHeard := range hears {
			running[id] = running[id] || isHeard
		}
	}

	for reporter, hears := range reports {
		for id, isHeard := range hears {
			if running[id] && !isHeard {
				broken = append(broken, connection{min(reporter, id), max(reporter, id)})
			}
		}
	}

	return broken
}
