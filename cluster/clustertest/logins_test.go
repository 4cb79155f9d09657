package clustertest

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm/command"
	"bcm/fsm/machine"
)

// refusedLogins returns the entries about refused logins in a member's audit trail.
func refusedLogins(m *Member) (says []string) {
	for e := range m.State.Now().Events.All() {
		if e.Action == machine.KindOf(&command.RefuseLogins{}) {
			says = append(says, e.Detail)
		}
	}

	return says
}

// Spreading login attempts over the managers does not allow more of them, also after a change
// of the leader. The audit trail gets one entry per minute about refused logins.
func TestLoginLimitCoversAllManagers(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		spread := func(account string) (allowed int) {
			for i := range 30 {
				m := c.Running()[i%len(c.Running())]
				if m.TryLogin(t.Context(), account, "10.9.9.9") == 0 {
					m.RecordLogin(t.Context(), account, "10.9.9.9", false)
					allowed++
				}
			}

			return allowed
		}
		if n := spread("admin"); n != 5 {
			t.Errorf("%d attempts at three managers instead of 5", n)
		}

		time.Sleep(65 * time.Second)
		c.Settle()

		for _, m := range c.Members {
			says := refusedLogins(m)
			if len(says) != 1 || says[0] != "admin from 10.9.9.9: 5 wrong, 25 put off" {
				t.Errorf("%s has %q", m.Name, says)
			}
		}

		c.Leader().Kill()
		c.Await("another leads", func() bool { return c.Leader() != nil })
		if n := spread("ghost"); n != 5 {
			t.Errorf("%d attempts at two managers instead of 5", n)
		}

		time.Sleep(65 * time.Second)
		says := refusedLogins(c.AnyRunning())
		if len(says) != 2 || !strings.HasPrefix(says[1], "unknown names from 10.9.9.9: 5 wrong") {
			t.Errorf("the audit trail has %q", says)
		}
	})
}

// Without a leader, each manager counts logins by itself.
func TestLoginLimitWithoutLeader(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		c.skipCheck = true
		last := c.Follower()
		for _, m := range c.Members {
			if m != last {
				m.Kill()
			}
		}

		allowed := 0
		for range 8 {
			if last.TryLogin(t.Context(), "admin", "10.9.9.9") == 0 {
				last.RecordLogin(t.Context(), "admin", "10.9.9.9", false)
				allowed++
			}
		}

		if allowed < 5 || allowed == 8 {
			t.Errorf("%d of 8 attempts were allowed", allowed)
		}
	})
}
