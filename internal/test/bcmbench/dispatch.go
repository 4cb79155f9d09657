package main

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
)

// measureDispatch schedules many tasks for the same second and measures how long it takes until
// a node has started each.
func (b *bench) measureDispatch(ctx context.Context) error {
	const slots = 4
	g, err := b.startSimulated(ctx, (b.tasks+slots-1)/slots, slots)
	if err != nil {
		return err
	}
	if err := addIdleSchedule(ctx, g.Grid); err != nil {
		return err
	}

	err = process.ForEachParallel(b.tasks, func(i int) error {
		task := fields{
			"name":     fmt.Sprint("t", i),
			"client":   benchgrid.SimulatedClient,
			"source":   fields{"paths": []string{"/srv"}},
			"schedule": scheduleName,
		}

		return g.Call(ctx, http.MethodPost, "/v1/tasks", task, nil)
	})
	if err != nil {
		return err
	}

	var p95s []float64
	for round := range b.rounds {
		delays, err := b.dispatch(ctx, g, round)
		if err != nil {
			return err
		}

		p95s = append(p95s, percentile(delays, 95))
	}

	b.add(fmt.Sprintf("95 %% of %d tasks that are due at once start within", b.tasks), "s", p95s...)
	return nil
}

// dispatch schedules all tasks for a coming minute and waits until their backups have ended. It
// returns the seconds from the slot to the start of each backup.
func (b *bench) dispatch(ctx context.Context, g *benchgrid.SimulatedGrid, round int) (delays []float64, err error) {
	slot, err := awaitSlot(ctx, g)
	if err != nil {
		return nil, err
	}

	all, err := g.AwaitBackups(ctx, (round+1)*b.tasks)
	if err != nil {
		return nil, err
	}

	for _, backup := range all {
		if backup.Slot.Equal(slot) {
			delays = append(delays, backup.StartedAt.Sub(slot).Seconds())
		}
	}

	if len(delays) < b.tasks {
		return nil, fmt.Errorf("%d of %d tasks were started", len(delays), b.tasks)
	}

	return delays, nil
}

// awaitSlot sets the schedule to a coming minute, and waits for it.
func awaitSlot(ctx context.Context, g *benchgrid.SimulatedGrid) (time.Time, error) {
	slot := time.Now().UTC().Add(10 * time.Second).Truncate(time.Minute).Add(time.Minute)
	cron := fmt.Sprintf("%d %d %d %d *", slot.Minute(), slot.Hour(), slot.Day(), slot.Month())
	if err := g.Call(ctx, http.MethodPatch, "/v1/schedules/"+scheduleName, fields{"cron": cron}, nil); err != nil {
		return slot, err
	}

	return slot, backoff.Sleep(ctx, time.Until(slot))
}
