package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
)

const serverNights = 30

// overviewPaths are the requests of the overview that depend on the number of tasks.
var overviewPaths = []string{"/v1/stats", "/v1/protection?limit=100", "/v1/alerts", "/v1/history?days=30"}

// measureServerWatch measures what it costs to judge the tasks of many large SEP sesam servers.
func (b *bench) measureServerWatch(ctx context.Context) error {
	g, err := b.startGrid(ctx, benchgrid.Shape{Managers: 3})
	if err != nil {
		return err
	}

	before, err := largestManager(g, (*process.Process).Resident)
	if err != nil {
		return err
	}

	begin := time.Now()
	for i := range b.servers {
		err := g.AddServer(ctx, fmt.Sprint("sesam-", i), "--strict="+strconv.FormatBool(i%2 == 1),
			"--tasks", strconv.Itoa(b.serverTasks), "--nights", strconv.Itoa(serverNights))
		if err != nil {
			return err
		}
	}

	if err := b.awaitJudged(ctx, g); err != nil {
		return err
	}

	b.add(fmt.Sprintf("%d servers with %d tasks each are added and judged", b.servers, b.serverTasks), "s",
		time.Since(begin).Seconds())
	if err := errors.Join(b.measureServerFailures(ctx, g), b.measureServerTraffic(ctx, g, begin)); err != nil {
		return err
	}

	peak, err := largestManager(g, (*process.Process).PeakResident)
	b.add("further memory of a manager, at its peak", "MiB", peak-before)
	return err
}

func largestManager(g *benchgrid.Grid, memory func(*process.Process) (float64, error)) (most float64, err error) {
	for _, m := range g.Managers {
		mib, failure := memory(m.Process)
		most, err = max(most, mib), errors.Join(err, failure)
	}

	return most, err
}

// awaitJudged waits until the clients of all tasks are protected.
func (b *bench) awaitJudged(ctx context.Context, g *benchgrid.Grid) error {
	const tasksPerClient = 4

	want := b.servers * ((b.serverTasks + tasksPerClient - 1) / tasksPerClient)
	return process.Retry(ctx, 15*time.Minute, 2*time.Second, func() error {
		var list struct{ Total int }
		err := g.Call(ctx, http.MethodGet, "/v1/protection?status=protected&limit=1", nil, &list)
		if err == nil && list.Total != want {
			err = fmt.Errorf("%d of %d clients are protected", list.Total, want)
		}

		return err
	})
}

// measureServerFailures lets a task fail on each server, and asks for the overview until all have their alerts.
func (b *bench) measureServerFailures(ctx context.Context, g *benchgrid.Grid) error {
	var shown, answered []float64
	for round := range min(b.rounds, b.serverTasks) {
		begin, result := time.Now(), fields{"task": fmt.Sprintf("task-%05d", round), "state": "ERROR"}
		for _, s := range g.Servers {
			if err := s.Call(ctx, http.MethodPost, "/sesamsim/v1/api/backups/create", result, nil); err != nil {
				return err
			}
		}

		err := process.Retry(ctx, 5*time.Minute, 2*time.Second, func() error {
			asked := time.Now()
			err := process.ForEachParallel(len(overviewPaths), func(i int) error {
				return g.Call(ctx, http.MethodGet, overviewPaths[i], nil, nil)
			})
			answered = append(answered, time.Since(asked).Seconds()*1000)

			return errors.Join(err, checkFailures(ctx, g, (round+1)*b.servers))
		})
		if err != nil {
			return err
		}

		shown = append(shown, time.Since(begin).Seconds())
	}

	b.add("a failure on each server has its alert", "s", shown...)
	b.add("the overview answers meanwhile", "ms", answered...)
	return nil
}

func checkFailures(ctx context.Context, g *benchgrid.Grid, missing int) error {
	var alerts struct{ Items []struct{ Kind string } }
	err := g.Call(ctx, http.MethodGet, "/v1/alerts", nil, &alerts)
	for _, a := range alerts.Items {
		if a.Kind == "backup_failed" {
			missing--
		}
	}

	if err == nil && missing != 0 {
		err = fmt.Errorf("%d failures have no alert", missing)
	}

	return err
}

// measureServerTraffic measures what the servers have sent, with the first read of all their results.
func (b *bench) measureServerTraffic(ctx context.Context, g *benchgrid.Grid, begin time.Time) error {
	select {
	case <-time.After(time.Until(begin.Add(b.watchTime))):
	case <-ctx.Done():
	}

	var rates []float64
	for _, s := range g.Servers {
		var status struct {
			Sent float64 `json:"bytes_sent"`
		}
		if err := s.Call(ctx, http.MethodGet, "/sesamsim/v1/status", nil, &status); err != nil {
			return err
		}

		rates = append(rates, status.Sent/1000/time.Since(s.AddedAt).Seconds())
	}

	b.add("a server sends, from its first read on", "kB/s", rates...)
	return nil
}
