package agentclient

import (
	"slices"

	"bcm/fsm"
	"bcm/internal/dial"
)

// updateManagers takes over the managers that the cluster has now. via has sent the list.
func (c *Client) updateManagers(managers []fsm.Peer, via *managerConn) {
	if len(managers) == 0 {
		return
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	via.hasAnswered = true
	outer, advertised := c.merge(managers, via)
	c.conns = slices.Concat(advertised, outer)
	worthKeeping := managers

	if slices.Contains(outer, via) {
		c.conns = slices.Concat(outer, advertised)
		for _, conn := range slices.Backward(outer) {
			worthKeeping = append([]fsm.Peer{conn.Peer}, worthKeeping...)
		}
	}

	for _, conn := range c.conns {
		dial.Prepare(conn.Address)
	}

	if c.onManagers != nil && !slices.Equal(worthKeeping, c.learned) {
		c.learned = slices.Clone(worthKeeping)
		c.onManagers(slices.Clone(worthKeeping))
	}
}

// acceptSuccessors lets any manager of the cluster answer at the addresses of some connections. It is for when no
// known manager answers, because then none can tell the node about the new ones.
func (c *Client) acceptSuccessors(replaced []*managerConn) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for i, conn := range c.conns {
		if slices.Contains(replaced, conn) {
			c.conns[i] = c.newConn(fsm.Peer{Address: conn.Address})
		}
	}
}

// merge returns the connections to keep: existing ones in their order, then new ones. Outer ones lead
// to addresses that no manager advertises, as behind NAT or a load balancer. While the node uses one
// of them, it also keeps those that it hasn't needed yet.
func (c *Client) merge(managers []fsm.Peer, via *managerConn) (outer, advertised []*managerConn) {
	isOutside := !slices.ContainsFunc(managers, via.leadsTo)
	isManager := slices.ContainsFunc(managers, func(m fsm.Peer) bool { return m.ID == via.ID })

	for _, conn := range c.conns {
		switch at := slices.IndexFunc(managers, conn.leadsTo); {
		case at >= 0 && conn.ID == "":
			advertised = append(advertised, c.newConn(managers[at]))
		case at >= 0:
			advertised = append(advertised, conn)
		case conn.ID == "" && (isOutside || conn.hasAnswered), conn == via && isManager:
			outer = append(outer, conn)
		default:
			conn.http.CloseIdleConnections()
		}
	}

	for _, m := range managers {
		if !slices.ContainsFunc(advertised, func(conn *managerConn) bool { return conn.Peer == m }) {
			advertised = append(advertised, c.newConn(m))
		}
	}

	return outer, advertised
}

func (conn *managerConn) leadsTo(m fsm.Peer) bool {
	return m.Address == conn.Address && (conn.ID == "" || conn.ID == m.ID)
}
