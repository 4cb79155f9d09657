package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/load"
	"bcm/internal/bcmbench/report"
)

// largeState is a large state, with the goal for the write rate in percent of an empty grid's.
type largeState struct {
	benchgrid.Size
	minShare float64
}

// measureSize compares the write rate of grids with a large state with that of an empty one, in
// interleaved rounds.
func (b *bench) measureSize(ctx context.Context) (err error) {
	empty, err := benchgrid.Start(ctx, b.bcm, largeStateShape)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, empty.Stop()) }()

	medium := benchgrid.Size{Clients: 10_000, Tasks: 10_000}
	large := benchgrid.Size{
		Clients: b.objects,
		Tasks:   (b.objects + 4) / 5,
		Backups: b.records,
	}

	for _, s := range []largeState{{medium, 80}, {large, 50}} {
		if err := b.measureLargeState(ctx, empty, s); err != nil {
			return fmt.Errorf("with %d clients: %w", s.Clients, err)
		}
	}

	return nil
}

// largeStateShape has nodes to which clients can be assigned.
var largeStateShape = benchgrid.Shape{
	Managers:       3,
	BackupManagers: 1,
	Storages:       2,
}

// measureLargeState measures a grid of one size together with an empty one.
func (b *bench) measureLargeState(ctx context.Context, empty *benchgrid.Grid, s largeState) (err error) {
	g, err := benchgrid.Start(ctx, b.bcm, largeStateShape)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, g.Stop()) }()

	if err := g.Grow(ctx, s.Size); err != nil {
		return err
	}

	before, err := g.Leader(ctx, true)
	if err != nil {
		return err
	}

	what := fmt.Sprintf("%d clients, %d tasks, %d backups", s.Clients, s.Tasks, s.Backups)
	emptyLoad := newWriteLoad(empty, "an empty grid")
	largeLoad := newWriteLoad(g, what)
	for range b.rounds {
		if err := emptyLoad.Round(ctx, empty, b.roundLength); err != nil {
			return err
		}
		if err := largeLoad.Round(ctx, g, b.roundLength); err != nil {
			return err
		}
	}

	emptyLoad.AddTo(&b.report)
	largeLoad.AddTo(&b.report)
	b.report.Add("  writes, share of an empty grid", "%",
		report.Goal{Min: s.minShare}, percentages(largeLoad.Rates, emptyLoad.Rates)...)
	b.report.Add("  CPU of a write, share of an empty grid", "%",
		report.Goal{}, percentages(largeLoad.ServerCPU, emptyLoad.ServerCPU)...)

	after, err := g.Leader(ctx, false)
	if err != nil {
		return err
	}
	if after != before {
		b.report.Note("the leader changed while writes were measured with " + what)
	}

	return b.measureMemoryAndRestart(ctx, g)
}

// percentages returns each value in percent of that of the same round.
func percentages(values, baseline []float64) []float64 {
	out := make([]float64, len(values))
	for i := range values {
		out[i] = 100 * values[i] / baseline[i]
	}
	return out
}

// measureMemoryAndRestart measures the memory of the managers and the time from killing all of them
// to the next accepted write.
func (b *bench) measureMemoryAndRestart(ctx context.Context, g *benchgrid.Grid) error {
	var sizes []float64
	for _, m := range g.Managers {
		resident, err := m.Resident()
		if err != nil {
			return err
		}
		sizes = append(sizes, resident)
	}

	b.report.Add("  resident memory of a manager", "MiB", report.Goal{Max: 1536}, sizes...)
	took, err := g.RestartAll(ctx)
	if err != nil {
		return err
	}

	b.report.Add("  kill -9 of all, to the next write", "s", report.Goal{Max: 10}, took)
	return nil
}

// newWriteLoad returns a load that creates clients.
func newWriteLoad(g *benchgrid.Grid, what string) *load.Load {
	var created atomic.Int64
	return &load.Load{
		Name:    "writes with " + what,
		Clients: 8,
		Request: func(int, int) string {
			return g.RawRequest(http.MethodPost, "/v1/clients",
				fmt.Sprintf(`{"name":"w-%d-%d"}`, time.Now().Unix(), created.Add(1)))
		},
	}
}
