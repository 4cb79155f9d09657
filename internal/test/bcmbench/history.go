package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
)

const (
	youngRuns     = 10 // before the sample of a young task
	historySample = 20 // runs
)

// measureHistory compares a tiny run of a task that has run very often with one of a young task.
func (b *bench) measureHistory(ctx context.Context) error {
	return b.compareWithYoung(ctx, fmt.Sprint("after ", b.runs, " runs"), func(old *tinyTask) error {
		if _, err := old.cost(ctx, b.runs-youngRuns); err != nil {
			return err
		}

		begin := time.Now()
		err := old.grid.Call(ctx, http.MethodGet, "/v1/clients/"+old.client+"/files?name=nothing", nil, nil)
		b.add("first search in all its backups", "s", time.Since(begin).Seconds())

		return err
	})
}

// measureChunks compares a tiny run in a repository with very many chunks with one in an empty repository.
func (b *bench) measureChunks(ctx context.Context) error {
	const bytesPerFile = 24 // enough to make them differ, and too little for a large file

	dir, err := b.tempDir(benchgrid.MemoryDir())
	if err != nil {
		return err
	}

	files := b.unchangedFiles * 6 / 5 // a sixth are duplicates
	if _, err := generateTree(dir, files, int64(files*bytesPerFile)); err != nil {
		return err
	}

	return b.compareWithYoung(ctx, fmt.Sprint("beside ", b.unchangedFiles, " chunks"), func(old *tinyTask) error {
		task := taskOf("many", old.client, dir)
		if err := old.grid.Call(ctx, http.MethodPost, "/v1/tasks", task, nil); err != nil {
			return err
		}

		_, err := old.grid.backUp(ctx, "many")
		return err
	})
}

// compareWithYoung lets a task age, and then take turns with new ones.
func (b *bench) compareWithYoung(ctx context.Context, age string, grow func(*tinyTask) error) error {
	shape := benchgrid.Shape{Managers: 1, BackupManagers: 1, Storages: 1}

	return b.versusEarlier(ctx, shape, func(g *benchgrid.Grid, name string) ([]float64, error) {
		grid := &backupGrid{Grid: g}
		old, err := b.newTinyTask(ctx, grid)
		if err == nil {
			err = grow(old)
		}
		if err != nil {
			return nil, err
		}

		olds, youngs := make([]float64, b.rounds), make([]float64, b.rounds)
		for round := range b.rounds {
			young, err := b.newTinyTask(ctx, grid)
			if err != nil {
				return nil, err
			}

			var oldErr error
			youngs[round], err = young.cost(ctx, min(b.runs, historySample))
			olds[round], oldErr = old.cost(ctx, min(b.runs, historySample))
			if err := cmp.Or(err, oldErr); err != nil {
				return nil, err
			}
		}

		b.add("CPU of a tiny run "+age+", "+name, "ms", olds...)
		b.add("  in a young repository", "ms", youngs...)
		b.addRatio("  ratio", olds, youngs).atMost(2)

		return olds, nil
	})
}

// tinyTask backs up five small files that change before each run.
type tinyTask struct {
	grid              *backupGrid
	client, name, dir string
}

// newTinyTask returns the task of a new client, after its first runs.
func (b *bench) newTinyTask(ctx context.Context, g *backupGrid) (t *tinyTask, err error) {
	t = &tinyTask{grid: g}
	if t.dir, err = b.tempDir(""); err != nil {
		return nil, err
	}
	if t.name, err = g.addTask(ctx, t.dir); err != nil {
		return nil, err
	}

	t.client = g.newestClient()
	_, err = t.cost(ctx, min(b.runs, youngRuns))

	return t, err
}

// cost runs the task, and returns the milliseconds of CPU time that backup manager and storage need for each run.
func (t *tinyTask) cost(ctx context.Context, runs int) (float64, error) {
	before, err := process.CPU(t.grid.Nodes...)
	for run := 0; err == nil && run < runs; run++ {
		if err = changeTinyFiles(t.dir); err == nil {
			_, err = t.grid.backUp(ctx, t.name)
		}
	}

	after, afterErr := process.CPU(t.grid.Nodes...)

	return (after - before).Seconds() * 1000 / float64(runs), cmp.Or(err, afterErr)
}
