package daemon

import (
	"context"
	"slices"

	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
)

// openManagerPorts opens the ports that a manager uses, and ignores the other addresses.
func openManagerPorts(ctx context.Context, c config.Config) (*service.Ports, error) {
	listen := config.Addresses{
		API:    c.Listen.API,
		Member: c.Listen.Member,
		Gossip: c.Listen.Gossip,
		Sesam:  c.Listen.Sesam,
	}

	requiredPorts := []struct{ name, address string }{
		{"api", listen.API},
		{"member", listen.Member},
		{"gossip", listen.Gossip},
	}

	for _, required := range requiredPorts {
		if required.address == "" {
			return nil, usage.Errorf("listen.%s is empty, but a manager needs this port; "+
				"set an address with --listen-%[1]s, or remove the setting", required.name)
		}
	}

	return service.OpenPorts(ctx, c.DataDir, listen, c.Advertise, c.AdvertiseHost)
}

// openAgentPorts opens the ports that the roles of an agent use, and ignores the other addresses.
func openAgentPorts(ctx context.Context, c config.Config) (*service.Ports, error) {
	listen := config.Addresses{Metrics: c.Listen.Metrics}
	if isStorage(c) {
		listen.Storage = c.Listen.Storage
	}

	return service.OpenPorts(ctx, c.DataDir, listen, c.Advertise, c.AdvertiseHost)
}

// isStorage reports whether the node is a storage, by its configuration or, if that has no
// roles, by its certificate.
func isStorage(c config.Config) bool {
	roles := c.Roles
	id, err := datadir.Identity(c.DataDir)
	if err == nil && id != nil && len(roles) == 0 {
		roles = id.Holder.Identity().Roles
	}

	return slices.Contains(roles, fsm.RoleStorage)
}
