package fsm

import "slices"

// FailedRoute says that a manager can't reach a server. The manager keeps trying, and reports when it
// succeeds.
type FailedRoute struct {
	Manager string `cbor:"manager" since:"14"` // id
	Error   string `cbor:"error"   since:"14"`
}

// FailsFrom reports whether a manager has tried to reach the server, and can't.
func (s *SesamServer) FailsFrom(manager string) bool {
	return slices.ContainsFunc(s.FailedRoutes, func(r FailedRoute) bool { return r.Manager == manager })
}

// CanMonitor reports whether the node is up and may connect to servers.
func (n *Node) CanMonitor() bool { return n.Works() && n.Mode != Maintenance && n.CanActAs(RoleSesam) }

// FailsOver reports whether any manager may take a server over.
func (t *Tables) FailsOver(s *SesamServer) bool { return s.Via == "" && !t.ReplaysBefore(14) }

// ManagersFor returns the ids of the managers that can monitor servers: those that may reach this server,
// and those that have failed to.
func (t *Tables) ManagersFor(s *SesamServer) (candidates, failed []string) {
	for m := range t.Nodes.By("role", RoleManager) {
		switch {
		case !m.CanMonitor():
		case s.FailsFrom(m.ID):
			failed = append(failed, m.ID)
		default:
			candidates = append(candidates, m.ID)
		}
	}

	return candidates, failed
}
