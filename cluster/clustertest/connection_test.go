package clustertest

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/cluster"
	"bcm/fsm"
)

func statusOf(at *Member, of *Member) cluster.Member {
	all := at.Status().Members
	return all[slices.IndexFunc(all, func(m cluster.Member) bool { return m.ID == of.ID })]
}

// All managers name a broken connection, and the one that is cut off knows through whom it reaches the leader.
func TestBrokenConnectionToTheLeader(t *testing.T) {
	Run(t, 5, func(t *testing.T, c *Cluster) {
		leader, cut := c.Leader(), c.Follower()
		c.Net.Cut(cut.Host, leader.Host)
		time.Sleep(10 * time.Second)

		l := cut.Leadership()
		if l.Leader != "" || l.Relay == "" || l.Relay == leader.ID {
			t.Errorf("got %+v, want no leader, and a follower as the relay", l)
		}

		for _, m := range c.Members {
			if got := statusOf(m, cut).CutFrom; !slices.Equal(got, []string{leader.Name}) {
				t.Errorf("%s sees %s cut from %v, want %s", m.Name, cut.Name, got, leader.Name)
			}
		}

		_, err := cut.View(context.Background(), fsm.Linearizable())
		if err == nil || !strings.Contains(err.Error(), "doesn't reach the leader "+leader.Name) {
			t.Errorf("got %v, want an error that names the leader", err)
		}

		c.Heal()
		c.Settle()
		time.Sleep(5 * time.Second)

		got := statusOf(leader, cut).CutFrom
		if got != nil || cut.Leadership().Relay != "" {
			t.Errorf("after the healing: cut from %v, with %+v", got, cut.Leadership())
		}
	})
}

func TestStoppedManagerIsNoBrokenConnection(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		leader := c.Leader()
		leader.Kill()

		for step := range 200 {
			if step == 100 {
				leader.Start()
			}

			time.Sleep(100 * time.Millisecond)
			for _, m := range c.Running() {
				if got := statusOf(m, leader).CutFrom; got != nil {
					t.Fatalf("%s sees %s cut from %v", m.Name, leader.Name, got)
				}
			}
		}
	})
}

func TestIsolatedManagerAdvisesNoRecovery(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		alone := c.Follower()
		c.Partition(alone)
		time.Sleep(10 * time.Second)

		err := c.Write(context.Background(), alone)
		if err == nil || !strings.Contains(err.Error(), "may still run") || strings.Contains(err.Error(), "recover ") {
			t.Errorf("got %v, want an error that says that the others may run", err)
		}

		c.Heal()
	})
}
