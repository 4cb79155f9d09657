package command

import (
	"slices"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// marks has people's decisions about one client or task of a server.
type marks struct {
	isRetired, isRouted bool
	maxAge              time.Duration
	acceptedAt          table.Time
}

func marksOf(s *fsm.SesamServer, kind fsm.RemoteKind, name string) marks {
	switch kind {
	case fsm.ServerClient:
		return marks{isRetired: s.Retired[name], isRouted: s.Routed[name]}
	case fsm.ServerTask:
		isRetired := s.Retired[fsm.ListKey(kind, name)]
		return marks{isRetired: isRetired, maxAge: s.MaxAges[name], acceptedAt: s.Accepted[name]}
	}

	return marks{}
}

func setMarks(tx *fsm.Tx, server string, kind fsm.RemoteKind, name string, m marks) {
	s, ok := tx.Servers.Get(server)
	if !ok || marksOf(s, kind, name) == m {
		return
	}

	changeServerRow(tx, server, func(s *fsm.SesamServer) {
		if kind == fsm.ServerClient {
			s.Retired = fsm.WithEntry(s.Retired, name, m.isRetired)
			s.Routed = fsm.WithEntry(s.Routed, name, m.isRouted)
			return
		}

		s.Retired = fsm.WithEntry(s.Retired, fsm.ListKey(kind, name), m.isRetired)
		s.MaxAges = fsm.WithEntry(s.MaxAges, name, m.maxAge)
		s.Accepted = fsm.WithEntry(s.Accepted, name, m.acceptedAt)
	})
}

// isInLimit reports whether a group or a token is limited to a server's client.
func isInLimit(tx *fsm.Tx, id string) bool {
	for g := range tx.Groups.All() {
		if slices.Contains(fsm.ValueOf(g.Limit.Clients).OnServers, id) {
			return true
		}
	}

	for t := range tx.Tokens.All() {
		if slices.Contains(fsm.ValueOf(t.Limit.Clients).OnServers, id) {
			return true
		}
	}

	return false
}

// replaceOneInAccess puts other objects of servers, or none, in the place of one in all lists and limits.
func replaceOneInAccess(tx *fsm.Tx, old string, others ...string) {
	_, kind := fsm.SplitRemoteID(old)
	if !isCovered(tx, old) && (kind != fsm.ServerClient || !isInLimit(tx, old)) {
		return
	}

	replaceInAccess(tx, func(id string) []string {
		if id == old {
			return others
		}
		return []string{id}
	})
}

// replaceInAccess replaces each object of a server in all lists and limits.
func replaceInAccess(tx *fsm.Tx, replace func(id string) []string) {
	if !hasIdentities(tx) {
		return
	}

	replaceAll := func(ids []string) (all []string) {
		for _, id := range ids {
			all = append(all, replace(id)...)
		}
		return table.SortedSet(all)
	}

	for _, a := range slices.Collect(tx.ACLs.All()) {
		if ids := replaceAll(a.OnServers); !slices.Equal(ids, a.OnServers) {
			tx.CoverOnServers(a, ids)
		}
	}

	changeLimits(tx, func(set *fsm.ClientSet) []string { return replaceAll(set.OnServers) })
}

// changeLimits sets the servers' clients in the limits of all groups and tokens.
func changeLimits(tx *fsm.Tx, clientsFor func(*fsm.ClientSet) []string) {
	object := tx.Object
	defer func() { tx.Object = object }()

	change := func(l *fsm.Limit) (hasChanged bool) {
		if l.Clients == nil {
			return false
		}

		set := *l.Clients
		set.OnServers = clientsFor(l.Clients)
		hasChanged = !set.Equal(l.Clients)
		l.Clients = &set

		return hasChanged
	}

	for _, old := range slices.Collect(tx.Groups.All()) {
		if g := *old; change(&g.Limit) {
			fsm.Put(tx, tx.Groups, &g)
		}
	}

	for _, old := range slices.Collect(tx.Tokens.All()) {
		if t := *old; change(&t.Limit) {
			fsm.Put(tx, tx.Tokens, &t)
		}
	}
}
