package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"bcm/internal/bcmbench/report"
)

// measureScaleOut backs up one client with one, two and four backup managers that share a
// repository. All run on this machine, so more of them aren't faster. The total CPU time and
// the wait before each start show the overhead of having more.
func (b *bench) measureScaleOut(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp("", "bcmbench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	t, err := generateTree(filepath.Join(dir, "tree"), b.files, b.mib<<20)
	if err != nil {
		return err
	}

	b.report.Note(fmt.Sprintf("scale-out: %d files of %d MiB, one repository", len(t.files), t.bytes>>20))
	var alone float64
	for _, n := range []int{1, 2, 4} {
		perGiB, err := b.measureBackupManagers(ctx, t, n)
		if err != nil {
			return fmt.Errorf("with %d backup managers: %w", n, err)
		}

		if n == 1 {
			alone = perGiB
		} else {
			b.report.Add("  CPU, relative to one", "x", report.Goal{}, perGiB/alone)
		}
	}

	return nil
}

// measureBackupManagers measures first backups by n backup managers at once and returns the median
// of the CPU seconds per GiB.
func (b *bench) measureBackupManagers(ctx context.Context, t *tree, n int) (median float64, err error) {
	s, err := b.startBackupGrid(ctx, n)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()

	o := &bcmContender{
		backupGrid: s,
		sources:    t.split(n),
		pinToNodes: true,
	}

	gib := float64(t.bytes) / (1 << 30)
	var cpu, manager, wall, waits, shares []float64
	for round := range b.rounds {
		if err := o.Reset(ctx, round); err != nil {
			return 0, err
		}

		took, err := o.Backup(ctx)
		if err != nil {
			return 0, err
		}
		if o.nodesUsed() != n {
			return 0, fmt.Errorf("only %d of them were used", o.nodesUsed())
		}

		cpu = append(cpu, took.CPU.Seconds()/gib)
		manager = append(manager, o.managerCPU.Seconds()/gib)
		wall = append(wall, took.Wall.Seconds())
		var waited, all time.Duration
		for _, w := range o.latestBackups {
			waited += w.StartedAt.Sub(w.CreatedAt)
			all += w.FinishedAt.Sub(w.CreatedAt)
		}

		waits = append(waits, 1000*waited.Seconds()/float64(n))
		shares = append(shares, 100*waited.Seconds()/all.Seconds())
	}

	what := fmt.Sprintf("backup managers: %d, ", n)
	b.report.Add(what+"CPU of agents and storage", "s/GiB", report.Goal{}, cpu...)
	b.report.Add(what+"CPU of the manager", "s/GiB", report.Goal{}, manager...)
	b.report.Add(what+"wall", "s", report.Goal{}, wall...)
	b.report.Add(what+"request to start", "ms", report.Goal{}, waits...)
	b.report.Add(what+"share of the time", "%", report.Goal{}, shares...)

	return report.Median(cpu), nil
}
