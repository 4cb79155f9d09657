package main

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/load"
	"bcm/internal/bcmbench/report"
)

// measureFailover measures the time from killing the leader to the next accepted write, then
// restarts the killed manager.
func (b *bench) measureFailover(ctx context.Context) error {
	g, err := b.gridWithLoadObjects(ctx)
	if err != nil {
		return err
	}

	var gaps []float64
	for range b.trials {
		leader, err := g.Leader(ctx, true)
		if err != nil {
			return err
		}

		begin := time.Now()
		if err := leader.Kill(ctx); err != nil {
			return err
		}
		if err := g.AwaitWrite(ctx, g.OtherManagers(leader)); err != nil {
			return err
		}

		gaps = append(gaps, time.Since(begin).Seconds())
		if err := leader.Start(); err != nil {
			return err
		}
	}

	b.report.Add("kill -9 of the leader to the next write", "s", report.Goal{Max: 0.7, Worst: 1.0}, gaps...)
	return nil
}

// measureHandover measures the time from a planned transfer of leadership to the next accepted
// write.
func (b *bench) measureHandover(ctx context.Context) error {
	g, err := b.gridWithLoadObjects(ctx)
	if err != nil {
		return err
	}

	var took []float64
	for range b.trials {
		leader, err := g.Leader(ctx, true)
		if err != nil {
			return err
		}

		begin := time.Now()
		err = leader.Call(ctx, http.MethodPost, "/v1/cluster/transfer-leadership", map[string]any{}, nil)
		if err != nil {
			return err
		}
		if err := g.AwaitWrite(ctx, g.Managers); err != nil {
			return err
		}

		took = append(took, float64(time.Since(begin).Microseconds())/1000)
	}

	b.report.Add("planned handover to the next write", "ms", report.Goal{Max: 50}, took...)
	return nil
}

// measureRestart kills and restarts all managers of a grid with many objects and measures the
// time until a write is accepted.
func (b *bench) measureRestart(ctx context.Context) error {
	g, err := b.gridWithLoadObjects(ctx)
	if err != nil {
		return err
	}
	if err := fillWithClients(ctx, g, b.objects); err != nil {
		return err
	}

	var took []float64
	for range b.rounds {
		if _, err := g.Leader(ctx, true); err != nil {
			return err
		}

		seconds, err := g.RestartAll(ctx)
		if err != nil {
			return err
		}

		took = append(took, seconds)
	}

	b.report.Add(
		fmt.Sprintf("kill -9 of all, with %d objects, to the next write", b.objects),
		"s",
		report.Goal{Max: 0.7},
		took...,
	)

	return nil
}

// fillWithClients creates clients until there are about that many objects. Each client comes with a
// repository.
func fillWithClients(ctx context.Context, g *benchgrid.Grid, objects int) error {
	for created := 0; created < objects/2; {
		l := &load.Load{Name: "filling the grid", Clients: 64}
		var mu sync.Mutex
		l.Request = func(int, int) string {
			mu.Lock()
			defer mu.Unlock()
			created++
			return g.RawRequest(http.MethodPost, "/v1/clients", fmt.Sprintf(`{"name":"many-%d"}`, created))
		}
		if err := l.Round(ctx, g, time.Second); err != nil {
			return err
		}
	}

	return nil
}
