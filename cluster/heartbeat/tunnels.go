package heartbeat

import (
	"maps"
	"slices"
	"time"
)

// requestsValidFor is how long the requests of a manager remain valid after its last heartbeat.
const requestsValidFor = 10 * time.Second

// tunnels contains the ids of the nodes to which a manager wants a tunnel, and whether it is
// open. This is not part of the replicated state: a manager wants a tunnel only while requests need
// it.
type tunnels map[string]bool

// SetTunnels replaces the set of tunnels that this manager wants; the values say which are
// open. The nodes learn of it from whichever manager they ask for orders.
func (s *State) SetTunnels(all map[string]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	previous := s.tunnels
	s.tunnels = maps.Clone(all)
	s.notifyTunnels(previous, s.tunnels)
	s.sendSoon()
}

// Tunnels returns the ids of the managers that have an open tunnel to a node.
func (s *State) Tunnels(node string) []string {
	return s.tunnelManagers(func(t tunnels) bool { return t[node] })
}

// TunnelsWanted returns the ids of the managers that want a tunnel to a node, open or not.
func (s *State) TunnelsWanted(node string) []string {
	return s.tunnelManagers(func(t tunnels) bool {
		_, wanted := t[node]
		return wanted
	})
}

// tunnelManagers returns the ids of the managers whose tunnels satisfy a condition.
func (s *State) tunnelManagers(matches func(tunnels) bool) (ids []string) {
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()

	if matches(s.tunnels) {
		ids = append(ids, s.cfg.ID)
	}

	for id, t := range s.peers {
		if now.Sub(t.ReceivedAt) <= requestsValidFor && matches(t.tunnels) {
			ids = append(ids, id)
		}
	}

	slices.Sort(ids)
	return ids
}

// notifyTunnels wakes the nodes that wait for orders if the set of wanted tunnels has changed.
func (s *State) notifyTunnels(previous, current tunnels) {
	same := len(previous) == len(current)
	for id := range current {
		_, before := previous[id]
		same = same && before
	}

	if !same {
		s.wakeNodes()
	}
}
