package ratelimit

import "net/netip"

// Network returns the network that limits count an IP address for: a single IPv4 address, or
// an IPv6 /64, all of which one client can use. Text that is no address is returned unchanged.
func Network(address string) string {
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return address
	}
	if ip = ip.Unmap(); ip.Is4() {
		return ip.String()
	}

	prefix, err := ip.Prefix(64)
	if err != nil {
		return address
	}

	return prefix.String()
}
