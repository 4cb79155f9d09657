package backup_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

const drillRow = `{"id":"d1","kind":"drill","status":"succeeded","attempt":1,"backup":"b1","client":"web-1",
	"repository":"web-1","node":"backup-1","by":"plan:maintain","created_at":"2026-03-01T10:00:00Z",
	"updated_at":"2026-03-01T10:01:00Z","started_at":"2026-03-01T10:00:01Z","finished_at":"2026-03-01T10:01:00Z",
	"error":null,"stats":{"files":20,"bytes":4096},"report":{"backup":"b1","snapshot":"s1","node":"backup-1",
	"at":"2026-03-01T10:01:00Z","seconds":58.5,"files":20,"bytes":4096,"mismatches":0,"signature":"c2ln",
	"certificate":"Y2VydA==","signature_valid":true}}`

const failedDrill = `{"id":"d2","kind":"drill","status":"failed","attempt":1,"backup":"b1","client":"web-1",
	"repository":"web-1","node":"backup-2","by":"user:ada","created_at":"2026-03-01T11:00:00Z",
	"updated_at":"2026-03-01T11:01:00Z","started_at":"2026-03-01T11:00:01Z","finished_at":"2026-03-01T11:01:00Z",
	"error":"2 of 20 files differ","stats":{"files":18,"bytes":4000},"report":{"backup":"b1","snapshot":"s1",
	"node":"backup-2","at":"2026-03-01T11:01:00Z","seconds":3,"files":18,"bytes":4000,"mismatches":2,
	"signature":"c2ln","certificate":"Y2VydA==","signature_valid":false}}`

func TestDrills(t *testing.T) {
	w := clitest.New(t).On("GET /v1/drills", 200, `{"items":[`+failedDrill+`,`+drillRow+`],"total":2}`).
		On("GET /v1/drills/d1", 200, drillRow)
	clitest.Golden(t, "drill-list.txt",
		w.Run("drill", "list", "--status", "failed", "--status", "succeeded", "--backup", "b1").Out)

	requests := w.Requests[0]
	if !strings.Contains(requests, "status=failed&status=succeeded") || !strings.Contains(requests, "backup=b1") {
		t.Errorf("asked %s", requests)
	}

	clitest.Golden(t, "drill-show.txt", w.Run("drill", "show", "d1").Out)
	if got := w.Run("drill", "show", "d1", "--json"); !clitest.SameJSON(t, got.Out, drillRow) {
		t.Errorf("wrote %s", got.Out)
	}
	if got := w.Run("drill", "list", "-q"); got.Out != "d2\nd1\n" {
		t.Errorf("got %+v, want the output %q", got, "d2\nd1\n")
	}
}

// A failed drill exits with 3.
func TestBackupDrill(t *testing.T) {
	w := clitest.New(t).On("POST /v1/backups/b1/drill", 202, drillRow).On("GET /v1/drills/d1", 200, drillRow)
	got := w.Run("backup", "drill", "b1", "--files", "20", "--node", "backup-1")
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}
	if want := "a sample of backup b1 was restored"; !strings.Contains(got.Out, want) {
		t.Errorf("got %+v, want %q in the output", got, want)
	}
	if want := `POST /v1/backups/b1/drill {"files":20,"node":"backup-1"}`; w.Requests[0] != want {
		t.Errorf("got %q, want the first request %q", w.Requests, want)
	}

	w = clitest.New(t).On("POST /v1/backups/b1/drill", 202, failedDrill).On("GET /v1/drills/d2", 200, failedDrill)
	got = w.Run("backup", "drill", "b1")
	if got.Code != usage.ExitUnmet || !strings.Contains(got.Err, "2 of 20 files differ") {
		t.Errorf("got %+v, want exit code %d and %q in the message", got, usage.ExitUnmet, "2 of 20 files differ")
	}

	for _, bad := range []string{"backup drill", "backup drill b1 b2", "backup drill b1 --files many", "drill show"} {
		got := clitest.New(t).Run(strings.Fields(bad)...)
		if got.Code != usage.ExitUsage || got.Err == "" {
			t.Errorf("%s: got %+v, want exit code %d and a message", bad, got, usage.ExitUsage)
		}
	}
}
