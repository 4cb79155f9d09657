package chaos

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"bcm/backoff"
)

const writePause = 50 * time.Millisecond

// writeSchedules creates disabled schedules until ctx ends, and returns the names of those that the
// cluster has acknowledged. They cause no other work.
func (c *chaos) writeSchedules(ctx context.Context) (acknowledged []string) {
	for i := 0; backoff.Sleep(ctx, writePause) == nil; i++ {
		name := fmt.Sprintf("write-%d", i)
		schedule := map[string]any{"name": name, "cron": "0 3 * * *", "enabled": false}

		if err := c.grid.Call(ctx, http.MethodPost, "/v1/schedules", schedule, nil); err == nil {
			acknowledged = append(acknowledged, name)
		}
	}

	return acknowledged
}

// checkWrites checks that the cluster has every write that it has acknowledged.
func (v *verdict) checkWrites(ctx context.Context) error {
	schedules, err := listAll[struct{ Name string }](ctx, v.run.grid, "/v1/schedules?consistent=true")
	if err != nil {
		return err
	}

	present := make(map[string]bool)
	for _, s := range schedules {
		present[s.Name] = true
	}

	v.compareWrites(v.run.acknowledged, present)

	return nil
}

func (v *verdict) compareWrites(acknowledged []string, present map[string]bool) {
	if len(acknowledged) == 0 {
		v.addProblem(&v.stuck, "the cluster has acknowledged no write")
	}

	for _, name := range acknowledged {
		if !present[name] {
			v.addProblem(&v.lostWrites, "the acknowledged write of schedule %s is lost", name)
		}
	}
}
