package dialcheck

import (
	"fmt"
	"net/netip"
)

var broadcast = netip.AddrFrom4([4]byte{255, 255, 255, 255})

// Address returns the IP address in address, which has the form ip:port. It refuses addresses that
// no server has: unspecified, multicast, broadcast and link-local ones. Many clouds serve secrets
// to their hosts at a link-local address.
//
// Call it in [net.Dialer.Control], after the name has been resolved, so that DNS can't bypass
// the check.
func Address(address string) (netip.Addr, error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return netip.Addr{}, err
	}

	ip := at.Addr().Unmap()
	if ip.IsUnspecified() || ip.IsMulticast() || ip.IsLinkLocalUnicast() || ip == broadcast {
		return netip.Addr{}, fmt.Errorf("%s can't be the address of a server", ip)
	}

	return ip, nil
}
