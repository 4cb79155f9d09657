package sesam

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
)

// dialForManager connects to a port of a server on behalf of a manager that can't. The address
// comes from this node's own orders; the port must be that of the API or a data port.
func (r *Role) dialForManager(ctx context.Context, server string, port uint16) (net.Conn, error) {
	r.mu.Lock()
	w := r.watches[server]
	r.mu.Unlock()

	if w == nil || cmp.Or(w.Access.Via, w.order.Load().Monitor) != r.cfg.Node {
		return nil, fmt.Errorf("server %s is not reached through this node", server)
	}

	host, own, err := rest.SplitAddress(rest.HostPort(w.Access))
	if err != nil {
		return nil, err
	}
	if port != own && !slices.Contains(fsm.DataPorts(), int(port)) {
		return nil, fmt.Errorf("port %d does not belong to server %s", port, w.Access.Name)
	}

	return rest.Dial(r.onHost(ctx), "tcp", net.JoinHostPort(host, strconv.Itoa(int(port))))
}
