package health_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func endJobs(t *testing.T, env *resttest.Env, kind fsm.JobKind, results ...fsm.Outcome) {
	t.Helper()
	for _, out := range results {
		id := fmt.Sprint(kind, env.Current().Jobs.Count("kind", string(kind)))
		env.Tick(time.Minute)
		env.Must(t, "plan:maintain", &command.CreateJob{ID: id, Kind: kind, Repository: "r1"})
		env.Must(t, "plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "n1"})
		env.Must(t, "node:n1", &command.FinishJob{ID: id, Attempt: 1, Outcome: out})
	}
}

func maintenanceScenes() []scene {
	return []scene{{
		name:  "prunes and copies have no room",
		kinds: []string{"maintenance_failing", "copy_failed"},
		do: func(t *testing.T, env *resttest.Env) {
			full := fsm.Outcome{Status: fsm.Failed, Error: "no room on the storage", Cause: fsm.CauseDiskFull}
			endJobs(t, env, fsm.PruneJob, full, full)

			full.Copy = &fsm.CopyReport{Full: true}
			resttest.TwoStorages(t, env, full, full, full)
		},
	}}
}

func TestTwoFailuresOfMaintenanceRaiseOneAlert(t *testing.T) {
	env := resttest.Populated(t)
	good, bad := fsm.Outcome{Status: fsm.Succeeded}, fsm.Outcome{Status: fsm.Failed, Error: "wrong clock"}

	for i, step := range []struct {
		kind fsm.JobKind
		out  fsm.Outcome
		want string
	}{
		{fsm.PruneJob, bad, ""},
		{fsm.VerifyJob, bad, ""},
		{fsm.PruneJob, bad, "The last 2 prunes failed: wrong clock"},
		{fsm.VerifyJob, bad, "The last 2 prunes failed"},
		{fsm.PruneJob, good, "The last 2 verifications failed"},
		{fsm.VerifyJob, good, ""},
		{fsm.PruneJob, bad, ""},
	} {
		endJobs(t, env, step.kind, step.out)
		got := env.Ask(t, "GET", "/v1/alerts", "").Body.String()
		if strings.Count(got, `"maintenance_failing"`) != min(1, len(step.want)) || !strings.Contains(got, step.want) {
			t.Errorf("step %d: got %s, want %q", i, got, step.want)
		}
	}
}
