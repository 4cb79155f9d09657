package gossip

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"

	"bcm/api/apitest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

func TestPreferRoutable(t *testing.T) {
	for want, texts := range map[string][]string{
		"10.0.0.1":    {"127.0.1.1", "10.0.0.1", "10.0.0.2"},
		"2001:db8::1": {"::1", "fe80::1", "2001:db8::1"},
		"127.0.1.1":   {"127.0.1.1", "::1"},
	} {
		var ips []net.IP
		for _, text := range texts {
			ips = append(ips, net.ParseIP(text))
		}

		if got := preferRoutable(ips).String(); got != want {
			t.Errorf("%v: got %s, want %s", texts, got, want)
		}
	}
}

// A manager that announces a loopback address is reached under the name that it advertises.
func TestPeerWithLoopbackAddress(t *testing.T) {
	c := apitest.NewCluster()
	c.Init(t, pki.NewSecret())
	c.Must(t, "node:m1", &command.ReportNode{
		ID:          "m1",
		Addresses:   fsm.Addresses{Gossip: "m1.example.org:7445"},
		Understands: fsm.Version,
	})

	synctest.Test(t, func(t *testing.T) {
		var answer string

		peers := newPeerAddresses(c.State.Now)
		peers.published = func(id string) string { return map[string]string{"new": "m1.example.org:7444"}[id] }
		peers.lookup = func(_ context.Context, host string) ([]net.IP, error) {
			if host != "m1.example.org" || answer == "" {
				return nil, errors.New("no such host")
			}

			return []net.IP{net.ParseIP(answer)}, nil
		}

		for _, step := range []struct {
			after                      time.Duration
			dns, peer, announced, want string
		}{
			{0, "10.0.0.1", "m1", "127.0.1.1:7445", "10.0.0.1:7445"},
			{0, "10.0.0.1", "m1", "10.0.0.9:7445", "10.0.0.9:7445"},
			{0, "10.0.0.1", "new", "127.0.1.1:7445", "10.0.0.1:7445"},
			{0, "10.0.0.1", "unknown", "127.0.1.1:7445", "127.0.1.1:7445"},
			{0, "10.0.0.2", "m1", "[::1]:7445", "10.0.0.1:7445"},
			{lookupEvery, "", "m1", "127.0.1.1:7445", "10.0.0.1:7445"},
			{lookupEvery, "10.0.0.2", "m1", "127.0.1.1:7445", "10.0.0.2:7445"},
		} {
			time.Sleep(step.after)
			answer = step.dns

			if got := peers.dialAddress(memberlist.Address{Name: step.peer, Addr: step.announced}); got != step.want {
				t.Errorf("%+v: got %s, want %s", step, got, step.want)
			}
		}
	})
}
