package sesamsync

import "bcm/fsm"

// IsGateway reports whether a server may be reached through the node.
func IsGateway(v *fsm.View, node string) bool {
	return v.Servers.Count("carrier", node) > 0 || len(ReachedThrough(v.Tables, node)) > 0
}

// ReachedThrough returns the servers that are reached only through the node.
func ReachedThrough(t *fsm.Tables, node string) (all []*fsm.SesamServer) {
	for s := range t.Servers.All() {
		if s.Via == node {
			all = append(all, s)
		}
	}

	return all
}

// IsDisabled reports whether the server with that id is disabled.
func IsDisabled(t *fsm.Tables, server string) bool {
	s, ok := t.Servers.Get(server)
	return ok && s.Disabled
}

// InMaintenance reports whether a server is only read, and gets no changes.
func InMaintenance(t *fsm.Tables, s *fsm.SesamServer) bool {
	n, ok := t.Nodes.Get(s.ID)
	return ok && n.Mode == fsm.Maintenance
}
