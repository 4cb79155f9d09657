package benchgrid

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"bcm/internal/test/bcmbench/process"
)

// probeClient is the client that [Grid.AwaitWrite] changes. Each grid has it.
const probeClient = "probe"

// RestartAll kills and restarts all managers and returns the seconds until a write was
// accepted.
func (g *Grid) RestartAll(ctx context.Context) (float64, error) {
	begin := time.Now()
	if err := g.killAll(ctx); err != nil {
		return 0, err
	}
	if err := g.startAll(); err != nil {
		return 0, err
	}

	err := g.AwaitWrite(ctx, g.Managers)
	return time.Since(begin).Seconds(), err
}

// RestartFollower kills one manager, and returns the seconds until it answers from its own state again. It has the
// cores to itself, as on a machine of its own.
func (g *Grid) RestartFollower(ctx context.Context) (float64, error) {
	leader, err := g.Leader(ctx)
	if err != nil {
		return 0, err
	}

	m := g.OtherManagers(leader)[0]
	if err := m.Kill(ctx); err != nil {
		return 0, err
	}

	begin := time.Now()
	if err := m.Start(); err != nil {
		return 0, err
	}

	err = process.Retry(ctx, process.StartTimeout, 10*time.Millisecond, func() error {
		return m.Call(ctx, http.MethodGet, "/v1/clients/"+probeClient, nil, nil)
	})

	return time.Since(begin).Seconds(), err
}

func (g *Grid) killAll(ctx context.Context) error {
	return process.ForEachParallel(len(g.Managers), func(i int) error { return g.Managers[i].Kill(ctx) })
}

func (g *Grid) startAll() error {
	for _, m := range g.Managers {
		if err := m.Start(); err != nil {
			return err
		}
	}

	return nil
}

// AwaitWrite tries the managers in turn, each with a short deadline, until one has accepted a
// change.
func (g *Grid) AwaitWrite(ctx context.Context, managers []*Manager) error {
	change := map[string]any{"labels": map[string]string{"at": time.Now().String()}}

	return process.Retry(ctx, process.StartTimeout, time.Millisecond, func() (err error) {
		for _, m := range managers {
			once, done := context.WithTimeout(ctx, 3*time.Second)
			err = m.Call(once, http.MethodPatch, "/v1/clients/"+probeClient, change, nil)
			done()

			if err == nil {
				return nil
			}
		}

		return fmt.Errorf("no write was accepted: %w", err)
	})
}
