package proxy

import (
	"bcm/fsm"
	"bcm/fsm/dispatch"
	"bcm/fsm/traffic"
	"bcm/internal/advice"
)

// IsDraining reports whether the node with an id or a name takes no new transfers.
func IsDraining(v *fsm.View, node string) bool {
	n, ok := v.Nodes.Find(node)
	return ok && n.Mode == fsm.Draining
}

// checkDrain refuses a route that leads through a draining node.
func (p *Proxy) checkDrain(v *fsm.View, route traffic.Route) error {
	switch {
	case route.Tunnel != "" && IsDraining(v, route.Tunnel):
		return fsm.Errorf(fsm.Unavailable, "server %s is reached through node %s, which is draining; "+
			"try again later, or end the drain: bcm node mode %s active",
			v.NodeName(route.Server), v.NodeName(route.Tunnel), advice.Quote(v.NodeName(route.Tunnel)))
	case IsDraining(v, p.Name):
		return fsm.Errorf(fsm.Unavailable, "manager %s is draining and takes no new transfers; "+
			"use another manager, or end the drain: bcm node mode %s active", p.Name, advice.Quote(p.Name))
	}

	return nil
}

// checkEnabled refuses a disabled server.
func checkEnabled(v *fsm.View, server string) error {
	s, ok := v.Servers.Get(server)
	if ok && s.Disabled {
		return fsm.Errorf(fsm.Unavailable, "server %s is disabled; to use it again: bcm server enable %s",
			v.NodeName(server), advice.Quote(v.NodeName(server)))
	}

	return nil
}

// admitsClients reports whether the server's own clients may reach it through the cluster.
func admitsClients(s *fsm.SesamServer) bool { return s.PassThrough && !s.Disabled }

// accessForTransfers returns the access to a server, without the detour through a draining monitor.
func accessForTransfers(v *fsm.View, s *fsm.SesamServer) fsm.ServerAccess {
	access := dispatch.ServerAccess(v, s)
	if IsDraining(v, access.Monitor) {
		access.Monitor = ""
	}

	return access
}
