package agentclient

import (
	"net/http"
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/pki"
)

func TestClientKeepsOuterAddresses(t *testing.T) {
	g := newGrid(t, "m1", "m2", "m3")
	var inner, outer, saved []fsm.Peer
	for _, m := range g.managers {
		inner = append(inner, fsm.Peer{ID: m.ID, Address: testenv.ReserveAddress(t)})
		outer = append(outer, fsm.Peer{Address: m.Address})
	}

	start := func(known []fsm.Peer) *Client {
		return New(g.identity(t, pki.Agent, "n1"), known, func(p []fsm.Peer) { saved = p })
	}
	poll := func(c *Client, advertised []fsm.Peer, want fsm.Peer) {
		t.Helper()
		for _, m := range g.managers {
			m.say(http.StatusOK, fsm.Orders{Version: 7, Formats: fsm.Version, Managers: advertised})
		}
		for range 3 {
			_, err := c.Orders(t.Context(), "n1", 0)
			if err != nil || c.connections()[0].Peer != want {
				t.Fatalf("got %v and the manager %v, want %v", err, c.connections()[0].Peer, want)
			}
		}
	}

	c := start(inner)
	c.Add(outer...)
	poll(c, inner, outer[0])

	g.managers[0].server.Close()
	poll(c, inner, outer[1])

	c = start(saved)
	poll(c, inner, outer[1])

	poll(c, g.peers()[1:], g.peers()[1])
	if !slices.Equal(saved, g.peers()[1:]) {
		t.Errorf("got %v, want only the advertised addresses once they work", saved)
	}

	poll(c, inner, g.peers()[1]) // the managers begin to advertise wrong addresses
}
