package main

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/test/bcmbench/benchgrid"
)

// largeStateShape has nodes to which clients can be assigned.
var largeStateShape = benchgrid.Shape{Managers: 3, BackupManagers: 1, Storages: 2}

// measureSize measures a grid with a medium state and one with a large state.
func (b *bench) measureSize(ctx context.Context) error {
	empty, err := b.startGrid(ctx, largeStateShape)
	if err != nil {
		return err
	}

	medium := benchgrid.Size{Clients: b.objects / 10, Tasks: b.objects / 10}
	if err := b.measureLargeState(ctx, empty, medium); err != nil {
		return err
	}

	return b.measureLargeState(ctx, empty, b.largeSize())
}

func (b *bench) largeSize() benchgrid.Size {
	return benchgrid.Size{Clients: b.objects, Tasks: b.objects / 5, Backups: b.records}
}

// measureLargeState compares the writes of a grid of one size with those of an empty one, and measures
// its memory.
func (b *bench) measureLargeState(ctx context.Context, empty *benchgrid.Grid, s benchgrid.Size) error {
	g, err := b.startGrid(ctx, largeStateShape)
	if err != nil {
		return err
	}
	if err := g.Grow(ctx, s); err != nil {
		return err
	}
	if err := awaitIdle(ctx, g); err != nil {
		return err
	}

	name := fmt.Sprintf("writes with %d clients, %d tasks, %d backups", s.Clients, s.Tasks, s.Backups)
	baseline, large := creations(empty, "writes in an empty grid", s), creations(g, name, s)
	if err := b.runLoads(ctx, baseline, large); err != nil {
		return err
	}

	var memory []float64
	for _, m := range g.Managers {
		resident, err := m.Resident()
		if err != nil {
			return err
		}
		memory = append(memory, resident)
	}

	b.add(name, "/s", large.rates...)
	b.addRatio("  compared with an empty grid", large.rates, baseline.rates)
	b.add("  memory of a manager", "MiB", memory...)

	return g.Stop() // so that it doesn't slow the next one down
}

// awaitIdle waits until the managers have built the indexes of a state that they have just read.
func awaitIdle(ctx context.Context, g *benchgrid.Grid) error {
	const interval, limit = 3 * time.Second, 3 * time.Minute

	if err := g.AwaitWrite(ctx, g.Managers); err != nil {
		return err
	}

	var before time.Duration
	for range limit / interval {
		used, err := g.CPU()
		if err != nil || used-before < interval/3 {
			return err
		}

		before = used
		if err := backoff.Sleep(ctx, interval); err != nil {
			return err
		}
	}

	return fmt.Errorf("the managers are still busy %v after their start", limit)
}

// creations returns a load that creates clients. Their names differ for each size.
func creations(g *benchgrid.Grid, name string, s benchgrid.Size) *load {
	var created atomic.Int64

	return &load{
		name:    name,
		system:  g,
		clients: 8,
		request: func(int, int) string {
			body := fmt.Sprintf(`{"name":"w-%d-%d"}`, s.Clients, created.Add(1))
			return g.RawRequest(http.MethodPost, "/v1/clients", body)
		},
	}
}
