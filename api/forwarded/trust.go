package forwarded

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// Trust says which reverse proxies are trusted. Nil trusts none.
type Trust struct {
	proxies    []netip.Prefix
	pathPrefix string // path of the console, if the proxies don't remove it from requests
}

// New returns a [Trust] for proxies, which are given as IP addresses or networks. path is the path
// below which they serve the console if they pass it on unchanged; it is empty if they serve it at
// the root or remove the path themselves.
func New(proxies []string, path string) (*Trust, error) {
	t := &Trust{}
	for _, text := range proxies {
		network, err := parseNetwork(text)
		if err != nil {
			return nil, fmt.Errorf(
				"trusted_proxies: %q is not an IP address or network, such as 10.0.0.5 or 10.0.0.0/24",
				text)
		}

		t.proxies = append(t.proxies, network)
	}

	var err error
	if t.pathPrefix, err = parsePath(path); err != nil {
		return nil, fmt.Errorf("path_prefix: %w", err)
	}
	if t.pathPrefix != "" && len(proxies) == 0 {
		return nil, fmt.Errorf("path_prefix: it applies only to trusted proxies; list them in trusted_proxies")
	}

	return t, nil
}

func parseNetwork(text string) (netip.Prefix, error) {
	if strings.Contains(text, "/") {
		network, err := netip.ParsePrefix(text)
		return network.Masked(), err
	}

	ip, err := netip.ParseAddr(text)
	if err != nil {
		return netip.Prefix{}, err
	}

	ip = ip.Unmap().WithZone("")
	return netip.PrefixFrom(ip, ip.BitLen()), nil
}

// plainPath matches paths that mean the same in HTML, cookies and redirects.
var plainPath = regexp.MustCompile(`^(/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)*$`)

// parsePath returns a path without a slash at its end.
func parsePath(text string) (string, error) {
	path := strings.TrimRight(text, "/")
	if !plainPath.MatchString(path) {
		return "", fmt.Errorf("%q is not a plain path, such as /backup", text)
	}
	return path, nil
}

// trusts reports whether ip is the address of a trusted proxy.
func (t *Trust) trusts(ip netip.Addr) bool {
	return slices.ContainsFunc(t.proxies, func(network netip.Prefix) bool { return network.Contains(ip) })
}

// parseIP parses an address that may have a port or a zone.
func parseIP(text string) (netip.Addr, error) {
	text = strings.TrimSpace(text)
	if with, err := netip.ParseAddrPort(text); err == nil {
		return with.Addr().Unmap().WithZone(""), nil
	}

	ip, err := netip.ParseAddr(strings.Trim(text, "[]"))
	return ip.Unmap().WithZone(""), err
}
