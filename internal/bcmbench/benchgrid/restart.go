package benchgrid

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"bcm/internal/backoff"
)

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

func (g *Grid) killAll(ctx context.Context) error {
	for _, m := range g.Managers {
		if err := m.Kill(ctx); err != nil {
			return err
		}
	}

	return nil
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
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	change := map[string]any{"labels": map[string]string{"at": time.Now().String()}}
	var last error
	for ctx.Err() == nil {
		for _, m := range managers {
			once, done := context.WithTimeout(ctx, 3*time.Second)
			last = m.Call(once, http.MethodPatch, "/v1/clients/load-0", change, nil)
			done()

			if last == nil {
				return nil
			}
		}

		if err := backoff.Sleep(ctx, time.Millisecond); err != nil {
			break
		}
	}

	return fmt.Errorf("no write was accepted within a minute: %w", last)
}
