package backupapi_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestDrills(t *testing.T) {
	env := resttest.Populated(t)
	out := env.Want(t, 202, "POST", "/v1/backups/b1/drill", `{"files":3}`)
	switch {
	case out["kind"] != "drill":
		t.Errorf("out.kind = %v, want drill", out["kind"])
	case out["files"].(float64) != 3:
		t.Errorf("out.files = %v, want 3", out["files"].(float64))
	case out["report"] != nil:
		t.Errorf("out.report = %v, want nil", out["report"])
	}

	env.FinishDrill(t, "d1", nil)
	out = env.Want(t, 200, "GET", "/v1/drills/d1", "")
	report := out["report"].(map[string]any)
	switch {
	case report["signature_valid"] != true:
		t.Errorf("report.signature_valid = %v, want true", report["signature_valid"])
	case report["node"] != "backup-1":
		t.Errorf("report.node = %v, want backup-1", report["node"])
	case report["files"].(float64) != 20:
		t.Errorf("report.files = %v, want 20", report["files"].(float64))
	case report["seconds"].(float64) != 3:
		t.Errorf("report.seconds = %v, want 3", report["seconds"].(float64))
	}

	if out := env.Want(t, 200, "GET", "/v1/backups/b1", ""); out["restore_tested_at"] == nil {
		t.Errorf("the backup does not show the drill: %v", out)
	}
	metric := `bcm_backup_last_restore_test_timestamp_seconds{client="c1",task="files"}`
	if metrics := env.Ask(t, "GET", "/metrics", "").Body.String(); !strings.Contains(metrics, metric) {
		t.Error("the metric of the last restore test is missing")
	}
	if out := env.Want(t, 200, "GET", "/v1/drills?backup=b1", ""); out["total"].(float64) != 2 {
		t.Errorf("got %v, want out.total.(float64) 2", out)
	}
}

// A report that differs from what the node signed is shown as invalid and does not count as a
// restore test.
func TestForgedReport(t *testing.T) {
	env := resttest.Populated(t)
	env.FinishDrill(t, "d1", func(r *fsm.Report) { r.Files = 2000 })
	out := env.Want(t, 200, "GET", "/v1/drills/d1", "")
	if report := out["report"].(map[string]any); report["signature_valid"] != false {
		t.Errorf("got %v, want signature_valid false", report)
	}

	metrics := env.Ask(t, "GET", "/metrics", "").Body.String()
	if strings.Contains(metrics, "bcm_backup_last_restore_test") {
		t.Error("a forged report counts as a restore test")
	}
}

func TestFailedDrillRaisesAlert(t *testing.T) {
	env := resttest.Populated(t)
	env.StartJob(t, "d1", &command.CreateJob{Kind: fsm.DrillJob})
	env.Must(t, "node:n1", &command.FinishJob{
		ID:      "d1",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "2 of 20 files"},
	})

	if alerts := env.Ask(t, "GET", "/v1/alerts", "").Body.String(); !strings.Contains(alerts, "restore_drill_failed") {
		t.Errorf("got %s, want %q in it", alerts, "restore_drill_failed")
	}

	env.FinishDrill(t, "d2", nil)
	if alerts := env.Ask(t, "GET", "/v1/alerts", "").Body.String(); strings.Contains(alerts, "restore_drill_failed") {
		t.Errorf("the alert remains after a successful drill: got %s, want no %q in it", alerts, "restore_drill_failed")
	}
}
