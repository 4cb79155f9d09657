package health_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// begin returns the grid in which a scene plays. Two alerts occur only with the data of an earlier release.
func (s scene) begin(t *testing.T) *resttest.Env {
	switch {
	case slices.Contains(s.kinds, "sync_review"):
		return takenOverByNames(t)
	case slices.Contains(s.kinds, "storages_uneven"):
		return resttest.Migrated(t, 13, func(*resttest.Env) {})
	}

	return resttest.Populated(t)
}

// takenOverByNames returns a grid that has run [takeOverByNames] in the last format without pairings.
func takenOverByNames(t *testing.T) *resttest.Env {
	return resttest.Migrated(t, 14, func(old *resttest.Env) { takeOverByNames(t, old) })
}

// takeOverByNames takes over two servers that both have a user mueller.
func takeOverByNames(t *testing.T, env *resttest.Env) {
	for _, name := range []string{"sesam-1", "sesam-2"} {
		s := env.WatchServer(t, name)
		s.Observe(fsm.ServerUser,
			fsm.Observed{Name: "mueller", Remote: "7", Facts: fsm.Facts{Enabled: true, Groups: []string{"ADMIN"}}})
		s.Observe(fsm.ServerExternal,
			fsm.Observed{Name: "staff", Remote: "1", Facts: fsm.Facts{Enabled: true, Groups: []string{"ADMIN"}}})
		env.Must(t, "user:admin", &command.UpdateServer{
			ID:       s.ID,
			Mode:     new(fsm.Managed),
			TakeOver: true,
			Policy:   new(fsm.ReportDrift),
		})
		recordDrift(t, env, s.ID)
	}
}

func TestDecisionsEndTheNoticeOfTheUpgrade(t *testing.T) {
	for _, decision := range []string{`"take":"cluster"`, `"local":["sesam-2"]`, `"link":["*"]`} {
		env := takenOverByNames(t)
		env.Mentions(t, "/v1/alerts", "mueller on sesam-2", true)

		env.Want(t, 200, "POST", "/v1/sync/conflicts/resolve", `{"kind":"user","name":"mueller",`+decision+`}`)
		env.Want(t, 200, "POST", "/v1/sync/conflicts/resolve",
			`{"kind":"external-group","name":"staff","take":"cluster"}`)
		env.Mentions(t, "/v1/alerts", "sync_review", false)
	}
}

// Format 14 stored a torn database without its kind.
func TestTornDataOfAnEarlierRelease(t *testing.T) {
	env := resttest.Migrated(t, 14, func(old *resttest.Env) {
		finishWithOmissions(fsm.Omission{Path: "/srv/data/app.db"})(t, old)
	})

	if got := env.Ask(t, "GET", "/v1/alerts", "").Body.String(); !strings.Contains(got, "path: bcm backup log b2") {
		t.Errorf("got %s, want an alert that leads to the log", got)
	}
}

// Before format 15, no results were read from servers.
func TestUpgradeKeepsAlertsAndAddsNone(t *testing.T) {
	env := resttest.Migrated(t, 14, func(old *resttest.Env) {
		s := old.WatchServer(t, "s")
		s.SetClients("erp")
		task := resttest.ServerTask("erp-all", "erp", "NIGHT")
		task.State = string(fsm.Failed)
		s.Observe(fsm.ServerTask, task)
		s.Tick(time.Hour)
	})

	wantText(t, verdicts(t, env, "origin=s"), "s/erp at_risk results")
	wantText(t, serverAlerts(t, env), "critical backup_failed erp-all")
}
