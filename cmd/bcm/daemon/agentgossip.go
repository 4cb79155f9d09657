package daemon

import (
	"context"
	"slices"

	"bcm/cluster/gossip"
	"bcm/cluster/transport"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
)

// openGossip opens the gossip port of a backup manager or a storage. It returns nil for other nodes, and
// if no port can be opened: a node works without gossip.
func (n *node) openGossip(ctx context.Context, ports *service.Ports) *gossip.Agent {
	listen, advertise := n.cfg.AgentGossip()
	if listen == "" || !slices.ContainsFunc(n.roles(), fsm.RoleGossips) {
		return nil
	}

	log := n.log.Named("gossip")
	if err := ports.OpenGossip(ctx, n.cfg.DataDir, listen, advertise, n.cfg.AdvertiseHost); err != nil {
		log.Info("this node works without gossip", "reason", err)
		return nil
	}

	n.endpoints.Gossip = ports.Endpoints.Gossip

	member := gossip.NewAgent(gossip.Config{
		ID:        n.identity.ID(),
		Cluster:   n.identity.Holder.Identity().Cluster,
		Bind:      n.endpoints.Gossip.Listen,
		Advertise: n.endpoints.Gossip.Advertise,
		Network:   ports.Network().OrSystem(),
	}, log)
	member.Address = func() string { return n.endpoints.Gossip.Current().Advertise }
	member.Reopen = transport.Network{}.OrSystem()

	return member
}
