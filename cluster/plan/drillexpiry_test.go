package plan_test

import (
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestWaitingDrillsExpire(t *testing.T) {
	g := newGridWithBackup(t)
	g.queue("drilled", "t1")
	g.run("drilled", fsm.Succeeded)
	upkeep(g, fsm.MaintenanceChange{DrillEvery: new(fsm.Day)})

	g.do("plan:maintain", &command.CreateJob{ID: "planned", Kind: fsm.DrillJob, Backup: "drilled"})
	g.do("user:admin", &command.CreateJob{ID: "manual", Kind: fsm.DrillJob, Backup: "drilled"})
	g.do("user:admin", &command.CreateJob{ID: "running", Kind: fsm.DrillJob, Backup: "drilled"})
	g.do("user:admin", &command.CreateJob{ID: "verify", Kind: fsm.VerifyJob, Backup: "drilled"})
	g.do("plan:place", &command.AssignJob{ID: "running", From: fsm.Queued, Node: "b1"})

	expire := plan.All()["expire"]
	cancelledAfter := func(d time.Duration) (ids []string) {
		g.now = g.now.Add(d)
		cmds, _ := expire(g.view(), g.now)
		for _, cmd := range cmds {
			g.do("plan:expire", cmd)
			ids = append(ids, cmd.(*command.CancelJob).ID)
		}
		return ids
	}

	wantText(t, "within a day", cancelledAfter(23*time.Hour), "[]")
	wantText(t, "after a day", cancelledAfter(2*time.Hour), "[planned]")
	wantText(t, "after six days", cancelledAfter(5*fsm.Day), "[]")
	wantText(t, "after a week", cancelledAfter(fsm.Day), "[manual]")
}
