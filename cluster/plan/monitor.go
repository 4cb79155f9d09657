package plan

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/command"
)

// assignMonitor assigns a server to the node that should monitor it, and reports whether that needs a command.
func (s *syncPass) assignMonitor(server *fsm.SesamServer) bool {
	to := s.monitorFor(server)
	lastCandidateLost := server.FailsFrom(to) && server.Reachable() // the command marks the server as offline
	if to == server.Monitor && !lastCandidateLost {
		return false
	}

	s.cmds = append(s.cmds, &command.AssignMonitor{ID: server.ID, From: server.Monitor, To: to})
	return true
}

// monitorFor returns the node through which a server is connected, or else a manager that has not failed
// to reach it, the leader first. It returns "" if no node can monitor the server.
func (s *syncPass) monitorFor(server *fsm.SesamServer) string {
	if server.Via != "" {
		return readyMonitor(s.v, server.Via)
	}

	managers, failed := s.v.ManagersFor(server)
	if len(managers) == 0 {
		managers = failed
	}

	preferred := []string{server.Monitor, s.leader}
	if s.mayHandOver(server) {
		slices.Reverse(preferred)
		managers = preferActive(s.v, managers)
	}

	for _, id := range append(preferred, managers...) {
		if slices.Contains(managers, id) {
			return id
		}
	}

	return ""
}

// preferActive leaves out draining managers, unless no other is left. They take no transfers for managers
// without a route.
func preferActive(v *fsm.View, managers []string) []string {
	active := slices.DeleteFunc(slices.Clone(managers), func(id string) bool {
		m, ok := v.Nodes.Get(id)
		return ok && m.Mode == fsm.Draining
	})
	if len(active) == 0 {
		return managers
	}

	return active
}

// mayHandOver reports whether the leader may take a server from a working manager. That must not disturb an
// order, or repeat a refused login, which could lock the account.
func (s *syncPass) mayHandOver(server *fsm.SesamServer) bool {
	orders := s.v.Jobs.Count("sync", server.ID) + s.v.Jobs.Count("launched", server.ID) +
		s.v.Jobs.Count("change", server.ID)
	return s.v.FailsOver(server) && server.Reachable() && orders == 0
}

// readyMonitor returns id if that node is up and can connect to servers, or else "".
func readyMonitor(v *fsm.View, id string) string {
	n, ok := v.Nodes.Get(id)
	if ok && n.CanMonitor() {
		return id
	}
	return ""
}
