package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
)

// Idle managers do little, so their times are multiples of the length of a round.
const (
	idleSettling = 7 // until the managers have handled the first reports of new nodes
	idleRound    = 5
)

// measureClients measures what idle clients with an agent cost the managers, in one growing grid.
// Each client has a scheduled task.
func (b *bench) measureClients(ctx context.Context) error {
	g, err := b.startSimulated(ctx, 0, 1)
	if err != nil {
		return err
	}
	if err := addIdleSchedule(ctx, g.Grid); err != nil {
		return err
	}

	for _, n := range []int{0, 100, 1000, 3000, b.clients} {
		n = min(n, b.clients)
		if err := g.Enrol(ctx, n, scheduleName); err != nil {
			return fmt.Errorf("with %d clients: %w", n, err)
		}
		if err := b.measureIdleManagers(ctx, g.Managers, n); err != nil {
			return err
		}

		if n == b.clients {
			break
		}
	}

	return nil
}

const scheduleName = "bench"

// addIdleSchedule adds a schedule that starts nothing while a benchmark runs.
func addIdleSchedule(ctx context.Context, g *benchgrid.Grid) error {
	return g.Call(ctx, http.MethodPost, "/v1/schedules", fields{"name": scheduleName, "cron": "0 0 29 2 *"}, nil)
}

// measureIdleManagers reports what a manager uses on average while nothing happens.
func (b *bench) measureIdleManagers(ctx context.Context, managers []*benchgrid.Manager, clients int) error {
	if err := backoff.Sleep(ctx, idleSettling*b.roundLength); err != nil {
		return err
	}

	var memory, cpu, traffic []float64
	for range b.rounds {
		before, err := meanUsage(managers)
		if err != nil {
			return err
		}

		begin := time.Now()
		if err := backoff.Sleep(ctx, idleRound*b.roundLength); err != nil {
			return err
		}

		after, err := meanUsage(managers)
		if err != nil {
			return err
		}

		seconds := time.Since(begin).Seconds()
		memory = append(memory, after.memory)
		cpu = append(cpu, 100*(after.cpu-before.cpu)/seconds)
		traffic = append(traffic, (after.traffic-before.traffic)/seconds)
	}

	b.add(fmt.Sprintf("memory of a manager with %d idle clients", clients), "MiB", memory...)
	b.add("  CPU, of one core", "%", cpu...)
	b.add("  traffic", "KiB/s", traffic...)

	return nil
}

// usage is what a manager uses.
type usage struct {
	memory  float64 // MiB at present
	cpu     float64 // seconds since its start
	traffic float64 // KiB since its start, in both directions
}

func meanUsage(managers []*benchgrid.Manager) (mean usage, err error) {
	n := float64(len(managers))
	for _, m := range managers {
		memory, memoryErr := m.Resident()
		cpu, cpuErr := process.CPU(m)
		traffic, trafficErr := m.Traffic()
		err = errors.Join(err, memoryErr, cpuErr, trafficErr)

		mean.memory += memory / n
		mean.cpu += cpu.Seconds() / n
		mean.traffic += float64(traffic) / 1024 / n
	}

	return mean, err
}
