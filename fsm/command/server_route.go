package command

import (
	"maps"
	"slices"
	"strings"

	"bcm/fsm"
)

// setRoute records why a manager can't reach a server, or with "" that it can. It also forgets removed managers.
func setRoute(tx *fsm.Tx, s *fsm.SesamServer, manager, failure string) {
	var routes []fsm.FailedRoute
	for _, r := range s.FailedRoutes {
		_, exists := tx.Nodes.Get(r.Manager)
		if exists && r.Manager != manager {
			routes = append(routes, r)
		}
	}

	if failure != "" {
		routes = append(routes, fsm.FailedRoute{Manager: manager, Error: fsm.Truncate(failure, fsm.MaxMessage)})
	}

	s.FailedRoutes = routes
}

// putRoute stores a server with the result of one manager's attempt to reach it.
func putRoute(tx *fsm.Tx, node *fsm.Node, s fsm.SesamServer, manager, failure string) {
	setRoute(tx, &s, manager, failure)
	markOfflineIfAllFailed(tx, node, &s)
	fsm.Put(tx, tx.Servers, &s)
}

// markOfflineIfAllFailed marks a server as offline if no manager is left to try. The reason names each manager.
func markOfflineIfAllFailed(tx *fsm.Tx, node *fsm.Node, s *fsm.SesamServer) {
	candidates, failed := tx.ManagersFor(s)
	if len(candidates) > 0 || len(failed) == 0 {
		return
	}

	managers := make(map[string][]string) // names by error
	for _, r := range s.FailedRoutes {
		if slices.Contains(failed, r.Manager) {
			managers[r.Error] = append(managers[r.Error], tx.NodeName(r.Manager))
		}
	}

	var reasons []string
	for _, failure := range slices.Sorted(maps.Keys(managers)) {
		slices.Sort(managers[failure])
		reasons = append(reasons, failure+" (tried from "+strings.Join(managers[failure], ", ")+")")
	}

	s.Error, s.ReadAt = fsm.Truncate(strings.Join(reasons, "; "), fsm.MaxMessage), 0
	setServerStatus(tx, node, fsm.Offline, s.Error)
}
