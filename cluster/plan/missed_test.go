package plan_test

import (
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

// Each slot that has passed counts once: as missed, or as a backup.
func TestMissedSlotsAreCounted(t *testing.T) {
	for _, c := range []struct {
		cron            string
		missed          fsm.MissedRuns
		later           time.Duration
		want, wantQueue int
	}{
		{"0 13 * * *", fsm.SkipMissed, 64 * time.Minute, 0, 1},
		{"0 13 * * *", fsm.SkipMissed, 50 * time.Hour, 3, 0},
		{"0 13 * * *", fsm.RunMissedOnce, 50 * time.Hour, 2, 1},
		{"* * * * *", fsm.RunMissedOnce, 2 * command.MaxMissedSlots * time.Minute, command.MaxMissedSlots, 1},
	} {
		g := newGrid(t)
		createCron(g, c.cron, "", c.missed)

		g.now = noon.Add(c.later)
		g.apply(plan.Schedule)

		got := 0
		for h := range g.view().History.All() {
			for _, day := range h.Days() {
				got += int(day.Missed)
			}
		}

		queued := g.view().Backups.Len()
		if got != c.want || queued != c.wantQueue {
			t.Errorf("%+v: got %d missed slots and %d backups", c, got, queued)
		}
	}
}
