package command_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

func TestOnlyFlawlessFrequentBackupsAreRoutine(t *testing.T) {
	env := withSizedTask(t)
	env.MustApply("user:root", &command.CreateSchedule{ID: "often", Name: "often", Cron: "*/5 * * * *"},
		&command.UpdateTask{ID: "sized", Schedule: new("often"), Enabled: new(true)})

	const often = 5 * time.Minute
	for i, c := range []struct {
		runs   int
		pause  time.Duration
		status fsm.Status
		want   bool
	}{
		{fsm.RoutineBatch, often, fsm.Succeeded, false},
		{3, often, fsm.Succeeded, true},
		{1, often, fsm.Failed, false},
		{1, often, fsm.Warning, false},
		{1, fsm.Day, fsm.Succeeded, true}, // an outage
		{2, fsm.Day, fsm.Succeeded, false},
	} {
		for run := range c.runs {
			id := fmt.Sprint("run", i, "-", run)
			outcome := fsm.Outcome{Status: c.status, Snapshot: id, Stats: fsm.Stats{Files: 9}}

			before := env.View().CountEvents(fsm.GridTrail)
			env.Now = env.Now.Add(c.pause)
			env.MustApply("plan:schedule", &command.CreateBackup{ID: id, Task: "sized", Slot: env.Now},
				&command.AssignBackup{
					ID:       id,
					From:     fsm.Queued,
					Node:     "b1",
					Storages: []string{"s1"},
				})
			env.MustApply("node:b1", &command.StartBackup{ID: id, Attempt: 1},
				&command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})

			inList := env.View().IsRoutineBackup(env.Backup(id))
			inTrail := env.View().CountEvents(fsm.GridTrail) == before
			if inList != c.want || inTrail != c.want {
				t.Errorf("%s is routine in lists: %t, in the audit trail: %t; want %t", id, inList, inTrail, c.want)
			}
		}
	}
}
