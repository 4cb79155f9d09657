package plan_test

import (
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// A leader that starts with a clock hours ahead cannot tell that from hours of downtime. It
// creates one backup, not one for each slot. Once the clock is right again, no backup is
// created twice, and the slots up to the wrong time count as used. When the cluster's time is taken
// back, the later slots are free again.
func TestScheduleAfterClockWasAhead(t *testing.T) {
	const ahead = 10*time.Hour + 30*time.Minute
	for missed, early := range map[fsm.MissedRuns][]string{
		fsm.RunMissedOnce: {"task.miss", "backup.create t1 2026-01-15T22:00:00Z"},
		fsm.SkipMissed:    {"task.miss"},
	} {
		t.Run(string(missed), func(t *testing.T) {
			g := newGrid(t)
			prefer(g)
			createCron(g, "0 * * * *", "", missed)
			g.now = noon.Add(ahead)

			g.do("user:admin", &command.CreateClient{
				ID:         "stamp",
				Name:       "stamp", // now the log contains the wrong time
				Repository: fsm.NewRepository{ID: "repo-stamp", Password: []byte("sealed")},
			})

			g.expect(plan.Schedule, early...)
			g.cancelOpen("t1")

			g.now = noon.Add(time.Hour)
			g.expect(plan.Schedule)

			g.do("user:admin", &command.ConfirmTime{Time: table.At(g.now)})
			g.expect(plan.Schedule, "backup.create t1 2026-01-15T13:00:00Z")
		})
	}
}
