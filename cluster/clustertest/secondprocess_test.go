package clustertest

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"bcm/cluster"
	"bcm/cluster/transport"
	"bcm/fsm"
)

// clone copies a member's directory to another host.
func (c *Cluster) clone(m *Member) *Member {
	twin := &Member{
		c:        c,
		ID:       m.ID,
		Name:     m.Name,
		Host:     "10.0.0.99",
		dir:      c.t.TempDir(),
		identity: m.identity,
	}
	twin.SetFreeBytes(1 << 40)
	twin.SetFreeInodes(1 << 20)
	if err := os.CopyFS(twin.dir, os.DirFS(m.dir)); err != nil {
		c.t.Fatal(err)
	}

	c.t.Cleanup(twin.Kill)
	return twin
}

func (c *Cluster) notice(m *Member, kind fsm.NoticeKind) string {
	n, _ := c.Leader().State.Now().Nodes.Get(m.ID)
	return n.Notices[kind].Detail
}

func (c *Cluster) wantRefused(m *Member) {
	c.t.Helper()
	if err := m.Wait(); !errors.As(err, new(*transport.SecondProcessError)) {
		c.t.Fatalf("got %v, want that the second process is refused", err)
	}

	m.Kill()
}

func TestCloneOfManagerIsRefused(t *testing.T) {
	for _, name := range []string{
		"leader by name", "leader by address", "follower by name", "follower by address",
		"older leader by name", "older follower by address", "leader by address, cut off at first",
	} {
		t.Run(name, func(t *testing.T) {
			Run(t, 3, func(t *testing.T, c *Cluster) {
				time.Sleep(3 * time.Second) // until the log rests
				original := c.Leader()
				if strings.Contains(name, "follower") {
					original = c.Follower()
				}

				twin, term := c.clone(original), c.Leader().Status().Term
				if strings.Contains(name, "by name") {
					c.Configure = func(cfg *cluster.Config) { cfg.Advertise = original.Address() }
				}
				if strings.Contains(name, "older") {
					c.AddNode("later", fsm.RoleStorage)
				}

				for _, m := range c.Members {
					if strings.Contains(name, "cut off") {
						c.Net.Cut(twin.Host, m.Host)
					}
				}

				twin.Start()
				time.Sleep(6 * time.Second)
				c.Heal()
				c.wantRefused(twin)

				notice := func() string { return c.notice(original, fsm.NoticeSecondProcess) }
				c.Await("the clone is reported", func() bool { return strings.Contains(notice(), twin.Host) })

				if got := c.Leader().Status().Term; got != term {
					t.Errorf("the term went from %d to %d", term, got)
				}
			})
		})
	}
}

// A copy that starts while its original is cut off has moved, as far as anybody can tell.
func TestOriginalReturnsAfterItsClone(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		time.Sleep(10 * time.Second)
		original := c.Members[2]
		twin := c.clone(original)
		c.Partition(original)
		t.Cleanup(original.Kill)

		c.Members[2] = twin
		twin.Start()
		time.Sleep(20 * time.Second)
		c.Settle()

		c.Heal()
		c.wantRefused(original)
		c.Settle()
	})
}
