package plan_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// later is a Thursday three years after noon. The time of a grid cannot go back, and these
// tests need older backups.
var later = noon.AddDate(3, 0, 3)

// createBackups creates backups of t1 at the given times before later, the oldest first. Their
// ids are their ages.
func createBackups(g *testGrid, ago ...time.Duration) {
	g.t.Helper()
	slices.SortFunc(ago, func(a, b time.Duration) int { return int(b - a) })

	for _, d := range ago {
		g.now = later.Add(-d)
		id := strings.Replace(d.String(), "h0m0s", "h", 1)
		g.queue(id, "t1")
		g.run(id, fsm.Succeeded)
	}

	g.now = later
}

// aDay is the minimum age of a backup before a retention deletes it.
const aDay = 24 * time.Hour

func hours(n ...int) []time.Duration {
	var all []time.Duration
	for _, h := range n {
		all = append(all, time.Duration(h)*time.Hour)
	}
	return all
}

func TestRetain(t *testing.T) {
	const day = 24
	cases := []struct {
		name  string
		rule  fsm.Retention
		given func(g *testGrid)
		gone  []string // the oldest first
	}{
		{
			name:  "all zero keeps all",
			rule:  fsm.Retention{},
			given: func(g *testGrid) { createBackups(g, hours(1, 2, 3, 1000, 20000)...) },
		},
		{
			name:  "the last ones",
			rule:  fsm.Retention{Last: 2},
			given: func(g *testGrid) { createBackups(g, hours(1, 2, 3, 4)...) },
			gone:  []string{"4h", "3h"},
		},
		{
			name: "one an hour",
			rule: fsm.Retention{Last: 1, Hourly: 2},
			given: func(g *testGrid) {
				createBackups(g, time.Hour, time.Hour+10*time.Minute, time.Hour+20*time.Minute, 3*time.Hour,
					4*time.Hour)
			},
			gone: []string{"4h", "3h", "1h20m0s"},
		},
		{
			name: "one a day, skipping days without backups",
			rule: fsm.Retention{Last: 1, Daily: 3},
			given: func(g *testGrid) {
				createBackups(g, hours(1, 2, day, day+1, 9*day, 10*day)...)
			},
			gone: []string{"240h", "25h", "2h"},
		},
		{
			name:  "one a week",
			rule:  fsm.Retention{Last: 1, Weekly: 2},
			given: func(g *testGrid) { createBackups(g, hours(day, 2*day, 4*day, 6*day, 20*day)...) },
			gone:  []string{"480h", "144h", "48h"},
		},
		{
			name: "one a month and one a year",
			rule: fsm.Retention{Last: 1, Monthly: 2, Yearly: 2},
			given: func(g *testGrid) {
				createBackups(g, hours(day, 2*day, 20*day, 30*day, 60*day, 400*day)...)
			},
			gone: []string{"9600h", "1440h", "720h", "48h"},
		},
		{
			name:  "rules add up",
			rule:  fsm.Retention{Last: 1, Daily: 2},
			given: func(g *testGrid) { createBackups(g, hours(1, 2, day, day+2)...) },
			gone:  []string{"26h", "2h"},
		},
		{
			name: "failed backups do not count and stay",
			rule: fsm.Retention{Last: 1},
			given: func(g *testGrid) {
				createBackups(g, hours(5, 6)...)
				g.queue("bad", "t1")
				g.run("bad", fsm.Failed)
			},
			gone: []string{"6h"},
		},
		{
			name: "a backup that is being restored stays",
			rule: fsm.Retention{Last: 1},
			given: func(g *testGrid) {
				createBackups(g, hours(1, 2, 3)...)
				job(g, "j", fsm.RestoreJob, "3h", "b1")
			},
			gone: []string{"2h"},
		},
		{
			name:  "the only backup stays",
			rule:  fsm.Retention{Daily: 1},
			given: func(g *testGrid) { createBackups(g, hours(9000)...) },
		},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			g := newGrid(t)
			c.given(g)
			g.now = g.now.Add(aDay)
			g.do("user:admin", &command.UpdateTask{ID: "t1", Retention: &c.rule})

			var want []string
			for _, id := range c.gone {
				want = append(want, "backup.delete "+id)
			}

			g.expect(plan.Retain, want...)
			for b := range g.view().Backups.By("task", "t1") {
				if b.Status == fsm.Succeeded {
					return
				}
			}

			t.Error("no successful backup is left")
		})
	}
}

// Tasks without recent changes are left alone. The ids of the jobs do not depend on the leader.
func TestRetainOnlyAfterChanges(t *testing.T) {
	g := newGrid(t)
	g.do("user:admin", noBin)
	createBackups(g, hours(3, 4)...)
	g.now = g.now.Add(aDay)
	g.do("user:admin", &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 1}})
	do, _ := g.plan(plan.Retain)

	again, _ := g.plan(plan.Retain)
	if len(do) != 1 || do[0].(*command.DeleteBackup).Job != again[0].(*command.DeleteBackup).Job {
		t.Fatalf("%v and %v", describe(do), describe(again))
	}
	g.now = g.now.Add(time.Hour)
	if do, _ := g.plan(plan.Retain); len(do) != 0 {
		t.Errorf("an hour later: got %v, want no do", describe(do))
	}

	g.queue("new", "t1")
	g.run("new", fsm.Succeeded)
	g.expect(plan.Retain, "backup.delete 4h", "backup.delete 3h")

	jobs := slices.Collect(g.view().Jobs.All())
	if len(jobs) != 1 || len(jobs[0].MoreBackups) != 1 {
		t.Errorf("got %+v, want one job that forgets both snapshots", jobs)
	}
}

// Backups that a storage has lost do not count towards the retention.
func TestRetainDoesNotCountLostBackups(t *testing.T) {
	g := newCopied(t)
	g.do("user:admin", &command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 1}})
	tell := func(found, began, mark table.Time) {
		g.do("node:s1", &command.ReportNode{
			ID:          "s1",
			Addresses:   fsm.Addresses{Storage: "s1:7446"},
			Version:     "test",
			Understands: fsm.Version,
			Capacity:    fsm.Capacity{Found: found, Began: began, Mark: mark},
		})
	}

	image := table.At(g.now)
	tell(0, image, image)
	g.now = g.now.Add(time.Minute)
	g.queue("two", "t1")
	g.run("two", fsm.Succeeded)
	tell(0, image, table.At(g.now))
	tell(image, table.At(g.now), table.At(g.now)) // the disk is restored from an image

	two, _ := g.view().Backups.Get("two")
	if !g.view().IsBackupLost(two) {
		t.Fatal("the second backup is not lost")
	}

	g.expect(plan.Retain)
	g.now = g.now.Add(aDay)
	g.queue("three", "t1")
	g.run("three", fsm.Succeeded)
	g.expect(plan.Retain, "backup.delete one")
}
