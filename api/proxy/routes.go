package proxy

import (
	"cmp"
	"net"
	"net/url"
	"slices"
	"strconv"

	"bcm/api/model"
	"bcm/fsm"
)

// Way is a route by which the clients of a SEP sesam server reach it through the cluster.
type Way struct {
	// Type of the route: passthrough, port, sni or data
	Way string `json:"way"`

	// Port on every manager, if the route is an entrance; otherwise 0
	Listen int `json:"listen"`

	// Addresses for the client's configuration, one per manager: a base URL, or host:port for data
	At []string `json:"at"`

	// Managers on which the route is closed, with the reason
	Closed map[string]string `json:"closed"`
}

// Routes returns the routes to a server. There are none if pass-through is off. checks are those of
// [Proxy.LoginChecks].
func Routes(v *fsm.View, s *fsm.SesamServer, checks map[string]fsm.LoginCheck) []Way {
	ways := []Way{}
	if !s.PassThrough {
		return ways
	}

	var managers []*fsm.Node
	for m := range v.Nodes.By("role", fsm.RoleManager) {
		if m.Status != fsm.Left {
			managers = append(managers, m)
		}
	}

	add := func(way string, listen int, at func(m *fsm.Node) (address, closed string)) {
		w := Way{
			Way:    way,
			Listen: listen,
			At:     []string{},
			Closed: map[string]string{},
		}

		for _, m := range managers {
			address, closed := at(m)
			check, ok := checks[m.Name]
			if ok && way != KindData {
				closed = cmp.Or(check.Fault(), closed)
			}

			if closed = cmp.Or(whySuspended(v, s, m), closed); closed != "" {
				w.Closed[m.Name] = closed
			} else if !slices.Contains(w.At, address) {
				w.At = append(w.At, address)
			}
		}

		ways = append(ways, w)
	}

	add(KindPassThrough, 0, func(m *fsm.Node) (string, string) {
		return "https://" + m.Addresses.API + Root + url.PathEscape(model.NodeName(v, s.ID)), ""
	})

	if s.SNI != "" {
		add(KindSNI, 0, func(m *fsm.Node) (string, string) {
			_, port, err := net.SplitHostPort(m.Addresses.Sesam)
			if err != nil {
				return "", "the manager does not listen for server names; set listen.sesam in its configuration"
			}
			return "https://" + net.JoinHostPort(s.SNI, port), ""
		})
	}

	for _, e := range s.Entrances {
		way, scheme := KindOf(e), ""
		if way == KindPort {
			scheme = "https://"
		}

		add(way, e.Listen, func(m *fsm.Node) (string, string) {
			host, _, err := net.SplitHostPort(m.Addresses.API)
			if err != nil {
				host = m.Name
			}
			return scheme + net.JoinHostPort(host, strconv.Itoa(e.Listen)), m.FailedEntrances[e.Listen]
		})
	}

	return ways
}

// whySuspended returns why a person has closed all routes from a manager to a server, or "".
func whySuspended(v *fsm.View, s *fsm.SesamServer, manager *fsm.Node) string {
	switch {
	case s.Disabled:
		return "the server is disabled"
	case manager.Mode == fsm.Draining:
		return "the manager is draining"
	case IsDraining(v, s.Via):
		return "node " + v.NodeName(s.Via) + " is draining"
	}

	return ""
}
