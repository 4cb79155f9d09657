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

// HasOldMonitor reports whether the node that connects to a server doesn't know pairings.
func HasOldMonitor(t *fsm.Tables, s *fsm.SesamServer) bool {
	n, ok := t.Nodes.Get(s.Monitor)
	return ok && !t.ReplaysBefore(15) && n.Predates(15)
}

// Unsynced returns the capabilities that a server lacks for being in step, such as "users".
func Unsynced(t *fsm.Tables, s *fsm.SesamServer) (all []string) {
	for _, k := range fsm.SyncedKinds {
		if !s.CanSync(k.Kind) {
			all = append(all, k.Capability)
		}
	}
	if s.MissingCapabilities[fsm.CanRoles] != "" || HasOldMonitor(t, s) {
		all = append(all, fsm.CanRoles)
	}

	return all
}
