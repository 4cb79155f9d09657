package traffic

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Route is the path of a transfer from a manager to a server.
type Route struct {
	Server string `cbor:"server,omitempty"` // id; "" if another manager chooses it
	Way    string `cbor:"way"`
	Tunnel string `cbor:"tunnel,omitempty"` // id of the node whose tunnel it uses
}

// Group counts the open requests and connections on one route.
type Group struct {
	Route
	Manager string     `cbor:"-"` // id; set in a [Load]
	Count   int        `cbor:"count"`
	Since   table.Time `cbor:"since"` // start of the oldest
}

// Report has the transfers of one manager.
type Report struct {
	// AsOf is the time of the manager's state before it counted. It refuses transfers through nodes that
	// were draining by then.
	AsOf   table.Time `cbor:"as_of"`
	Groups []Group    `cbor:"groups,omitempty"`

	Recent bool `cbor:"-"` // its heartbeats still arrive
}

// Reports returns the last report of a manager. AsOf is 0 if it has sent none.
type Reports func(manager string) Report

// Load has the transfers through a node.
type Load struct {
	Groups  []Group
	Unknown []string // why there may be more
}

// Count returns the number of known transfers.
func (l Load) Count() (n int) {
	for _, g := range l.Groups {
		n += g.Count
	}

	return n
}

// IsIdle reports whether it is certain that there is no transfer.
func (l Load) IsIdle() bool { return len(l.Groups) == 0 && len(l.Unknown) == 0 }

// MayCarry reports whether transfers can pass through a node.
func MayCarry(v *fsm.View, n *fsm.Node) bool {
	return v.Servers.Len() > 0 && !v.Servers.Has(n.ID) && (n.Has(fsm.RoleManager) || n.Has(fsm.RoleSesam))
}

// Through returns the transfers that a node has accepted, and those in its tunnels.
func (r Reports) Through(v *fsm.View, n *fsm.Node) Load { return r.load(v, n, true) }

// InTunnels returns the transfers that managers send through the tunnels of a node.
func (r Reports) InTunnels(v *fsm.View, n *fsm.Node) Load { return r.load(v, n, false) }

func (r Reports) load(v *fsm.View, n *fsm.Node, withOwn bool) (l Load) {
	if r == nil || !MayCarry(v, n) {
		return l
	}

	for m := range v.Nodes.By("role", fsm.RoleManager) {
		report, own := r(m.ID), m.ID == n.ID
		hasStopped := m.Status == fsm.Left && !report.Recent
		if hasStopped || own && !withOwn {
			continue
		}

		groups := slices.DeleteFunc(slices.Clone(report.Groups), func(g Group) bool { return !own && g.Tunnel != n.ID })
		doubt := report.doubt(m, n)
		if doubt != "" && (own || len(groups) > 0 || needsTunnel(v, m, n)) {
			l.Unknown = append(l.Unknown, "manager "+m.Name+" "+doubt)
		}

		for _, g := range groups {
			if g.Manager = m.ID; report.Recent {
				l.Groups = append(l.Groups, g)
			}
		}
	}

	return l
}

// doubt returns why a manager's report may lack transfers through a node, or "".
func (r Report) doubt(manager, n *fsm.Node) string {
	switch {
	case !r.Recent:
		return "doesn't answer"
	case r.AsOf == 0:
		return "runs version " + manager.Version + ", which doesn't count transfers"
	case n.Mode == fsm.Draining && r.AsOf < n.ModeChangedAt:
		return "has not confirmed the drain yet"
	}

	return ""
}

// needsTunnel reports whether a manager is known to reach a server only through a node.
func needsTunnel(v *fsm.View, manager, n *fsm.Node) bool {
	for s := range v.Servers.All() {
		if s.Via == n.ID || s.Monitor == n.ID && s.FailsFrom(manager.ID) {
			return true
		}
	}

	return false
}

// TunnelAddr is the remote address of a connection through a tunnel: the id of the tunnel's node.
type TunnelAddr string

// Network implements net.Addr.
func (TunnelAddr) Network() string { return "tunnel" }

func (a TunnelAddr) String() string { return string(a) }
