package main

import (
	"context"
	"net/http"
	"time"

	"bcm/internal/test/bcmbench/benchgrid"
)

// measureFailover measures the time until the next accepted write, after the leader was killed and
// after a planned change.
func (b *bench) measureFailover(ctx context.Context) error {
	g, err := b.startGrid(ctx, benchgrid.Shape{Managers: 3})
	if err != nil {
		return err
	}

	var killed, planned []float64
	for range b.trials {
		took, err := handOver(ctx, g)
		if err != nil {
			return err
		}

		planned = append(planned, 1000*took.Seconds())
		if took, err = killLeader(ctx, g); err != nil {
			return err
		}

		killed = append(killed, took.Seconds())
	}

	b.add("next write after kill -9 of the leader", "s", killed...)
	b.add("next write after a planned change of the leader", "ms", planned...)

	return nil
}

// killLeader returns the time from killing the leader to the next accepted write. Then it restarts
// the killed manager.
func killLeader(ctx context.Context, g *benchgrid.Grid) (time.Duration, error) {
	leader, err := g.Leader(ctx)
	if err != nil {
		return 0, err
	}

	begin := time.Now()
	if err := leader.Kill(ctx); err != nil {
		return 0, err
	}
	if err := g.AwaitWrite(ctx, g.OtherManagers(leader)); err != nil {
		return 0, err
	}

	took := time.Since(begin)
	return took, leader.Start()
}

// handOver returns the time from a planned change of the leader to the next accepted write.
func handOver(ctx context.Context, g *benchgrid.Grid) (time.Duration, error) {
	leader, err := g.Leader(ctx)
	if err != nil {
		return 0, err
	}

	begin := time.Now()
	if err := leader.Call(ctx, http.MethodPost, "/v1/cluster/transfer-leadership", fields{}, nil); err != nil {
		return 0, err
	}

	err = g.AwaitWrite(ctx, g.Managers)
	return time.Since(begin), err
}
