package service

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Current returns the endpoint with the present address of the host, if the process had detected
// the address itself and the host no longer has it.
func (e Endpoint) Current() Endpoint {
	host, port, err := net.SplitHostPort(e.Advertise)
	if err != nil || !e.detected || isLocalAddress(host) {
		return e
	}

	listen, _, err := net.SplitHostPort(e.Listen)
	if err != nil {
		return e
	}

	now, err := reachableHost(listen)
	if err != nil {
		return e // there may be none for a moment
	}

	e.Advertise = net.JoinHostPort(now, port)
	return e
}

// isLocalAddress reports whether this host has the address.
func isLocalAddress(host string) bool {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return true // unknown: assume no change
	}

	ip := net.ParseIP(host)
	for _, a := range addrs {
		n, ok := a.(*net.IPNet)
		if ok && n.IP.Equal(ip) {
			return true
		}
	}

	return false
}

// reachableHost returns the host under which others reach a listener on host: host itself, or
// this host's address if it listens on all.
func reachableHost(host string) (string, error) {
	ip := net.ParseIP(host)
	listensOnAll := host == "" || ip.IsUnspecified()
	if !listensOnAll {
		return host, nil
	}

	return detectHostAddress(host == "0.0.0.0")
}

// detectHostAddress returns the address under which other hosts reach this one: that of the
// interface with the default route, or the only one there is. It ignores interfaces of
// containers, which other hosts can't reach. ipv4 excludes IPv6. The error is not a usage
// error, since a host that has just started may get its address later.
func detectHostAddress(ipv4 bool) (string, error) {
	all, err := net.Interfaces()
	if err != nil {
		return "", fmt.Errorf("the addresses of this host: %w", err)
	}

	for _, name := range defaultInterfaces() {
		if i := slices.IndexFunc(all, func(it net.Interface) bool { return it.Name == name }); i >= 0 {
			if ip := addressOf(all[i], ipv4); ip != nil {
				return ip.String(), nil
			}
		}
	}

	var found, shown []string
	for _, it := range all {
		if it.Flags&net.FlagUp == 0 || it.Flags&net.FlagLoopback != 0 || isVirtualInterface(it.Name) {
			continue
		}

		if ip := addressOf(it, ipv4); ip != nil {
			found = append(found, ip.String())
			shown = append(shown, fmt.Sprintf("%s (%s)", ip, it.Name))
		}
	}

	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		return "", errors.New("this host has no address that others can reach; set one with --advertise-host ADDRESS " +
			"(127.0.0.1 if the whole grid is on this host)")
	}

	return "", fmt.Errorf(
		"this host has no default route and several addresses: %s; "+
			"choose the one that others can reach with --advertise-host ADDRESS",
		strings.Join(shown, ", "))
}

// isVirtualInterface reports whether an interface belongs to a container engine or hypervisor,
// judging by its name.
func isVirtualInterface(name string) bool {
	prefixes := []string{
		"docker", "br-", "veth", "cni", "flannel", "cali", "cilium", "lxc", "lxdbr", "incusbr", "virbr", "vnet",
		"podman", "kube-", "nodelocaldns", "vmnet", "vboxnet",
	}

	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// addressOf returns the first permanent address of an interface that other hosts can reach,
// IPv4 before IPv6; nil if there is none.
func addressOf(it net.Interface, ipv4 bool) net.IP {
	addrs, err := it.Addrs()
	if err != nil {
		return nil // the interface has just disappeared
	}

	var ipv6 net.IP
	temporary := temporaryAddresses()
	for _, a := range addrs {
		n, ok := a.(*net.IPNet)
		switch {
		case !ok || !n.IP.IsGlobalUnicast():
		case n.IP.To4() != nil:
			return n.IP
		case ipv6 == nil && !ipv4 && !temporary[hex.EncodeToString(n.IP.To16())]:
			ipv6 = n.IP
		}
	}

	return ipv6
}

// Flags of IPv6 addresses and of routes, from Linux's if_addr.h and route.h.
const (
	addressTemporary = 0x01 | 0x08 | 0x20 | 0x40 // temporary, duplicate, deprecated, tentative
	routeUp          = 0x0001
	routeRejects     = 0x0200
)

// temporaryAddresses lists, in hexadecimal, IPv6 addresses that are not permanent, such as
// privacy addresses, which change daily.
func temporaryAddresses() map[string]bool {
	temporary := make(map[string]bool)
	for _, f := range readProcTable("/proc/thread-self/net/if_inet6", 6) {
		flags, err := strconv.ParseUint(f[4], 16, 32)
		if err == nil && flags&addressTemporary != 0 {
			temporary[f[0]] = true
		}
	}

	return temporary
}

// defaultInterfaces names the interfaces with a default route, the preferred one first;
// none on systems other than Linux.
func defaultInterfaces() []string {
	type route struct {
		name   string
		metric uint64
	}

	var found []route
	add := func(name, flags, metric string, base int) {
		f, errFlags := strconv.ParseUint(flags, 16, 32)
		m, errMetric := strconv.ParseUint(metric, base, 32)
		parsed := errFlags == nil && errMetric == nil
		usable := f&routeUp != 0 && f&routeRejects == 0
		if parsed && usable && name != "lo" {
			found = append(found, route{name, m})
		}
	}

	for _, f := range readProcTable("/proc/thread-self/net/route", 8) {
		if f[1] == "00000000" && f[7] == "00000000" {
			add(f[0], f[3], f[6], 10)
		}
	}

	ipv4Routes := len(found)
	for _, f := range readProcTable("/proc/thread-self/net/ipv6_route", 10) {
		if strings.Trim(f[0], "0") == "" && f[1] == "00" {
			add(f[9], f[8], f[5], 16)
		}
	}

	byMetric := func(a, b route) int { return cmp.Compare(a.metric, b.metric) }
	slices.SortStableFunc(found[:ipv4Routes], byMetric)
	slices.SortStableFunc(found[ipv4Routes:], byMetric)
	names := make([]string, len(found))
	for i, r := range found {
		names[i] = r.name
	}

	return names
}

// readProcTable reads the lines of a kernel table that have at least this many fields. It
// returns none if the table doesn't exist.
func readProcTable(path string, fields int) [][]string {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil
	}

	var rows [][]string
	for line := range strings.Lines(string(data)) {
		if f := strings.Fields(line); len(f) >= fields {
			rows = append(rows, f)
		}
	}

	return rows
}
