package rest

import (
	"net/http"
	"testing"

	"bcm/fsm"
)

func TestAddressesManager(t *testing.T) {
	for _, c := range []struct {
		advertised, asked, from string
		want                    bool
	}{
		{"10.0.0.1:7443", "10.0.0.1:7443", "192.0.2.9:1", true},
		{"10.0.0.1:7443", "manager-1:7443", "10.0.0.9:1", true},
		{"10.0.0.1:7443", "Manager-1.example.org:7443", "10.0.0.9:1", true},
		{"10.0.0.1:7443", "localhost:7443", "[::1]:1", true},
		{"one.example.org:443", "one.example.org", "192.0.2.9:1", true},
		{"[fd00::1]:7443", "[fd00::1]:7443", "[fd00::9]:1", true},
		{"10.0.0.1:7443", "manager-1:7443", "192.0.2.9:1", false},
		{"10.0.0.1:7443", "manager-10:7443", "10.0.0.9:1", false},
		{"10.0.0.1:7443", "10.1.0.1:7443", "10.1.0.9:1", false},
		{"10.0.0.1:7443", "localhost:8443", "127.0.0.1:1", false},
		{"10.0.0.1:7443", "balancer.example.org:7443", "10.0.0.5:1", false},
	} {
		m := &fsm.Node{Name: "manager-1", Addresses: fsm.Addresses{API: c.advertised}}
		if got := addressesManager(&http.Request{Host: c.asked, RemoteAddr: c.from}, m); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
