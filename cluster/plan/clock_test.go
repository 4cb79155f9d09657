package plan_test

import (
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

// A leader that starts with a clock hours ahead cannot tell that from hours of downtime. It
// creates one backup, not one for each slot. Once the clock is right again, no backup is
// created twice, and the slots up to the wrong time count as used. If the schedule skips missed
// slots, no backup is created, and no slot is lost.
func TestScheduleAfterClockWasAhead(t *testing.T) {
	const ahead = 10*time.Hour + 30*time.Minute
	for missed, c := range map[fsm.MissedRuns]struct {
		early []string // commands at the wrong time
		later map[time.Duration][]string
	}{
		fsm.RunMissedOnce: {[]string{"backup.create t1 2026-01-15T22:00:00Z"}, map[time.Duration][]string{
			time.Hour: nil, 10 * time.Hour: nil, 11 * time.Hour: {"backup.create t1 2026-01-15T23:00:00Z"}}},
		fsm.SkipMissed: {nil, map[time.Duration][]string{
			time.Hour:      {"backup.create t1 2026-01-15T13:00:00Z"},
			10 * time.Hour: {"backup.create t1 2026-01-15T22:00:00Z"},
			11 * time.Hour: {"backup.create t1 2026-01-15T23:00:00Z"},
		}},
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

			g.expect(plan.Schedule, c.early...)
			g.cancelOpen("t1")

			for _, passed := range []time.Duration{time.Hour, 10 * time.Hour, 11 * time.Hour} {
				g.now = noon.Add(passed)
				g.expect(plan.Schedule, c.later[passed]...)
				g.cancelOpen("t1")
			}
		})
	}
}
