package service

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
)

// The advertised address is that of the default route, never one of containers. If it can't
// be determined, the error names the flag that sets it.
func TestOwnAddress(t *testing.T) {
	t.Parallel()
	const (
		bridge = "link add docker0 type bridge; addr add 172.17.0.1/16 dev docker0; link set docker0 up; " +
			"link add br-1a2b3c type bridge; addr add 172.18.0.1/16 dev br-1a2b3c; link set br-1a2b3c up"
		eth0 = "link add eth0 type veth peer name far0; link set far0 up; link set eth0 up"
		eth1 = "link add eth1 type veth peer name far1; link set far1 up; link set eth1 up; " +
			"addr add 10.8.0.5/24 dev eth1"
		four  = "addr add 10.9.0.5/24 dev eth0"
		six   = "addr add 2001:db8::5/64 dev eth0 nodad"
		route = "route add default via "
	)

	for name, c := range map[string]struct {
		setup []string
		ipv4  bool
		want  string // or a part of the error
	}{
		"bridges made first": {
			setup: []string{bridge, eth0, four, route + "10.9.0.1"},
			ipv4:  false,
			want:  "10.9.0.5",
		},
		"bridges made first, no route": {setup: []string{bridge, eth0, four}, ipv4: false, want: "10.9.0.5"},
		"IPv6 alone": {
			setup: []string{bridge, eth0, six, "-6 " + route + "2001:db8::1"},
			ipv4:  false,
			want:  "2001:db8::5",
		},
		"IPv6 alone, no route":                {setup: []string{eth0, six}, ipv4: false, want: "2001:db8::5"},
		"IPv6 alone, listening to IPv4 alone": {setup: []string{eth0, six}, ipv4: true, want: "--advertise-host"},
		"both, the route of IPv6 alone": {
			setup: []string{eth0, four, six, "-6 " + route + "2001:db8::1"},
			ipv4:  false,
			want:  "10.9.0.5",
		},
		"two networks, one with the route": {
			setup: []string{eth1, eth0, four, route + "10.9.0.1"},
			ipv4:  false,
			want:  "10.9.0.5",
		},
		"two routes": {
			setup: []string{eth1, eth0, four, route + "10.8.0.1 metric 200", route + "10.9.0.1 metric 100"},
			ipv4:  false,
			want:  "10.9.0.5",
		},
		"two networks without a route": {setup: []string{eth1, eth0, four}, ipv4: false, want: "10.8.0.5 (eth1)"},
		"nothing":                      {ipv4: false, want: "--advertise-host"},
	} {
		t.Run(name, func(t *testing.T) {
			bcmtest.NetworkNamespace(t, c.setup)
			got, err := detectHostAddress(c.ipv4)
			if err != nil {
				got = err.Error()
			}
			if got != c.want && (err == nil || !strings.Contains(got, c.want)) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
