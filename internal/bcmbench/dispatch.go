package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/process"
	"bcm/internal/bcmbench/report"
)

// measureDispatch schedules many tasks for the same second and measures how long it takes until
// a node has started each.
func (b *bench) measureDispatch(ctx context.Context) (err error) {
	slots := 4
	c, err := benchgrid.StartSimulated(ctx, b.bcm, benchgrid.Simulation{
		Nodes: (b.tasks + slots - 1) / slots,
		Slots: slots,
		Speed: 1 << 20,
		Size:  30 << 20,
	})
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, c.Stop()) }()

	if err := c.Leader.Call(ctx, http.MethodPost, "/v1/schedules",
		map[string]any{"name": "due", "cron": "0 0 1 1 *"}, nil); err != nil {
		return err
	}

	err = process.ForEachParallel(b.tasks, func(i int) error {
		task := map[string]any{
			"name":     fmt.Sprintf("t%d", i),
			"client":   "crowd",
			"source":   map[string]any{"paths": []string{"/srv"}},
			"schedule": "due",
		}

		return c.Leader.Call(ctx, http.MethodPost, "/v1/tasks", task, nil)
	})
	if err != nil {
		return err
	}

	what := fmt.Sprintf("%d tasks due in one second, slot to ", b.tasks)
	var lastCreated, p50, p95, worst []float64 // by round
	for round := range b.rounds {
		created, begun, err := dispatch(ctx, c, b.tasks, round*b.tasks)
		if err != nil {
			return err
		}

		slices.Sort(created)
		slices.Sort(begun)
		lastCreated = append(lastCreated, created[len(created)-1])
		p50 = append(p50, begun[len(begun)/2])
		p95 = append(p95, begun[len(begun)*95/100])
		worst = append(worst, begun[len(begun)-1])
	}

	b.report.Add(what+"made, worst", "s", report.Goal{}, lastCreated...)
	b.report.Add(what+"begun, p50", "s", report.Goal{}, p50...)
	b.report.Add(what+"begun, p95", "s", report.Goal{Max: 1}, p95...)
	b.report.Add(what+"begun, worst", "s", report.Goal{}, worst...)

	return err
}

// dispatch schedules all tasks for a coming minute and waits until their backups have ended.
// before is the number of earlier backups. It returns the seconds from the slot to the creation
// and to the start of each backup.
func dispatch(
	ctx context.Context,
	c *benchgrid.SimulatedGrid,
	tasks, before int,
) (created, begun []float64, err error) {
	at := time.Now().UTC().Add(10 * time.Second).Truncate(time.Minute).Add(time.Minute)
	cron := fmt.Sprintf("%d %d %d %d *", at.Minute(), at.Hour(), at.Day(), at.Month())
	if err := c.Leader.Call(ctx, http.MethodPatch, "/v1/schedules/due", map[string]any{"cron": cron}, nil); err != nil {
		return nil, nil, err
	}
	if err := backoff.Sleep(ctx, time.Until(at)); err != nil {
		return nil, nil, err
	}

	all, err := c.AwaitBackups(ctx, before+tasks, 5*time.Minute, benchgrid.BackupTimes.Finished)
	for _, r := range all {
		if r.Slot != nil && r.StartedAt != nil && r.Slot.Equal(at) {
			created = append(created, r.CreatedAt.Sub(at).Seconds())
			begun = append(begun, r.StartedAt.Sub(at).Seconds())
		}
	}

	if err == nil && len(begun) < tasks {
		err = fmt.Errorf("%d of %d tasks were started", len(begun), tasks)
	}

	return created, begun, err
}
