package clustertest

import (
	"context"
	"slices"
	"testing"
	"time"

	"bcm/fsm"
)

// writeDelay returns how long it takes until a member accepts a write.
func writeDelay(t *testing.T, c *Cluster, m *Member) time.Duration {
	t.Helper()
	begin := time.Now()
	if err := c.Write(context.Background(), m); err != nil {
		t.Fatalf("no write was accepted: %v", err)
	}

	return time.Since(begin)
}

// Raft draws its timeouts at random, without a seed. Some elections take more than 700 ms, so a stable
// median needs many. A rare split vote adds another round.
func TestFailover(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		var gaps []time.Duration
		for range 41 {
			dead := c.Leader()
			follower := c.Follower()
			dead.Kill()
			gaps = append(gaps, writeDelay(t, c, follower))
			dead.Start()
			c.Settle()
		}

		slices.Sort(gaps)
		limits := map[int]time.Duration{50: 700 * time.Millisecond, 90: time.Second, 100: 2 * time.Second}
		for percent, limit := range limits {
			if got := gaps[(len(gaps)-1)*percent/100]; got > limit {
				t.Errorf("%d%% of the failovers took up to %v, want at most %v", percent, got, limit)
			}
		}
	})
}

func TestLeaderCutOff(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		old, follower := c.Leader(), c.Follower()
		c.Partition(old)
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()

		isolated := make(chan error, 1)
		go func() { isolated <- c.Put(ctx, old, "isolated", "x") }()
		t.Logf("writes continued after %v", writeDelay(t, c, follower))

		if err := <-isolated; fsm.CodeOf(err) != fsm.OutcomeUnknown {
			t.Errorf("a write at the isolated leader: %v, want outcome_unknown", err)
		}

		ctx, cancel = context.WithTimeout(context.Background(), time.Second)
		defer cancel()

		if _, err := old.View(ctx, fsm.Linearizable()); fsm.CodeOf(err) != fsm.Unavailable {
			t.Errorf("a linearizable read at the isolated member: %v, want unavailable", err)
		}
		if err := c.Put(ctx, old, "isolated, without a leader", "x"); fsm.CodeOf(err) != fsm.Unavailable {
			t.Errorf("a write at a member without a leader: %v, want unavailable", err)
		}

		time.Sleep(10 * time.Second)
		term := c.Leader().Status().Term
		c.Heal()
		c.Settle()

		if got := c.Leader().Status().Term; got != term {
			t.Errorf("the return of the member raised the term from %d to %d", term, got)
		}
	})
}

// If the leader becomes unreachable while a write is being forwarded to it, the next leader
// answers the write, before the connection times out.
func TestForwardToSilentLeader(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		follower := c.Follower()
		if err := c.Write(context.Background(), follower); err != nil { // opens the connection
			t.Fatal(err)
		}

		c.Partition(c.Leader())
		if g := writeDelay(t, c, follower); g > 1500*time.Millisecond {
			t.Errorf("the write took %v", g)
		}
	})
}

func TestKillAll(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		for range 3 {
			for i := range 30 {
				if err := c.Write(context.Background(), c.Members[i%3]); err != nil {
					t.Fatal(err)
				}
			}

			for _, m := range c.Members {
				m.Kill()
			}

			for _, m := range c.Members {
				m.Start()
			}

			t.Logf("writes continued %v after the restart of all members", writeDelay(t, c, c.AnyRunning()))
			c.Settle()
		}
	})
}

func TestMajorityOfFiveContinues(t *testing.T) {
	Run(t, 5, func(t *testing.T, c *Cluster) {
		if s := c.Leader().Status(); s.FailureTolerance != 2 {
			t.Errorf("five members tolerate %d failures", s.FailureTolerance)
		}

		a, b := c.Leader(), c.Follower()
		c.Partition(a, b)
		var other *Member
		for _, m := range c.Members {
			if m != a && m != b {
				other = m
			}
		}

		t.Logf("writes continued after %v", writeDelay(t, c, other))
	})
}

// Somebody who restarts managers one after the other has to know whether another one may fail.
// The leader stops counting a failed manager at once.
func TestFailureToleranceIsUpToDate(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		for range 3 {
			leader, gone := c.Leader(), c.Follower()
			if s := leader.Status(); s.FailureTolerance != 1 {
				t.Fatalf("three members tolerate %d failures", s.FailureTolerance)
			}

			gone.Kill()
			time.Sleep(300 * time.Millisecond)
			if s := leader.Status(); s.FailureTolerance != 0 {
				t.Errorf("with one of three members down, another one may fail: %+v", s.Members)
			}

			gone.Start()
			c.Await("the failure tolerance is back", func() bool { return leader.Status().FailureTolerance == 1 })
		}
	})
}

func TestLossyGossipRaisesNoAlarm(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		c.Net.SetPacketLoss(0.2)
		time.Sleep(30 * time.Second)

		for n := range c.AnyRunning().State.Now().Nodes.All() {
			if n.Status != fsm.Online {
				t.Errorf("%s is %s", n.Name, n.Status)
			}
		}
	})
}

func TestTransferLeadership(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		var worst time.Duration
		for range 10 {
			c.faults++ // each hand-over begins a term
			old, successor := c.Leader(), c.Follower()
			begin := time.Now()

			if err := old.TransferLeadership(context.Background(), successor.ID); err != nil {
				t.Fatal(err)
			}
			if err := c.Write(context.Background(), old); err != nil {
				t.Fatal(err)
			}

			worst = max(worst, time.Since(begin))
			c.Settle()
			if c.Leader() != successor {
				t.Fatalf("%s leads, not %s", c.Leader().Name, successor.Name)
			}
		}

		t.Logf("from the request to the next accepted write, the worst of ten: %v", worst)
		if worst > 50*time.Millisecond {
			t.Errorf("the worst hand-over took %v", worst)
		}
		if err := c.Follower().TransferLeadership(context.Background(), ""); err != nil {
			t.Errorf("through a follower: %v", err)
		}

		c.Settle()
		if err := c.AnyRunning().TransferLeadership(context.Background(), "nobody"); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("to an unknown member: %v", err)
		}
	})
}
