package main

import (
	"cmp"
	"context"
	"errors"

	"bcm/internal/test/bcmbench/benchgrid"
)

const maxLargeStateMiB = 1300

// measureRestart kills all managers of a grid with a large state.
func (b *bench) measureRestart(ctx context.Context) error {
	return b.versusEarlier(ctx, largeStateShape, func(g *benchgrid.Grid, name string) (times []float64, _ error) {
		if err := g.Grow(ctx, b.largeSize()); err != nil {
			return nil, err
		}

		for range b.rounds {
			seconds, err := g.RestartAll(ctx)
			if err != nil {
				return nil, err
			}
			times = append(times, seconds)
		}

		idleErr := awaitIdle(ctx, g)
		memory, err := peakMemory(g)
		cpu, cpuErr := g.CPU()

		b.add("next write after kill -9 of all managers, "+name, "s", times...)
		b.add("  CPU of a manager until it is idle", "s", cpu.Seconds()/float64(len(g.Managers)))
		b.add("  most memory of a manager", "MiB", memory).atMost(maxLargeStateMiB)

		return times, cmp.Or(idleErr, err, cpuErr, b.measureOneRestart(ctx, g))
	})
}

func (b *bench) measureOneRestart(ctx context.Context, g *benchgrid.Grid) error {
	var times []float64
	for range b.rounds {
		seconds, err := g.RestartFollower(ctx)
		if err = errors.Join(err, awaitIdle(ctx, g)); err != nil {
			return err
		}
		times = append(times, seconds)
	}

	b.add("  first answer after kill -9 of one follower", "s", times...)
	return nil
}

// peakMemory returns the most that any manager has needed since its start, in MiB.
func peakMemory(g *benchgrid.Grid) (most float64, err error) {
	for _, m := range g.Managers {
		peak, peakErr := m.PeakResident()
		most, err = max(most, peak), errors.Join(err, peakErr)
	}

	return most, err
}
