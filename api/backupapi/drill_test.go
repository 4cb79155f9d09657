package api

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// drilled finishes a restore drill of b1 with a report signed by the node n1.
func (w *testEnv) drilled(t *testing.T, id string, change func(r *fsm.Report)) {
	t.Helper()
	w.job(t, id, &command.CreateJob{Kind: fsm.DrillJob})
	w.Must(t, "node:n1", &command.FinishJob{
		ID:      id,
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Report: w.report(t, id, change)},
	})
}

func (w *testEnv) report(t *testing.T, job string, change func(r *fsm.Report)) *fsm.Report {
	t.Helper()
	r := &fsm.Report{
		Job:      job,
		Backup:   "b1",
		Snapshot: "snap-1",
		Node:     "n1",
		At:       table.At(w.Clock()),
		Took:     3 * time.Second,
		Files:    20,
		Bytes:    2000,
	}

	var err error
	r.Signature, r.Certificate, err = pkitest.Holder(t, w.ca, w.Clock(), pki.Agent, "n1").Sign(r.Signed())
	if err != nil {
		t.Fatal(err)
	}
	if change != nil {
		change(r)
	}

	return r
}

func TestDrills(t *testing.T) {
	w := newPopulatedEnv(t)
	out := w.want(t, 202, "POST", "/v1/backups/b1/drill", `{"files":3}`)
	if out["kind"] != "drill" || out["files"].(float64) != 3 || out["report"] != nil {
		t.Errorf("%v", out)
	}

	w.drilled(t, "d1", nil)
	out = w.want(t, 200, "GET", "/v1/drills/d1", "")
	report := out["report"].(map[string]any)
	if report["signature_valid"] != true ||
		report["node"] != "backup-1" ||
		report["files"].(float64) != 20 ||
		report["seconds"].(float64) != 3 {
		t.Errorf("%v", report)
	}

	if out := w.want(t, 200, "GET", "/v1/backups/b1", ""); out["restore_tested_at"] == nil {
		t.Errorf("the backup does not show the drill: %v", out)
	}
	metric := `bcm_backup_last_restore_test_timestamp_seconds{client="c1",task="files"}`
	if metrics := w.ask(t, "GET", "/metrics", "").Body.String(); !strings.Contains(metrics, metric) {
		t.Error("the metric of the last restore test is missing")
	}
	if out := w.want(t, 200, "GET", "/v1/drills?backup=b1", ""); out["total"].(float64) != 2 {
		t.Errorf("%v", out)
	}
}

// A report that differs from what the node signed is shown as invalid and does not count as a
// restore test.
func TestForgedReport(t *testing.T) {
	w := newPopulatedEnv(t)
	w.drilled(t, "d1", func(r *fsm.Report) { r.Files = 2000 })
	out := w.want(t, 200, "GET", "/v1/drills/d1", "")
	if report := out["report"].(map[string]any); report["signature_valid"] != false {
		t.Errorf("%v", report)
	}

	metrics := w.ask(t, "GET", "/metrics", "").Body.String()
	if strings.Contains(metrics, "bcm_backup_last_restore_test") {
		t.Error("a forged report counts as a restore test")
	}
}

func TestFailedDrillRaisesAlert(t *testing.T) {
	w := newPopulatedEnv(t)
	w.job(t, "d1", &command.CreateJob{Kind: fsm.DrillJob})
	w.Must(t, "node:n1", &command.FinishJob{
		ID:      "d1",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "2 of 20 files"},
	})

	if alerts := w.ask(t, "GET", "/v1/alerts", "").Body.String(); !strings.Contains(alerts, "restore_drill_failed") {
		t.Errorf("%s", alerts)
	}

	w.drilled(t, "d2", nil)
	if alerts := w.ask(t, "GET", "/v1/alerts", "").Body.String(); strings.Contains(alerts, "restore_drill_failed") {
		t.Errorf("the alert remains after a successful drill: %s", alerts)
	}
}
