package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/process"
	"bcm/internal/bcmbench/report"
)

// Parameters of the simulated nodes. Each backup takes so long that one machine can keep a
// thousand nodes busy.
const (
	scaleSpeed     = 1 << 20
	scaleSize      = 40 << 20
	backupsPerNode = 3
)

// measureScale runs the same work per node on grids of growing size and compares the throughput
// with the theoretical maximum.
func (b *bench) measureScale(ctx context.Context) error {
	for nodes := min(10, b.nodes); ; nodes = min(nodes*10, b.nodes) {
		share, rate, err := b.measureThroughput(ctx, nodes)
		if err != nil {
			return fmt.Errorf("with %d nodes: %w", nodes, err)
		}

		b.report.Add(fmt.Sprintf("throughput of %d simulated nodes of 1 MiB/s", nodes), "MiB/s", report.Goal{}, rate)
		b.report.Add("  share of what they could do", "%", report.Goal{Min: 90}, 100*share)
		if nodes == b.nodes {
			return nil
		}
	}
}

// measureThroughput measures a grid with that many nodes, from the start of the first backup to the
// end of the last one. Ideally that takes as long as the backups of a single node. share is
// the fraction of the ideal throughput that the grid reaches, and rate the throughput in MiB/s.
func (b *bench) measureThroughput(ctx context.Context, nodes int) (share, rate float64, err error) {
	c, err := benchgrid.StartSimulated(ctx, b.bcm, benchgrid.Simulation{
		Nodes: nodes,
		Slots: 1,
		Speed: scaleSpeed,
		Size:  scaleSize,
	})
	if err != nil {
		return 0, 0, err
	}
	defer func() { err = cmp.Or(err, c.Stop()) }()

	backupCount := backupsPerNode * nodes
	err = process.ForEachParallel(backupCount, func(i int) error {
		source := map[string]any{"paths": []string{fmt.Sprintf("/srv/%d", i)}}
		backup := map[string]any{"client": "crowd", "source": source}

		return c.Leader.Call(ctx, http.MethodPost, "/v1/backups", backup, nil)
	})
	if err != nil {
		return 0, 0, err
	}

	ideal := time.Duration(backupsPerNode*scaleSize/scaleSpeed) * time.Second
	all, err := c.AwaitBackups(ctx, backupCount, 10*ideal, benchgrid.BackupTimes.Finished)
	if err != nil {
		return 0, 0, err
	}

	first, last := *all[0].StartedAt, *all[0].FinishedAt
	for _, r := range all {
		if r.StartedAt.Before(first) {
			first = *r.StartedAt
		}
		if r.FinishedAt.After(last) {
			last = *r.FinishedAt
		}
	}

	took := last.Sub(first)
	return ideal.Seconds() / took.Seconds(), float64(backupCount) * scaleSize / (1 << 20) / took.Seconds(), nil
}
