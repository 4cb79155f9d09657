package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
)

// tinySample is the number of clients that back up in a round. No repository stays open until its next backup.
const tinySample = 100

// measureTiny measures what a backup of five small, changed files costs a backup manager with many clients.
func (b *bench) measureTiny(ctx context.Context) error {
	dir, err := b.tempDir("")
	if err != nil {
		return err
	}

	clients := max(b.clients/20, 1)
	shape := benchgrid.Shape{Managers: 1, BackupManagers: 1, Storages: 1}

	return b.versusEarlier(ctx, shape, func(g *benchgrid.Grid, name string) ([]float64, error) {
		err := process.ForEachParallel(clients, func(i int) error {
			name := fmt.Sprint("tiny-", i)
			task := taskOf(name, name, dir)

			return cmp.Or(g.Call(ctx, http.MethodPost, "/v1/clients", fields{"name": name}, nil),
				g.Call(ctx, http.MethodPost, "/v1/tasks", task, nil))
		})

		costs := make([]float64, 1+b.rounds)
		count := clients // each needs a first backup
		for round := 0; err == nil && round <= b.rounds; round++ {
			costs[round], err = tinyRound(ctx, &backupGrid{Grid: g}, dir, count)
			count = min(clients, tinySample)
		}

		b.add("CPU of a tiny backup, "+name, "ms", costs[1:]...)
		b.add("  of a first one", "ms", costs[0])

		return costs[1:], err
	})
}

// tinyRound returns the milliseconds of CPU time for each backup.
func tinyRound(ctx context.Context, g *backupGrid, dir string, clients int) (float64, error) {
	if err := changeTinyFiles(dir); err != nil {
		return 0, err
	}

	before, beforeErr := process.CPU(g.BackupManagers()...)
	err := process.ForEachParallel(clients, func(i int) error {
		_, err := g.backUp(ctx, fmt.Sprint("tiny-", i))
		return err
	})
	after, afterErr := process.CPU(g.BackupManagers()...)

	return (after - before).Seconds() * 1000 / float64(clients), cmp.Or(err, beforeErr, afterErr)
}

func changeTinyFiles(dir string) error {
	for i := range 5 {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(i)), fmt.Append(nil, i, time.Now()), 0o600); err != nil {
			return err
		}
	}

	return nil
}
