package benchgrid

import (
	"context"
	"fmt"
	"net/http"

	"bcm/internal/bcmbench/process"
)

// idleSchedule starts nothing while a benchmark runs.
const idleSchedule = "idle"

// Enrol adds clients with a simulated agent and a scheduled task each, until there are as many as
// requested, and waits until all are online.
func (c *SimulatedGrid) Enrol(ctx context.Context, clients int) error {
	if c.simulatedNodes == 0 {
		schedule := map[string]any{"name": idleSchedule, "cron": "0 0 29 2 *"}
		if err := c.Leader.Call(ctx, http.MethodPost, "/v1/schedules", schedule, nil); err != nil {
			return err
		}
	}

	return c.grow(ctx, clients, "backup-client", func(more int) ([]string, error) { return c.enrolClients(ctx, more) })
}

// enrolClients returns join tokens for the agents of new clients.
func (c *SimulatedGrid) enrolClients(ctx context.Context, clients int) ([]string, error) {
	tokens := make([]string, clients)
	return tokens, process.ForEachParallel(clients, func(i int) error {
		var created struct{ Token string }
		client := fmt.Sprintf("client-%d", c.simulatedNodes+i+1)
		err := c.Leader.Call(ctx, http.MethodPost, "/v1/clients/"+client+"/enroll",
			map[string]any{"task": map[string]any{"schedule": idleSchedule}}, &created)
		tokens[i] = created.Token

		return err
	})
}
