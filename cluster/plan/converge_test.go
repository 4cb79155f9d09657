package plan_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// fullPlans contains the plans that consider everything, for comparison with the incremental ones.
var fullPlans = map[string]plan.Func{
	"assign":   plan.Assign,
	"copy":     plan.Copy,
	"maintain": plan.Maintain,
	"place":    plan.Place,
	"prove":    plan.Prove,
	"retain":   plan.Retain,
	"schedule": plan.Schedule,
	"scrub":    plan.Scrub,
	"volumes":  plan.Volumes,
}

// runPlans applies the commands of all plans until none is left, as a leader does. It checks that
// incremental plans make the same decisions as the full ones.
func runPlans(g *testGrid, plans map[string]plan.Func) {
	g.t.Helper()
	for round := 0; ; round++ {
		var left []string
		for _, name := range slices.Sorted(maps.Keys(plans)) {
			do, next := plans[name](g.view(), g.now)
			if afresh := fullPlans[name]; afresh != nil {
				want, then := afresh(g.view(), g.now)
				if fmt.Sprint(describe(do)) != fmt.Sprint(describe(want)) || !next.Equal(then) {
					g.t.Fatalf("%s decided %v, next %v; the full plan decided %v, next %v",
						name, describe(do), next, describe(want), then)
				}
			}

			for _, cmd := range do {
				g.do("plan:"+name, cmd)
			}

			left = append(left, describe(do)...)
		}

		if len(left) == 0 {
			return
		}
		if round == 20 {
			g.t.Fatalf("the plans still return commands after 20 rounds: %v", left)
		}
	}
}

// After random events in a grid, its plans run out of commands, no command is refused, no node
// exceeds its slots, and no task has two running backups.
func TestPlansConverge(t *testing.T) {
	for seed := range uint64(8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			rnd := rand.New(rand.NewPCG(seed, 1))
			g := newGrid(t)
			createCron(g, "*/7 * * * *", "Europe/Berlin", "")
			g.node("b3", fsm.RoleBackupManager, fsm.RoleStorage)

			for i := range 5 {
				g.client(fmt.Sprint("d", i))
				g.task(fmt.Sprint("u", i), fmt.Sprint("d", i), func(c *command.CreateTask) {
					c.Schedule, c.Retention.Last = "sch", 1+i
				})
			}

			plans := plan.All()
			for step := range 150 {
				g.now = g.now.Add(time.Duration(rnd.IntN(200)) * time.Second)
				randomEvent(g, rnd, step)
				runPlans(g, plans)
				checkInvariants(g)
			}

			if g.view().Backups.Count("status", string(fsm.Succeeded)) == 0 {
				t.Error("no backup succeeded")
			}
		})
	}
}

// randomEvent lets something happen in the grid. The state may refuse it.
func randomEvent(g *testGrid, rnd *rand.Rand, step int) {
	node := []string{"b1", "b2", "b3", "s1"}[rnd.IntN(4)]
	n, _ := g.view().Nodes.Get(node)
	by := "node:" + node
	switch rnd.IntN(9) {
	case 7:
		copies := 1 + rnd.IntN(3)
		_ = g.try("user:admin", &command.UpdateClient{ID: fmt.Sprint("d", rnd.IntN(5)), Copies: &copies})
	case 8:
		_ = g.try("node:"+node, &command.ReportNode{
			Understands: fsm.Version,
			ID:          node,
			Capacity:    fsm.Capacity{Total: 1 << 40, Free: rnd.Int64N(1 << 40)},
			Slots:       n.Slots,
		})
	case 0:
		to := []fsm.NodeStatus{fsm.Online, fsm.Offline, fsm.Degraded}[rnd.IntN(3)]
		_ = g.try("plan:members", &command.MarkNode{
			ID:       node,
			From:     n.Status,
			To:       to,
			LastSeen: table.At(g.now),
		})
	case 1:
		mode := []fsm.NodeMode{fsm.Active, fsm.Active, fsm.Draining, fsm.Maintenance}[rnd.IntN(4)]
		_ = g.try("user:admin", &command.UpdateNode{ID: node, Mode: &mode})
	case 2:
		_ = g.try("user:admin", &command.CreateBackup{ID: fmt.Sprint("x", step), Task: fmt.Sprint("u", rnd.IntN(5))})
	case 3:
		for b := range g.view().Backups.By("status", string(fsm.Succeeded)) {
			_ = g.try("user:admin", &command.CreateJob{
				ID:      fmt.Sprint("j", step),
				Kind:    fsm.RestoreJob,
				Backup:  b.ID,
				Node:    "b1",
				Restore: fsm.Restore{Target: "/r"},
			})

			break
		}
	default:
		for b := range g.view().Backups.By("active", node) {
			_ = g.try(by, &command.StartBackup{ID: b.ID, Attempt: b.Attempt})
			_ = g.try(by, &command.FinishBackup{
				ID:      b.ID,
				Attempt: b.Attempt,
				Outcome: goodOutcome("snap-" + b.ID),
			})
		}

		for j := range g.view().Jobs.By("active", node) {
			_ = g.try(by, &command.FinishJob{ID: j.ID, Attempt: j.Attempt, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
		}
	}
}

func checkInvariants(g *testGrid) {
	g.t.Helper()
	v := g.view()
	for n := range v.Nodes.All() {
		if busy := v.Backups.Count("active", n.ID) + v.Jobs.Count("active", n.ID); busy > n.Slots {
			g.t.Fatalf("node %s has %d runs in %d slots", n.Name, busy, n.Slots)
		}
	}

	for task := range v.Tasks.All() {
		live := 0
		for b := range v.Backups.By("open", task.ID) {
			if b.Status.Live() {
				live++
			}
		}

		if live > 1 {
			g.t.Fatalf("task %s has %d running backups", task.Name, live)
		}
	}
}
