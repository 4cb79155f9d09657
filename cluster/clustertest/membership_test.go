package clustertest

import (
	"context"
	"errors"
	"testing"
	"time"

	"bcm/cluster"
	"bcm/fsm"
	"bcm/fsm/command"
)

// voters returns which members have a vote, according to the leader.
func voters(c *Cluster) map[string]bool {
	all := map[string]bool{}
	for _, m := range c.Leader().Status().Members {
		all[m.ID] = m.Voter
	}
	return all
}

func status(c *Cluster, id string) fsm.NodeStatus {
	n, ok := c.AnyRunning().State.Now().Nodes.Get(id)
	if !ok {
		return "gone"
	}
	return n.Status
}

func TestNewManagersVoteOnceStable(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		fourth := c.Add()
		c.Await("the fourth is in the group", func() bool {
			_, in := voters(c)[fourth.ID]
			return in
		})

		if voters(c)[fourth.ID] {
			t.Error("the fourth manager got a vote at once")
		}

		time.Sleep(15 * time.Second)
		if voters(c)[fourth.ID] {
			t.Error("the fourth manager got a vote, which makes an even number of voters")
		}
		s := fourth.Status()
		if s.AppliedIndex == 0 || s.Leader == "" {
			t.Errorf("the fourth manager does not keep up: %+v", s)
		}

		begin := time.Now()
		fifth := c.Add()
		c.Await("five voters", func() bool {
			v := voters(c)
			return v[fourth.ID] && v[fifth.ID]
		})

		took := time.Since(begin)
		if took < 10*time.Second || took > 13*time.Second {
			t.Errorf("the fifth manager got a vote after %v", took)
		}
	}, func(c *Cluster) {
		c.Configure = func(cfg *cluster.Config) { cfg.StableFor = cluster.DefaultConfig().StableFor }
	})
}

// A failed voter is removed, and a non-voter replaces it.
func TestReplaceManager(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		standby := c.Add()
		dead := c.Follower()
		if dead == standby {
			dead = c.Members[1]
		}

		time.Sleep(3 * time.Second)
		dead.Kill()
		c.Await("it is offline", func() bool { return status(c, dead.ID) == fsm.Offline })
		remove(t, c, dead)

		c.Await("the non-voter gets a vote", func() bool {
			v := voters(c)
			_, in := v[dead.ID]
			return v[standby.ID] && !in
		})

		s := c.Leader().Status()
		if s.FailureTolerance != 1 || len(s.Members) != 3 {
			t.Errorf("status %+v", s)
		}
	})
}

func remove(t *testing.T, c *Cluster, m *Member) {
	t.Helper()
	_, err := c.AnyRunning().Apply(context.Background(), "user:admin", &command.RemoveNode{ID: m.ID, Force: true})
	if err != nil {
		t.Fatal(err)
	}
}

func TestRemovedManagerStops(t *testing.T) {
	for name, pick := range map[string]func(*Cluster) *Member{
		"follower": (*Cluster).Follower,
		"leader":   (*Cluster).Leader,
	} {
		t.Run(name, func(t *testing.T) {
			Run(t, 3, func(t *testing.T, c *Cluster) {
				out := pick(c)
				remove(t, c, out)
				if err := out.Wait(); !errors.Is(err, cluster.ErrRemoved) {
					t.Errorf("the member stopped with %v", err)
				}

				out.Kill()
				c.faults++
				c.Await("two are left", func() bool {
					l := c.Leader()
					return l != nil && len(l.Status().Members) == 2
				})

				out.Start() // the others ignore it, whether it knows of its removal or not
				time.Sleep(5 * time.Second)
				if s := out.Status(); s.IsLeader {
					t.Error("the removed member leads")
				}

				out.Kill()
				c.Settle()
			})
		})
	}
}

// A manager that was unreachable during its removal learns of it when the network is healed.
func TestRemovalIsReportedAfterPartition(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		out, leader := c.Follower(), c.Leader()
		c.Net.Cut(leader.Host, out.Host)
		if _, err := leader.Apply(t.Context(), "user:admin", &command.RemoveNode{ID: out.ID, Force: true}); err != nil {
			t.Fatal(err)
		}

		time.Sleep(1500 * time.Millisecond) // until all managers have closed their connections to it
		c.Net.Heal()
		if err := out.Wait(); !errors.Is(err, cluster.ErrRemoved) {
			t.Errorf("the member stopped with %v", err)
		}

		out.Kill()
		c.faults++
	})
}

// A manager that restarts long after its removal is no longer in the group. The others tell it
// when it connects.
func TestRemovalIsReportedAfterRestart(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		out := c.Follower()
		out.Kill()
		remove(t, c, out)
		time.Sleep(time.Minute)
		out.Start()

		if err := out.Wait(); !errors.Is(err, cluster.ErrRemoved) {
			t.Errorf("the member stopped with %v", err)
		}

		out.Kill()
		writeDelay(t, c, c.AnyRunning())
	})
}

func TestRemoveMember(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		ctx := context.Background()
		dead := c.Follower()
		if err := c.Leader().RemoveMember(ctx, dead.ID); fsm.CodeOf(err) != fsm.Conflict {
			t.Errorf("removing a member that is alive: %v", err)
		}
		if err := dead.RemoveMember(ctx, "nobody"); fsm.CodeOf(err) != fsm.NotFound {
			t.Errorf("removing an unknown member: %v", err)
		}

		dead.Kill()
		time.Sleep(15 * time.Second)
		if err := c.Follower().RemoveMember(ctx, dead.ID); err != nil {
			t.Errorf("removing a dead member: %v", err)
		}
		if n := len(c.Leader().Status().Members); n != 2 {
			t.Errorf("%d members are left", n)
		}

		dead.Start()
		c.Await("it votes again after its return", func() bool { return voters(c)[dead.ID] })
	})
}

func TestLeave(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		old := c.Leader()
		begin := time.Now()
		if err := old.Leave(); err != nil {
			t.Fatalf("leaving: %v", err)
		}

		t.Logf("leaving took %v", time.Since(begin))
		if got := status(c, old.ID); got != fsm.Left {
			t.Errorf("it is %s", got)
		}
		if g := writeDelay(t, c, c.AnyRunning()); g > 50*time.Millisecond {
			t.Errorf("a write took %v after the leader had left in an orderly way", g)
		}
		if !voters(c)[old.ID] {
			t.Error("it has lost its vote, although it may come back")
		}

		time.Sleep(12 * time.Second)
		if got := status(c, old.ID); got != fsm.Left {
			t.Errorf("twelve seconds later it is %s", got)
		}

		old.Start()
		c.Await("it is online again", func() bool { return status(c, old.ID) == fsm.Online })
	})
}

// A node's status depends on its contact with any of the managers.
func TestNodeLiveness(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		id := c.AddNode("backup-1", fsm.RoleBackupManager)
		time.Sleep(12 * time.Second)
		if got := status(c, id); got != fsm.Joining {
			t.Errorf("before any contact, it is %s", got)
		}

		ctx, stop := context.WithCancel(context.Background())
		silent := make(chan struct{})
		go func() {
			defer close(silent)
			var known uint64
			for i := 0; ctx.Err() == nil; i++ { // an agent asks different managers
				node := c.Running()[i%len(c.Running())]
				orders, err := node.Orders(ctx, id, known, 3*time.Second)
				known = orders.Version
				if err != nil && ctx.Err() == nil {
					time.Sleep(time.Second)
				}
			}
		}()

		c.Await("it is online", func() bool { return status(c, id) == fsm.Online })
		staysOnline(t, c, id, 12*time.Second)
		c.Leader().Kill()
		staysOnline(t, c, id, 12*time.Second)
		stop()
		<-silent
		begin := time.Now()
		c.Await("it is offline", func() bool { return status(c, id) == fsm.Offline })

		took := time.Since(begin)
		if took < 6*time.Second || took > 12*time.Second {
			t.Errorf("it was marked offline after %v", took)
		}

		c.AnyRunning().Seen(id)
		c.Await("it is back", func() bool { return status(c, id) == fsm.Online })
	})
}

// staysOnline fails the test unless the node stays online for a time.
func staysOnline(t *testing.T, c *Cluster, id string, during time.Duration) {
	t.Helper()
	for end := time.Now().Add(during); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		if got := status(c, id); got != fsm.Online {
			t.Fatalf("the node is %s, although it asks for orders", got)
		}
	}
}

func TestDeadManagerIsOffline(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		dead := c.Leader()
		dead.Kill()
		begin := time.Now()
		c.Await("it is offline", func() bool { return status(c, dead.ID) == fsm.Offline })

		if took := time.Since(begin); took > 12*time.Second {
			t.Errorf("it was marked offline after %v", took)
		}

		dead.Start()
		c.Await("it is online", func() bool { return status(c, dead.ID) == fsm.Online })
	})
}

func TestProgressReachesAll(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		p := fsm.Progress{
			Run:     "r",
			Node:    "n",
			Attempt: 2,
			Files:   7,
		}

		changed := c.Members[2].ProgressChanged()
		c.Members[0].SetProgress([]fsm.Progress{p})
		begin := time.Now()
		<-changed

		if took := time.Since(begin); took > 300*time.Millisecond {
			t.Errorf("progress took %v to reach the others", took)
		}
		got, ok := c.Members[2].Progress("r")
		if !ok || got != p {
			t.Errorf("progress there: %+v", got)
		}

		c.Await("progress at the third", func() bool {
			_, ok := c.Members[1].Progress("r")
			return ok
		})

		changed = c.Members[0].ProgressChanged()
		c.Members[0].SetProgress([]fsm.Progress{p})

		select {
		case <-changed:
			t.Error("unchanged progress counts as a change")
		default:
		}

		old := p
		old.Attempt, old.Files = 1, 99
		c.Members[1].SetProgress([]fsm.Progress{old})

		if got, _ := c.Members[1].Progress("r"); got != p {
			t.Errorf("progress of an older attempt was recorded: %+v", got)
		}

		time.Sleep(65 * time.Second)
		if all := c.Members[2].Progresses(); len(all) != 0 {
			t.Errorf("progress is kept too long: %+v", all)
		}
	})
}

// Stopping all managers is quick: the last one does not wait for the others.
func TestAllManagersLeave(t *testing.T) {
	Run(t, 3, func(t *testing.T, c *Cluster) {
		var took time.Duration
		for _, m := range c.Members {
			begin := time.Now()
			if err := m.Leave(); err != nil {
				t.Errorf("%s: %v", m.Name, err)
			}
			took = time.Since(begin)
		}

		if took > 1500*time.Millisecond {
			t.Errorf("stopping the last manager took %v", took)
		}

		for _, m := range c.Members {
			m.Start()
		}

		c.Settle()
	})
}
