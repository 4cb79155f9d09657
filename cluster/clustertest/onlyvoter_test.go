package clustertest

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bcm/fsm/command"
	"bcm/internal/test/testenv"
)

func addNonvoter(c *Cluster) *Member {
	added := c.Add()
	time.Sleep(15 * time.Second)
	return added
}

func awaitMembers(c *Cluster, want int) {
	c.Await("the group has its new size and a leader", func() bool {
		l := c.Leader()
		return l != nil && len(l.Status().Members) == want
	})
}

func TestOnlyVoterPassesItsVoteOn(t *testing.T) {
	Run(t, 1, func(t *testing.T, c *Cluster) {
		old, next := c.Leader(), addNonvoter(c)
		if err := next.RemoveMember(t.Context(), old.ID); err == nil {
			t.Fatal("the only voter was taken out of the group")
		}
		if err := next.TransferLeadership(t.Context(), next.ID); err != nil {
			t.Fatal(err)
		}

		time.Sleep(time.Minute)
		if c.Leader() != next || voters(c)[old.ID] {
			t.Fatalf("got the voters %v, want only the new manager", voters(c))
		}

		old.Kill()
		c.faults++
		remove(t, c, old)
		awaitMembers(c, 1)
	})
}

// On a slow connection, the short call for an election overtakes the entry that gives the vote.
func TestOnlyVoteIsPassedOverSlowConnection(t *testing.T) {
	for _, bytesPerSecond := range []int{10_000, 100_000, 1_000_000} {
		Run(t, 1, func(t *testing.T, c *Cluster) {
			old, next := c.Leader(), addNonvoter(c)
			c.Net.LimitRate(old.Host, next.Host, bytesPerSecond)
			term := old.Status().Term

			err := old.TransferLeadership(t.Context(), next.ID)
			elections := next.Status().Term - term
			if err != nil || c.Leader() != next || elections != 1 {
				t.Errorf("%d B/s: got %v and %d elections, want a new leader after 1", bytesPerSecond, err, elections)
			}
		})
	}
}

func TestOnlyVoteIsNotPassedToDeadManager(t *testing.T) {
	Run(t, 1, func(t *testing.T, c *Cluster) {
		old, next := c.Leader(), addNonvoter(c)
		next.Kill()
		c.faults++
		if err := old.TransferLeadership(t.Context(), next.ID); err == nil {
			t.Error("got no error")
		}

		remove(t, c, next)
		awaitMembers(c, 1)
	})
}

// Of two voters, the one that stays needs the removed one until the group has changed.
func TestShrinkToOneVoter(t *testing.T) {
	for name, pick := range map[string]func(*Cluster) *Member{
		"follower": (*Cluster).Follower,
		"leader":   (*Cluster).Leader,
	} {
		for phase := range time.Duration(5) { // a manager looks for its removal once a second
			t.Run(name, func(t *testing.T) {
				Run(t, 3, func(t *testing.T, c *Cluster) {
					for left := 2; left > 0; left-- {
						time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second + phase*time.Second/5)))
						out := pick(c)
						remove(t, c, out)
						_ = out.Wait()
						out.Kill()
						c.faults++
						awaitMembers(c, left)
					}
				})
			})
		}
	}
}

// One of the two is cut off at each write during the move, and then killed.
func TestInterruptedMoveOfOnlyVote(t *testing.T) {
	for victim := range testenv.Size(1, 2) {
		for step, reached := int32(1), true; reached; step++ {
			Run(t, 1, func(t *testing.T, c *Cluster) {
				old, next := c.Leader(), addNonvoter(c)
				var accesses atomic.Int32
				for _, m := range c.Members {
					m.SetFault(func(op string) error {
						if strings.HasPrefix(op, "write") && accesses.Add(1) == step {
							c.Net.Cut(old.Host, next.Host)
							c.Net.Cut(next.Host, old.Host)
						}
						return nil
					})
				}

				_ = old.TransferLeadership(t.Context(), next.ID)
				reached = accesses.Swap(step) >= step
				c.Members[victim].Restart()
				c.Heal()
				c.Settle()

				c.Await("the move", func() bool { return next.TransferLeadership(t.Context(), next.ID) == nil })
				old.Kill()
				remove(t, c, old)
				awaitMembers(c, 1)
			})
		}
	}
}

// Two voters lose each other at each write during the removal of one of them, and need a new election.
func TestInterruptedShrinkToOneVoter(t *testing.T) {
	roles := map[string]func(*Cluster) *Member{"follower": (*Cluster).Follower, "leader": (*Cluster).Leader}
	pauses := []time.Duration{2 * time.Minute, 1500 * time.Millisecond}[:testenv.Size(1, 2)]
	for name, pick := range roles {
		for _, pause := range pauses {
			t.Run(name+" "+pause.String(), func(t *testing.T) {
				for step, reached := int32(1), true; reached; step++ {
					Run(t, 3, func(t *testing.T, c *Cluster) { reached = interruptShrink(t, c, pick, step, pause) })
				}
			})
		}
	}
}

// interruptShrink reports whether the removal has come as far as that write.
func interruptShrink(t *testing.T, c *Cluster, pick func(*Cluster) *Member, step int32, pause time.Duration) bool {
	t.Helper()
	first := c.Follower()
	remove(t, c, first)
	_ = first.Wait()
	first.Kill()
	awaitMembers(c, 2)

	out := pick(c)
	leader, follower := c.Leader(), c.Follower()
	var writes atomic.Int32
	for _, m := range c.Running() {
		m.SetFault(func(op string) error {
			if strings.HasPrefix(op, "write") && writes.Add(1) == step {
				c.Net.Cut(leader.Host, follower.Host)
				c.Net.Cut(follower.Host, leader.Host)
			}
			return nil
		})
	}

	_, _ = leader.Apply(t.Context(), "user:admin", &command.RemoveNode{ID: out.ID, Force: true})
	_ = c.Write(t.Context(), leader) // its log may now be the longer one
	time.Sleep(pause)
	reached := writes.Swap(step) >= step
	c.Heal()

	c.Await("a leader", func() bool { return c.Leader() != nil && c.Write(t.Context(), c.Leader()) == nil })
	if c.Leader().State.Now().Nodes.Has(out.ID) {
		remove(t, c, out)
	}

	_ = out.Wait()
	out.Kill()
	awaitMembers(c, 1)
	return reached
}
