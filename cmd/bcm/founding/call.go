package founding

import (
	"context"
	"crypto/tls"
	"slices"
	"strings"
	"sync"

	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/internal/backoff"
)

// CallFormerFounders keeps calling the founders that are no managers any more. If such a host is emptied and started
// with its old file, it then hears the cluster, and joins it instead of founding another one.
func (m Member) CallFormerFounders(ctx context.Context, founders []string, network transport.Network) error {
	const pause = listenFirst / 4

	for len(founders) > 0 && backoff.Sleep(ctx, pause) == nil {
		v, err := m.View(ctx, fsm.Local())
		if err != nil {
			return err
		}

		var calling sync.WaitGroup
		brief, cancel := context.WithTimeout(ctx, pause)
		for _, address := range founders {
			if !isManager(v, address) {
				calling.Go(func() { call(brief, address, network) })
			}
		}

		calling.Wait()
		cancel()
	}

	<-ctx.Done()
	return nil
}

func isManager(v *fsm.View, address string) bool {
	return slices.ContainsFunc(slices.Collect(v.Nodes.By("role", fsm.RoleManager)), func(n *fsm.Node) bool {
		return n.Addresses.API == address ||
			strings.HasPrefix(address, n.Name+":") || strings.HasPrefix(address, n.Name+".")
	})
}

// call only shakes hands. A running manager takes it for a browser; see [GridCaller].
func call(ctx context.Context, address string, network transport.Network) {
	conn, err := network.OrSystem().Dial(ctx, address)
	if err != nil {
		return
	}
	defer conn.Close()

	hello := &tls.Config{NextProtos: []string{"bcm-founder", "http/1.1"}, InsecureSkipVerify: true} // nothing is sent
	_ = tls.Client(conn, hello).HandshakeContext(ctx)
}
