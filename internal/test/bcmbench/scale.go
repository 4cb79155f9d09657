package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
)

const backupsPerNode = 3

// measureScale gives each simulated node the same work, in grids of growing size.
func (b *bench) measureScale(ctx context.Context) error {
	for nodes := min(10, b.nodes); ; nodes = min(nodes*10, b.nodes) {
		if err := b.measureThroughput(ctx, nodes); err != nil {
			return fmt.Errorf("with %d nodes: %w", nodes, err)
		}
		if nodes == b.nodes {
			return nil
		}
	}
}

// measureThroughput measures a grid from the start of its first backup to the end of its last one.
// Ideally that takes as long as the backups of a single node.
func (b *bench) measureThroughput(ctx context.Context, nodes int) error {
	g, err := b.startSimulated(ctx, nodes, 1)
	if err != nil {
		return err
	}

	err = process.ForEachParallel(backupsPerNode*nodes, func(i int) error {
		source := fields{"paths": []string{fmt.Sprint("/srv/", i)}}
		backup := fields{"client": benchgrid.SimulatedClient, "source": source}

		return g.Call(ctx, http.MethodPost, "/v1/backups", backup, nil)
	})
	if err != nil {
		return err
	}

	all, err := g.AwaitBackups(ctx, backupsPerNode*nodes)
	if err != nil {
		return err
	}

	first := slices.MinFunc(all, func(x, y benchgrid.Run) int { return x.StartedAt.Compare(y.StartedAt) })
	last := slices.MaxFunc(all, func(x, y benchgrid.Run) int { return x.FinishedAt.Compare(y.FinishedAt) })
	share := backupsPerNode * b.simulatedTime.Seconds() / last.FinishedAt.Sub(first.StartedAt).Seconds()
	b.add(fmt.Sprintf("used share of the total speed of %d simulated nodes", nodes), "%", 100*share)

	return g.Stop() // so that it doesn't slow the next one down
}
