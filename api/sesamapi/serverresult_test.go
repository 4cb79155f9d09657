package sesamapi_test

import (
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// A result in an unknown state is listed, raises an alert, and is no success in the statistics.
func TestUnknownResultsOfServers(t *testing.T) {
	env := resttest.Populated(t)
	env.AddServer(t, "v1", "sesam-1")
	env.Tick(time.Hour) // the alerts of a new server wait for the first read of its results

	succeeded := func() any {
		backups, _ := env.Want(t, 200, "GET", "/v1/stats", "")["backups"].(map[string]any)
		byStatus, _ := backups["by_status"].(map[string]any)
		return byStatus["succeeded"]
	}

	before := succeeded()

	task := fsm.Observed{Name: "far", State: "unknown", Facts: fsm.Facts{Enabled: true}}
	result := fsm.Observed{
		Name:   "SF1",
		Parent: "far",
		State:  "unknown",
		Facts:  fsm.Facts{Comment: "state d"},
	}

	env.Must(t, "node:"+resttest.MonitorOf(t, env, "v1"),
		&command.ObserveObjects{Server: "v1", Kind: fsm.ServerTask, Objects: []fsm.Observed{task}},
		&command.ObserveObjects{Server: "v1", Kind: fsm.ServerResult, Objects: []fsm.Observed{result}})

	env.Want(t, 201, "POST", "/v1/backups", `{"task":"far"}`) // a new run must not hide the result

	for path, want := range map[string]string{
		"/v1/backups?status=unknown": `"error":"state d"`,
		"/v1/alerts":                 "task far on sesam-1 may not be backed up",
	} {
		if got := env.Ask(t, "GET", path, "").Body.String(); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s in it", path, got, want)
		}
	}

	if got := succeeded(); got != before {
		t.Errorf("got %v successes, want %v", got, before)
	}
}
