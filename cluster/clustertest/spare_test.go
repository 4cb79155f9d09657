package clustertest

import (
	"testing"
	"time"

	"bcm/internal/test/testenv"
)

func isSpare(c *Cluster, m *Member) bool {
	for _, member := range c.Leader().Status().Members {
		if member.ID == m.ID {
			return member.Spare && member.Healthy
		}
	}

	return false
}

func TestSpareTakesVoteOfFailedVoter(t *testing.T) {
	testenv.Long(t, "four managers run for minutes")
	for name, fail := range map[string]func(*Cluster, *Member){
		"killed":    func(_ *Cluster, m *Member) { m.Kill() },
		"shut down": func(_ *Cluster, m *Member) { m.Leave() },
		"cut off":   func(c *Cluster, m *Member) { c.Partition(m) },
		"full disk": func(_ *Cluster, m *Member) { m.SetFreeBytes(0) },
	} {
		t.Run(name, func(t *testing.T) {
			Run(t, 3, func(t *testing.T, c *Cluster) {
				failed, spare := c.Leader(), addNonvoter(c)
				fail(c, failed)
				time.Sleep(140 * time.Second)
				if !isSpare(c, spare) || !voters(c)[failed.ID] {
					t.Fatalf("the vote moved within the time for a restart: %s", c.describe())
				}

				c.Await("the vote moves", func() bool { return voters(c)[spare.ID] && !voters(c)[failed.ID] })
				time.Sleep(time.Second)
				second := c.Leader()
				second.Kill()
				awaitMembers(c, 4)

				second.Start()
				c.Heal()
				failed.SetFreeBytes(1 << 40)
				failed.Restart()
				c.Settle()
				c.Await("it returns as the spare", func() bool { return isSpare(c, failed) })
			})
		})
	}
}

func TestOutagesOfVoterDoNotAddUp(t *testing.T) {
	testenv.Long(t, "four managers run for minutes")
	Run(t, 3, func(t *testing.T, c *Cluster) {
		voter, spare := c.Follower(), addNonvoter(c)
		for range 2 {
			voter.Kill()
			time.Sleep(80 * time.Second)
			voter.Start()
			c.Settle()
			time.Sleep(5 * time.Second)
		}

		if !isSpare(c, spare) {
			t.Errorf("the spare got a vote: %s", c.describe())
		}
	})
}
