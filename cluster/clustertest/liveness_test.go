package clustertest

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
)

// cutBetween cuts the connections between two members.
func cutBetween(c *Cluster, a, b *Member) {
	c.faults++
	c.Net.Cut(a.Host, b.Host)
	c.Net.Cut(b.Host, a.Host)
}

// third returns the member of three that is neither a nor b.
func third(c *Cluster, a, b *Member) *Member {
	for _, m := range c.Members {
		if m != a && m != b {
			return m
		}
	}

	return nil
}

// A leader fails three times to hand over to an unreachable manager and then loses the
// leadership. When it leads again, it accepts changes.
func TestHandOverToSilentManager(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		ctx := context.Background()
		old, successor := c.Leader(), c.Follower()
		other := third(c, old, successor)
		cutBetween(c, old, successor)

		for range 3 {
			begin := time.Now()
			if err := old.TransferLeadership(ctx, successor.ID); fsm.CodeOf(err) != fsm.Unavailable {
				t.Errorf("a hand-over to an unreachable manager: %v", err)
			}
			err := c.Write(ctx, old)
			if err != nil || time.Since(begin) > 2*time.Second {
				t.Errorf("the next write, after %v: %v", time.Since(begin), err)
			}
		}

		cutBetween(c, old, other)
		time.Sleep(8 * time.Second)
		c.Heal()
		c.Settle()

		if err := c.AnyRunning().TransferLeadership(ctx, old.ID); err != nil {
			t.Fatal(err)
		}
		g := writeDelay(t, c, other)
		if g > time.Second || c.Leader() != old {
			t.Errorf("%s leads again: %v; a write took %v", old.Name, c.Leader() == old, g)
		}
	})
}

// Changes during a hand-over wait for it, and none is refused.
func TestWritesDuringHandOvers(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		ctx, stop := context.WithCancel(context.Background())
		var writers sync.WaitGroup
		for i := range 6 {
			writers.Go(func() {
				for ; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
					if err := c.Write(context.Background(), c.Members[i%3]); err != nil {
						t.Errorf("a write through %s: %v", c.Members[i%3].Name, err)
					}
				}
			})
		}

		for range 10 {
			c.faults++
			if err := c.AnyRunning().TransferLeadership(ctx, ""); err != nil {
				t.Error(err)
			}
			time.Sleep(100 * time.Millisecond)
		}

		stop()
		writers.Wait()
	})
}

// Only the answers of voters confirm a read. Here, the leader only reaches a non-voter.
func TestReadsNeedMajorityOfVoters(t *testing.T) {
	for _, n := range []int{3, 4, 5} {
		Run(t, n, func(t *testing.T, c *Cluster) {
			ctx := context.Background()
			c.Settle()
			leader := c.Leader()
			if _, err := leader.View(ctx, fsm.Linearizable()); err != nil {
				t.Errorf("%d managers, all reachable: %v", n, err)
			}

			side, voters := []*Member{leader}, voters(c)
			for _, m := range c.Members {
				if !voters[m.ID] {
					side = append(side, m)
				}
			}

			c.Partition(side...)
			time.Sleep(20 * time.Millisecond) // until no message is in transit
			short, cancel := context.WithTimeout(ctx, 150*time.Millisecond)
			defer cancel()

			if _, err := leader.View(short, fsm.Linearizable()); fsm.CodeOf(err) != fsm.Unavailable {
				t.Errorf("%d managers, no other voter reachable: %v", n, err)
			}

			c.Heal()
			c.Settle()
		})
	}
}

// With a non-voter in the group, the loss of one voter does not interrupt reads.
func TestReadsWithOneVoterAway(t *testing.T) {
	Run(t, 4, func(t *testing.T, c *Cluster) {
		for _, m := range c.Members {
			if m != c.Leader() && voters(c)[m.ID] {
				c.Partition(m)
				break
			}
		}

		for range 50 {
			begin := time.Now()
			_, err := c.Leader().View(context.Background(), fsm.Linearizable())
			if err != nil || time.Since(begin) > 100*time.Millisecond {
				t.Fatalf("a read took %v: %v", time.Since(begin), err)
			}
		}

		c.Heal()
		c.Settle()
	})
}

// While changes wait for the leader's disk, the leader still learns which nodes are online.
func TestStalledDiskTakesNoNodeOffline(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		asked, leader := c.Follower(), c.Leader()
		id := c.AddNode("n1", fsm.RoleBackupManager)
		ctx, stop := context.WithCancel(context.Background())
		var busy sync.WaitGroup
		defer busy.Wait()
		defer stop()

		busy.Go(func() {
			for ctx.Err() == nil {
				asked.Seen(id)
				time.Sleep(time.Second)
			}
		})

		c.Await("it is online", func() bool { return status(c, id) == fsm.Online })
		until := time.Now().Add(12 * time.Second)
		leader.SetFault(func(op string) error {
			left := time.Until(until)
			if op == "write log" && left > 0 {
				time.Sleep(left)
			}
			return nil
		})

		for range 64 {
			busy.Go(func() {
				for time.Now().Before(until) {
					short, cancel := context.WithTimeout(ctx, 10*time.Second)
					_ = c.Write(short, asked)
					cancel()
				}
			})
		}

		time.Sleep(20 * time.Second)
		for e := range c.AnyRunning().State.Now().Events.All() {
			if e.Action == "node.mark" && strings.Contains(e.Detail, string(fsm.Offline)) {
				t.Errorf("%s: %s", e.Object.Name, e.Detail)
			}
		}
	})
}

// Without a majority, each change is refused within seconds, with the names of the missing
// managers. Local reads still work.
func TestWithoutMajority(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		ctx := context.Background()
		left := c.Follower()
		before := left.State.Now()

		for _, m := range c.Members {
			if m != left {
				m.Kill()
			}
		}

		acts := map[string]func() error{
			"write": func() error { return c.Put(ctx, left, "k", "v") },
			"linearizable read": func() error {
				_, err := left.View(ctx, fsm.Linearizable())
				return err
			},
			"remove a manager":    func() error { return left.RemoveMember(ctx, c.Members[0].ID) },
			"hand the leadership": func() error { return left.TransferLeadership(ctx, "") },
		}

		// the first round waits for an election
		for _, limit := range []time.Duration{4 * time.Second, 10 * time.Millisecond} {
			var all sync.WaitGroup
			for name, act := range acts {
				all.Go(func() {
					begin := time.Now()
					err := act()
					e, ok := err.(*fsm.Error)
					if !ok ||
						e.Code != fsm.Unavailable ||
						len(e.Fields) != 3 ||
						!strings.Contains(e.Message, "bcm manager recover") {
						t.Errorf("%s: %v", name, err)
					}

					if took := time.Since(begin); took > limit {
						t.Errorf("%s took %v instead of at most %v", name, took, limit)
					}
				})
			}

			all.Wait()
		}

		for range 3 { // also after restarts
			c.Await("local reads work", func() bool {
				v, err := left.View(ctx, fsm.Local())
				return err == nil && v.Index == before.Index && v.Digest() == before.Digest()
			})
			left.Restart()
		}

		for _, m := range c.Members {
			if m != left {
				m.Start()
			}
		}

		c.Await("a leader", func() bool { return c.Leader() != nil })
		writeDelay(t, c, left)
	})
}

// A manager without the others logs that once, and again when there is a leader.
func TestLogWithoutMajority(t *testing.T) {
	var log logBuffer
	Run(t, 3, func(t *testing.T, c *Cluster) {
		left := c.Follower()
		var gone []*Member
		for _, m := range c.Members {
			if m != left {
				m.Kill()
				gone = append(gone, m)
			}
		}

		log.reset()
		time.Sleep(10 * time.Minute)
		lines := log.reset()
		if len(lines) > 20 || count(lines, "the managers have no leader") != 1 {
			t.Errorf("%d lines in ten minutes:\n%s", len(lines), strings.Join(lines, "\n"))
		}

		time.Sleep(2 * time.Hour)
		lines = log.reset()
		if len(lines) > 4 || count(lines, "the managers have no leader") != 2 {
			t.Errorf("%d lines in two hours:\n%s", len(lines), strings.Join(lines, "\n"))
		}

		for _, m := range gone {
			m.Start()
		}

		c.Settle()
		time.Sleep(time.Second)
		lines = log.reset()
		if count(lines, left.Name+": the managers have a leader again") != 1 || count(lines, "after=2h") == 0 {
			t.Errorf("afterwards:\n%s", strings.Join(lines, "\n"))
		}
	}, func(c *Cluster) { c.LogLevel, c.LogTo = hclog.Info, &log })
}

func count(lines []string, text string) (n int) {
	for _, l := range lines {
		if strings.Contains(l, text) {
			n++
		}
	}

	return n
}

// logBuffer collects the log messages of all members.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// reset returns the lines since the last call.
func (l *logBuffer) reset() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	lines := strings.Split(strings.TrimSpace(l.text.String()), "\n")
	l.text.Reset()
	return lines
}
