package plan_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// prefer assigns c1 to b1 first, then to b2.
func prefer(g *testGrid) {
	g.do("plan:assign", &command.PutAssignment{
		Client:   "c1",
		Managers: []string{"b1", "b2"},
		Storages: []string{"s1"},
	})
}

func interrupt(g *testGrid, id string) {
	b, _ := g.view().Backups.Get(id)
	g.do("plan:fail", &command.InterruptBackup{ID: id, Attempt: b.Attempt, Reason: "test"})
}

func job(g *testGrid, id string, kind fsm.JobKind, backup, node string) {
	g.do("user:admin", &command.CreateJob{
		ID:      id,
		Kind:    kind,
		Backup:  backup,
		Node:    node,
		Restore: fsm.Restore{Target: "/r"},
	})
}

// queueWithWindow queues "w", a backup for a slot that has just come, with a window of one hour.
func queueWithWindow(g *testGrid) {
	createSchedule(g, command.CreateSchedule{Cron: "0 13 * * *", Window: time.Hour})
	g.now = noon.Add(time.Hour)
	g.do("plan:schedule", &command.CreateBackup{ID: "w", Task: "t1", Slot: table.At(g.now)})
}

// failWithRetry lets "r" fail. Its task allows two attempts, with a pause of one minute.
func failWithRetry(g *testGrid) {
	retry := fsm.Retry{Attempts: 2, Pause: time.Minute}
	g.do("user:admin", &command.UpdateTask{ID: "t1", TaskOptionsChange: fsm.TaskOptionsChange{Retry: &retry}})
	g.queue("r", "t1")
	g.run("r", fsm.Failed)
}

func TestPlace(t *testing.T) {
	cases := []struct {
		name  string
		given func(g *testGrid)
		want  []string
	}{
		{"nothing waits", prefer, nil},
		{"the preferred manager first", func(g *testGrid) {
			prefer(g)
			g.queue("r", "t1")
		},
			[]string{"backup.assign r queued/0 b1 [s1]"}},
		{"no assignment yet", func(g *testGrid) { g.queue("r", "t1") }, nil},
		{"the second manager while the first is draining", func(g *testGrid) {
			prefer(g)
			g.mode("b1", fsm.Draining)
			g.queue("r", "t1")
		}, []string{"backup.assign r queued/0 b2 [s1]"}},
		{"no node in maintenance or offline", func(g *testGrid) {
			prefer(g)
			g.mode("b1", fsm.Maintenance)
			g.mark("b2", fsm.Offline)
			g.queue("r", "t1")
		}, nil},
		{"a degraded node accepts work", func(g *testGrid) {
			prefer(g)
			g.mark("b1", fsm.Degraded)
			g.queue("r", "t1")
		}, []string{"backup.assign r queued/0 b1 [s1]"}},
		{"a restore waits for the upgrade of its node", func(g *testGrid) {
			prefer(g)
			g.queue("r", "t1")
			g.run("r", fsm.Succeeded)
			job(g, "j", fsm.RestoreJob, "r", "b1")
			g.do("node:b1", &command.ReportNode{ID: "b1", Understands: fsm.Previous})
		}, nil},
		{"the task names a node", func(g *testGrid) {
			prefer(g)
			g.task("t2", "c1", func(c *command.CreateTask) { c.Nodes = []string{"b2"} })
			g.queue("r", "t2")
		}, []string{"backup.assign r queued/0 b2 [s1]"}},
		{"the task names a node that is offline", func(g *testGrid) {
			prefer(g)
			g.task("t2", "c1", func(c *command.CreateTask) { c.Nodes = []string{"b2"} })
			g.mark("b2", fsm.Offline)
			g.queue("r", "t2")
		}, nil},
		{"as many as there are slots, the oldest first", func(g *testGrid) {
			prefer(g)
			for _, id := range []string{"r5", "r4", "r3", "r2", "r1"} {
				g.now = g.now.Add(time.Second)
				g.queueOf(id, "c1")
			}
		}, []string{"backup.assign r5 queued/0 b1 [s1]", "backup.assign r4 queued/0 b1 [s1]",
			"backup.assign r3 queued/0 b2 [s1]", "backup.assign r2 queued/0 b2 [s1]"}},
		{"running backups occupy slots", func(g *testGrid) {
			prefer(g)
			for i := range 4 {
				g.queueOf(fmt.Sprint("r", i), "c1")
			}

			g.assign("r0", "b1")
			g.assign("r1", "b1")
			g.assign("r2", "b2")
			g.do("node:b1", &command.StartBackup{ID: "r0", Attempt: 1})
		}, []string{"backup.assign r3 queued/0 b2 [s1]"}},
		{"one backup of a task at a time", func(g *testGrid) {
			prefer(g)
			g.queue("r1", "t1")
			g.do("plan:schedule", &command.CreateBackup{ID: "r2", Task: "t1", Slot: table.At(g.now.Add(time.Minute))})
		}, []string{"backup.assign r1 queued/0 b1 [s1]"}},
		{"not while its storage is down", func(g *testGrid) {
			prefer(g)
			g.mark("s1", fsm.Offline)
			g.queue("r", "t1")
		}, nil},
		{"a draining storage still serves its repositories", func(g *testGrid) {
			prefer(g)
			g.mode("s1", fsm.Draining)
			g.queue("r", "t1")
		}, []string{"backup.assign r queued/0 b1 [s1]"}},
		{"a storage in maintenance does not", func(g *testGrid) {
			prefer(g)
			g.mode("s1", fsm.Maintenance)
			g.queue("r", "t1")
		}, nil},
		{"not at once after an interruption", func(g *testGrid) {
			prefer(g)
			g.queue("r", "t1")
			g.assign("r", "b1")
			interrupt(g, "r")
			g.now = g.now.Add(4 * time.Second)
		}, nil},
		{"again some time after an interruption", func(g *testGrid) {
			prefer(g)
			g.queue("r", "t1")
			g.assign("r", "b1")
			interrupt(g, "r")
			g.mark("b1", fsm.Offline)
			g.now = g.now.Add(5 * time.Second)
		}, []string{"backup.assign r interrupted/1 b2 [s1]"}},
		{"not after it was cancelled", func(g *testGrid) {
			prefer(g)
			g.queue("r", "t1")
			g.do("user:admin", &command.CancelBackup{ID: "r"})
		}, nil},
		{"restores first, on the requested node", func(g *testGrid) {
			prefer(g)
			g.queue("done", "t1")
			g.run("done", fsm.Succeeded)
			g.queue("r", "t1")
			g.now = g.now.Add(time.Second)
			job(g, "j1", fsm.RestoreJob, "done", "b2")
			job(g, "j2", fsm.VerifyJob, "done", "")
		}, []string{"job.assign j1 queued/0 b2", "backup.assign r queued/0 b1 [s1]", "job.assign j2 queued/0 b1"}},
		{"a restore waits for its node", func(g *testGrid) {
			prefer(g)
			g.queue("done", "t1")
			g.run("done", fsm.Succeeded)
			job(g, "j", fsm.RestoreJob, "done", "b2")
			g.mode("b2", fsm.Draining)
		}, nil},
		{"by priority, then by age", func(g *testGrid) {
			prefer(g)
			for i, priority := range []int8{0, -5, 7, 7} {
				g.now = g.now.Add(time.Second)
				name := fmt.Sprint("p", i)
				g.task(name, "c1", func(c *command.CreateTask) { c.Priority = priority })
				g.queue("r"+name, name)
			}
		}, []string{"backup.assign rp2 queued/0 b1 [s1]", "backup.assign rp3 queued/0 b1 [s1]",
			"backup.assign rp0 queued/0 b2 [s1]", "backup.assign rp1 queued/0 b2 [s1]"}},
		{"the client's limit of parallel backups", func(g *testGrid) {
			prefer(g)
			one := 1
			g.do("user:admin", &command.UpdateClient{ID: "c1", Parallel: &one})
			g.queueOf("r1", "c1")
			g.queueOf("r2", "c1")
		}, []string{"backup.assign r1 queued/0 b1 [s1]"}},
		{"running backups count towards the client's limit", func(g *testGrid) {
			prefer(g)
			one := 1
			g.do("user:admin", &command.UpdateClient{ID: "c1", Parallel: &one})
			g.queueOf("r1", "c1")
			g.assign("r1", "b2")
			g.queueOf("r2", "c1")
		}, nil},
		{"the storage's limit of parallel backups", func(g *testGrid) {
			prefer(g)
			two := 2
			g.do("user:admin", &command.UpdateNode{ID: "s1", Parallel: &two})

			for i := range 4 {
				g.queueOf(fmt.Sprint("r", i), "c1")
			}

			g.assign("r3", "b2")
		}, []string{"backup.assign r0 queued/0 b1 [s1]"}},
		{"the least busy node when the assigned ones are full", func(g *testGrid) {
			g.node("b3", fsm.RoleBackupManager)
			g.do("plan:assign", &command.PutAssignment{
				Client:   "c1",
				Managers: []string{"b1"},
				Storages: []string{"s1"},
			})

			for i := range 5 {
				g.queueOf(fmt.Sprint("r", i), "c1")
			}

			g.assign("r4", "b2")
		}, []string{"backup.assign r0 queued/0 b1 [s1]", "backup.assign r1 queued/0 b1 [s1]",
			"backup.assign r2 queued/0 b3 [s1]", "backup.assign r3 queued/0 b2 [s1]"}},
		{"only where the task may run", func(g *testGrid) {
			prefer(g)
			g.task("t9", "c1", func(c *command.CreateTask) { c.Nodes = []string{"b2"} })
			g.queue("r", "t9")
		}, []string{"backup.assign r queued/0 b2 [s1]"}},
		{"not after its window", func(g *testGrid) {
			prefer(g)
			queueWithWindow(g)
			g.now = g.now.Add(time.Hour + time.Second)
		}, nil},
		{"not before the retry pause has passed", func(g *testGrid) {
			prefer(g)
			failWithRetry(g)
			g.now = g.now.Add(59 * time.Second)
		}, nil},
		{"after the retry pause", func(g *testGrid) {
			prefer(g)
			failWithRetry(g)
			g.now = g.now.Add(60 * time.Second)
		}, []string{"backup.assign r interrupted/1 b1 [s1]"}},
		{"jobs that delete backups are placed, too", func(g *testGrid) {
			prefer(g)
			g.queue("done", "t1")
			g.run("done", fsm.Succeeded)
			g.do("user:admin", noBin)
			g.do("user:admin", &command.DeleteBackup{ID: "done", Job: "j"})
		}, []string{"job.assign j queued/0 b1"}},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			g := newGrid(t)
			c.given(g)
			g.expect(plan.Place, c.want...)
		})
	}
}

// The pause doubles with each interruption, and the plan returns when it ends.
func TestPlaceBackOff(t *testing.T) {
	g := newGrid(t)
	prefer(g)
	g.queue("r", "t1")
	g.expect(plan.Place, "backup.assign r queued/0 b1 [s1]")

	for attempt, wait := range []time.Duration{5 * time.Second, 10 * time.Second, 20 * time.Second, 40 * time.Second} {
		interrupt(g, "r")
		do, next := g.plan(plan.Place)
		if len(do) != 0 || !next.Equal(g.now.Add(wait)) {
			t.Fatalf("after interruption %d: %v, next in %v instead of %v",
				attempt+1, describe(do), next.Sub(g.now), wait)
		}

		g.now = next
		g.expect(plan.Place, fmt.Sprintf("backup.assign r interrupted/%d b1 [s1]", attempt+1))
	}

	retry := fsm.Retry{Attempts: fsm.MaxAttempts + 1}
	g.do("user:admin", &command.UpdateTask{ID: "t1", TaskOptionsChange: fsm.TaskOptionsChange{Retry: &retry}})
	interrupt(g, "r")
	g.now = g.now.Add(80 * time.Second)
	g.expect(plan.Place, "backup.assign r interrupted/5 b1 [s1]")
	interrupt(g, "r")

	if b, _ := g.view().Backups.Get("r"); b.Status != fsm.Failed {
		t.Errorf("after %d attempts, the maximum of its task, the run is %s", b.Attempt, b.Status)
	}

	g.task("t2", "c1")
	g.queue("other", "t2")

	for range fsm.MaxAttempts {
		g.now = g.now.Add(80 * time.Second)
		g.apply(plan.Place)
		interrupt(g, "other")
	}

	if b, _ := g.view().Backups.Get("other"); b.Status != fsm.Failed {
		t.Errorf("after %d attempts, the default maximum, the run is %s", b.Attempt, b.Status)
	}
}

func TestFail(t *testing.T) {
	cases := []struct {
		name  string
		given func(g *testGrid)
		want  []string
	}{
		{"all is well", func(*testGrid) {}, nil},
		{"offline", func(g *testGrid) { g.mark("b1", fsm.Offline) },
			[]string{"backup.interrupt r/1 node b1 is offline", "job.interrupt j/1 node b1 is offline"}},
		{"draining does not interrupt", func(g *testGrid) { g.mode("b1", fsm.Draining) }, nil},
		{"degraded does not interrupt", func(g *testGrid) { g.mark("b1", fsm.Degraded) }, nil},
		{"maintenance", func(g *testGrid) { g.mode("b1", fsm.Maintenance) },
			[]string{"backup.interrupt r/1 node b1 is in maintenance", "job.interrupt j/1 node b1 is in maintenance"}},
		{"left", func(g *testGrid) { g.do("node:b1", &command.LeaveNode{ID: "b1"}) },
			[]string{"backup.interrupt r/1 node b1 has left the grid", "job.interrupt j/1 node b1 has left the grid"}},
		{"removed", func(g *testGrid) { g.do("user:admin", &command.RemoveNode{ID: "b1", Force: true}) },
			[]string{
				"backup.interrupt r/1 node b1 was removed from the grid",
				"job.interrupt j/1 node b1 was removed from the grid",
			}},
		{"another node", func(g *testGrid) { g.mark("b2", fsm.Offline) }, nil},
		{"a run that is being cancelled", func(g *testGrid) {
			g.do("user:admin", &command.CancelBackup{ID: "r"})
			g.do("user:admin", &command.CancelJob{ID: "j"})
			g.mark("b1", fsm.Offline)
		}, []string{"backup.interrupt r/1 node b1 is offline", "job.interrupt j/1 node b1 is offline"}},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			g := newGrid(t)
			prefer(g)
			g.queue("done", "t1")
			g.run("done", fsm.Succeeded)
			g.queue("r", "t1")
			g.assign("r", "b1")
			g.do("node:b1", &command.StartBackup{ID: "r", Attempt: 1})
			job(g, "j", fsm.VerifyJob, "done", "b1")
			g.do("plan:place", &command.AssignJob{ID: "j", From: fsm.Queued, Node: "b1"})
			g.do("node:b1", &command.StartJob{ID: "j", Attempt: 1})
			c.given(g)
			g.expect(plan.Fail, c.want...)
		})
	}
}

// Fail ends runs that take too long, says why, and returns when it must run again for that.
func TestFailTimeouts(t *testing.T) {
	most := fsm.TaskOptionsChange{MaxRuntime: ptr(2 * time.Hour)}
	cases := []struct {
		name  string
		given func(g *testGrid)
		early time.Duration // no command is expected up to then
		want  string
	}{
		{
			name:  "a window that passes",
			given: queueWithWindow,
			early: time.Hour,
			want:  "backup.stop w/0 not started: the window of its schedule ended at 2026-01-15T14:00:00Z",
		},
		{
			name: "a window that passes after an interruption",
			given: func(g *testGrid) {
				queueWithWindow(g)
				g.assign("w", "b1")
				interrupt(g, "w")
			},
			early: time.Hour,
			want: "backup.stop w/1 not tried again: the window of its schedule ended at " +
				"2026-01-15T14:00:00Z; attempt 1: test",
		},
		{
			name: "a backup that takes too long",
			given: func(g *testGrid) {
				g.do("user:admin", &command.UpdateTask{ID: "t1", TaskOptionsChange: most})
				g.queue("r", "t1")
				g.assign("r", "b1")
				g.do("node:b1", &command.StartBackup{ID: "r", Attempt: 1})
			},
			early: 2*time.Hour - 1,
			want:  "backup.stop r/1 stopped: it took longer than 2h0m0s, the most that its task allows",
		},
		{
			name: "a node that does not start it",
			given: func(g *testGrid) {
				g.queue("r", "t1")
				g.assign("r", "b1")
			},
			early: 5*time.Minute - 1,
			want:  "backup.interrupt r/1 the node did not start it within 5m0s",
		},
		{
			name: "a node that does not stop it",
			given: func(g *testGrid) {
				g.queue("r", "t1")
				g.assign("r", "b1")
				g.do("node:b1", &command.StartBackup{ID: "r", Attempt: 1})
				g.now = g.now.Add(time.Hour)
				g.do("user:admin", &command.CancelBackup{ID: "r"})
			},
			early: 5*time.Minute - 1,
			want:  "backup.interrupt r/1 the node did not stop it within 5m0s",
		},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			g := newGrid(t)
			c.given(g)
			begin := g.now
			g.now = begin.Add(c.early)

			do, next := g.plan(plan.Fail)
			if len(do) != 0 || !next.Equal(g.now.Add(1)) {
				t.Fatalf("at %v: %v, next in %v", c.early, describe(do), next.Sub(begin))
			}

			g.now = next
			g.expect(plan.Fail, c.want)
		})
	}
}

func ptr[T any](v T) *T { return &v }

// busyView returns a grid of many nodes with hardly any free slots, and many waiting backups.
func busyView(tb testing.TB, nodes, waiting int) *fsm.View {
	g := newEmptyGrid(tb)
	g.node("s1", fsm.RoleStorage)

	for i := range nodes {
		g.node(fmt.Sprintf("b%04d", i), fsm.RoleBackupManager)
	}

	g.client("c1")
	g.do("plan:assign", &command.PutAssignment{
		Client:   "c1",
		Managers: []string{"b0000", "b0001"},
		Storages: []string{"s1"},
	})

	for i := range 2*nodes - 2 + waiting {
		id := fmt.Sprintf("r%05d", i)
		g.queueOf(id, "c1")
		if i < 2*nodes-2 {
			g.assign(id, fmt.Sprintf("b%04d", i/2))
		}
	}

	tb.Logf("%d nodes, %d backups", nodes, g.view().Backups.Len())
	return g.view()
}

// BenchmarkPlace measures how long it takes to place two backups on the only node with free slots
// while many others wait, and to run without any waiting backup.
func BenchmarkPlace(b *testing.B) {
	for _, c := range []struct{ nodes, waiting int }{{1000, 10_000}, {1000, 1000}, {100, 10_000}, {1000, 0}} {
		v := busyView(b, c.nodes, c.waiting)
		b.Run(fmt.Sprintf("%d nodes %d waiting", c.nodes, c.waiting), func(b *testing.B) {
			b.ReportAllocs()
			for range b.N {
				if do, _ := plan.Place(v, noon); len(do) != min(2, c.waiting) {
					b.Fatalf("%d placed", len(do))
				}
			}
		})
	}
}
