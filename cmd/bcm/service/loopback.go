package service

import (
	"net"

	"github.com/hashicorp/go-hclog"
)

// WarnLoopback warns about ports that listen on a host name and got a loopback address for it.
// Debian and Ubuntu map the name of a host to 127.0.1.1, which other hosts can't reach.
func (p *Ports) WarnLoopback(log hclog.Logger) {
	for configured, listener := range map[string]net.Listener{
		p.Endpoints.API.Listen:     p.API,
		p.Endpoints.Member.Listen:  p.Member,
		p.Endpoints.Gossip.Listen:  p.Gossip,
		p.Endpoints.Storage.Listen: p.Storage,
		p.Endpoints.Sesam.Listen:   p.Sesam,
	} {
		if listener != nil && isLoopbackByAccident(configured, listener.Addr().String()) {
			log.Warn("other hosts can't reach a port, because its host name is a loopback address here",
				"listen", configured,
				"address", listener.Addr().String(),
				"remedy", "listen on an IP address or on all addresses, or correct /etc/hosts")
		}
	}
}

// isLoopbackByAccident reports whether a port is open on a loopback address that was not asked for.
func isLoopbackByAccident(configured, actual string) bool {
	host := AdvertisedHost(configured)
	if host == "localhost" || net.ParseIP(host) != nil {
		return false
	}

	return net.ParseIP(AdvertisedHost(actual)).IsLoopback()
}
