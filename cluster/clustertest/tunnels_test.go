package clustertest

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// addServerNode adds a node, and a server that is reached through it.
func addServerNode(t *testing.T, c *Cluster) (node string) {
	t.Helper()
	node = c.AddNode("near", fsm.RoleSesam)
	c.AnyRunning().Seen(node)
	do := func(by string, cmd fsm.Command) {
		if _, err := c.AnyRunning().Apply(context.Background(), by, cmd); err != nil {
			t.Fatal(err)
		}
	}

	do("user:admin", &command.AddServer{
		ID:          "v1",
		Name:        "sesam-1",
		Address:     "https://sesam-1:11401",
		Account:     "bcm",
		Via:         node,
		Password:    c.Seal("server/v1", []byte("s3cret")),
		Fingerprint: strings.Repeat("0", 64),
	})

	do("plan:sync", &command.AssignMonitor{ID: "v1", To: node})
	c.Settle()
	return node
}

// requestedTunnels gets a node's orders, and returns the ids of the managers that want a tunnel
// to it.
func requestedTunnels(t *testing.T, m *Member, node string, after uint64) (ids []string, version uint64) {
	t.Helper()
	o, err := m.Orders(context.Background(), node, after, 3*time.Second)
	if err != nil {
		t.Fatal(err)
	}

	for _, i := range o.Items {
		for _, p := range i.Tunnels {
			if p.Address == "" {
				t.Errorf("manager %s without an address", p.ID)
			}
			ids = append(ids, p.ID)
		}
	}

	return ids, o.Version
}

// When a manager wants a tunnel, the node learns of it at once, whichever manager it asks. The
// request ends when the manager withdraws it or fails.
func TestRequestedTunnels(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		node := addServerNode(t, c)
		leader, asked := c.Leader(), c.Follower()
		ids, version := requestedTunnels(t, asked, node, 0)
		if len(ids) > 0 {
			t.Errorf("tunnels without a request: %v", ids)
		}

		next := func(what string, want []string, within time.Duration, do func()) {
			t.Helper()
			time.Sleep(10 * time.Millisecond)
			began := time.Now()

			if do != nil {
				time.AfterFunc(time.Millisecond, do)
			}

			var got []string
			was := version
			for version == was && time.Since(began) < time.Minute {
				got, version = requestedTunnels(t, asked, node, version)
			}

			took := time.Since(began)
			if !slices.Equal(got, want) || took > within {
				t.Errorf("%s: %v after %v, want %v", what, got, took, want)
			}
		}

		next("a request of the leader", []string{leader.ID}, 100*time.Millisecond, func() {
			leader.SetTunnels(map[string]bool{node: false})
		})
		leader.SetTunnels(map[string]bool{node: true})

		c.Await("all managers know that the tunnel is open", func() bool {
			return slices.Equal(asked.Tunnels(node), []string{leader.ID}) &&
				slices.Equal(leader.Tunnels(node), []string{leader.ID})
		})

		time.Sleep(20 * time.Second) // twice as long as a request is valid without a heartbeat
		ids, again := requestedTunnels(t, asked, node, 0)
		if again != version || len(ids) != 1 {
			t.Errorf("later the answer is different: %v", ids)
		}

		both := []string{leader.ID, asked.ID}
		slices.Sort(both)
		next("a request of the asked manager", both, 100*time.Millisecond, func() {
			asked.SetTunnels(map[string]bool{node: false, "another": true})
		})
		next("its withdrawal", []string{leader.ID}, 100*time.Millisecond, func() { asked.SetTunnels(nil) })
		next("the failure of the leader", nil, 15*time.Second, leader.Kill)
		c.Await("another leads", func() bool { return c.Leader() != nil })
		fresh := c.Leader()
		next("a request of the new leader", []string{fresh.ID}, 100*time.Millisecond, func() {
			fresh.SetTunnels(map[string]bool{node: false})
		})
		leader.Start()
		next("the withdrawal of that", nil, 100*time.Millisecond, func() { fresh.SetTunnels(map[string]bool{}) })
		c.Settle()
	})
}
