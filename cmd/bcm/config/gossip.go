package config

import "net"

// An agent has a port of its own for gossip, so that it never takes a port of a manager on its host.
// The example of a manager uses 7448 for clients of SEP sesam servers.
const (
	managerGossipPort    = "7445"
	managerGossipAddress = ":" + managerGossipPort
	agentGossipPort      = "7449"
)

// AgentGossip returns the addresses of an agent's gossip. By default, gossip uses the hosts of the
// storage's addresses, so that one setting keeps an agent on one interface.
func (c *Config) AgentGossip() (listen, advertise string) {
	listen, advertise = c.Listen.Gossip, c.Advertise.Gossip
	if isConfigured := listen != managerGossipAddress; isConfigured {
		return listen, advertise
	}

	host, _, _ := net.SplitHostPort(c.Listen.Storage) // empty, and thus all interfaces, if there is none
	listen = net.JoinHostPort(host, agentGossipPort)

	host, _, _ = net.SplitHostPort(c.Advertise.Storage)
	if advertise == "" && host != "" {
		advertise = net.JoinHostPort(host, "0") // 0 stands for the port that is opened
	}

	return listen, advertise
}
