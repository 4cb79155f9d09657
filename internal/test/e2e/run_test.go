package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"bcm/pki"
)

// shownRun is a backup or job as the API returns it.
type shownRun struct {
	ID, Status, Node, Error string
	Repository              string
	Task, Snapshot          string
	Attempt                 int
	WaitsFor                json.RawMessage `json:"waits_for"`
	Progress                struct{ Files, Bytes int64 }
	Stats                   struct{ Files, Bytes int64 }
}

// waitFor waits until a backup or job has one of the states.
func (g *testGrid) waitFor(path string, states ...string) (r shownRun) {
	g.t.Helper()
	g.eventually(path+" becomes "+strings.Join(states, " or "), func() error {
		r = shownRun{}
		if err := g.call(http.MethodGet, path, nil, &r); err != nil {
			return err
		}
		if slices.Contains(states, r.Status) {
			return nil
		}
		if slices.Contains([]string{"failed", "cancelled", "succeeded"}, r.Status) {
			g.t.Fatalf("%s is %s: %s", path, r.Status, r.Error)
		}

		return fmt.Errorf("it is %s in attempt %d on %s: %s%s", r.Status, r.Attempt, r.Node, r.Error, r.WaitsFor)
	})

	return r
}

// newTask creates a client, and a task that backs up source, and returns the task's name.
func (g *testGrid) newTask(source string) string {
	g.t.Helper()
	id := pki.NewID()[:8]
	g.mustCall(http.MethodPost, "/v1/clients", object{"name": "client-" + id}, nil)

	task := object{"name": "task-" + id, "client": "client-" + id, "source": object{"paths": []string{source}}}
	err := g.call(http.MethodPost, "/v1/tasks", task, nil)
	refusal, isRefused := errors.AsType[*problem](err)
	if isRefused && refusal.Status == http.StatusConflict { // released versions don't ask, and don't know this field
		task["allow_overlap"] = true
		err = g.call(http.MethodPost, "/v1/tasks", task, nil)
	}
	check(g.t, err)

	return "task-" + id
}

// backup starts a backup and returns its API path.
func (g *testGrid) backup(task string) (path string) {
	g.t.Helper()
	var b shownRun
	g.mustCall(http.MethodPost, "/v1/backups", object{"task": task}, &b)
	return "/v1/backups/" + b.ID
}
