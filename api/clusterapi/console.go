package clusterapi

import (
	"net"
	"net/url"
	"slices"
	"strings"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/pki"
)

// ConsoleSettings says where people open the console.
type ConsoleSettings struct {
	// Addresses such as https://backup.example.org; providers return to them
	URLs []string `json:"urls"`

	// The domain to which passkeys belong; empty if passkeys can't be used
	PasskeyDomain string `json:"passkey_domain"`
}

// ConsoleChange changes where people open the console.
type ConsoleChange struct {
	URLs []string `json:"urls"`

	// Accept that existing passkeys stop working, because the domain changes
	Force bool `json:"force,omitempty"`
}

// consoleAt returns the setting for some addresses. Passkeys keep their domain if it has all host names.
func consoleAt(addresses []string, oldDomain string) (*fsm.Console, error) {
	var console fsm.Console
	var hosts []string

	for _, address := range addresses {
		u, err := url.Parse(strings.ToLower(address))
		if err != nil || u.Scheme != "https" || !pki.IsHost(u.Hostname()) ||
			strings.TrimSuffix(u.String(), "/") != "https://"+u.Host {
			return nil, rest.Invalid("console.urls", "%q is not of the form https://host:port, without a path", address)
		}

		console.URLs = append(console.URLs, "https://"+strings.TrimSuffix(u.Host, ":443"))
		if net.ParseIP(u.Hostname()) == nil {
			hosts = append(hosts, u.Hostname())
		}
	}

	if len(hosts) == 0 {
		return &console, nil
	}

	hasAll := func(domain string) bool {
		return !slices.ContainsFunc(hosts, func(host string) bool { return !strings.HasSuffix("."+host, "."+domain) })
	}

	candidates := []string{oldDomain}
	for domain := hosts[0]; strings.Contains(domain, "."); _, domain, _ = strings.Cut(domain, ".") {
		candidates = append(candidates, domain)
	}

	console.Domain = hosts[0]
	if i := slices.IndexFunc(candidates, hasAll); i >= 0 {
		console.Domain = candidates[i]
	}

	return &console, nil
}
