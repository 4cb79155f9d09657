package cluster_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

// Alerts are listed, and lead to exit code 3 in every clitest.Result format.
func TestAlerts(t *testing.T) {
	const rows = `{"items":[
		{"severity":"critical","kind":"node_offline","object":{"kind":"nodes","id":"n2","name":"backup-2"},
		"since":"2026-03-01T11:55:00Z","text":"backup-2 is offline"},{"severity":"warning","kind":"single_manager",
		"object":{"kind":"cluster","id":"cl","name":""},"since":null,"text":"there is one manager with a vote"}],
		"total":2}`

	w := clitest.New(t).On("GET /v1/alerts", 200, rows)

	got := w.Run("alert", "list")
	if got.Code != 3 || !strings.Contains(got.Err, "2 alerts") {
		t.Errorf("got %+v, want exit code 3 and %q in the message", got, "2 alerts")
	}
	if w.LastRequest() != "GET /v1/alerts" {
		t.Errorf("got %q, want the last request %q", w.Requests, "GET /v1/alerts")
	}

	clitest.Golden(t, "list-alerts.txt", got.Out)
	got = w.Run("alert", "list", "-q")
	if got.Out != "n2\ncl\n" || got.Code != 3 {
		t.Errorf("ids: got %+v, want the output %q and exit code 3", got, "n2\ncl\n")
	}

	got = w.Run("alert", "list", "--json")
	if !strings.HasPrefix(got.Out, "[") || !strings.Contains(got.Out, `"kind": "node_offline"`) {
		t.Errorf("JSON: got %+v, want %q at the start of the output and %q in the output",
			got, "[", `"kind": "node_offline"`)
	}
	if got.Code != 3 {
		t.Errorf("JSON: got %+v, want exit code 3", got)
	}
	if got := w.Run("alert", "list", "--json", "-q"); got.Code != 2 {
		t.Errorf("both: got %+v, want exit code 2", got)
	}

	well := clitest.New(t).On("GET /v1/alerts", 200, `{"items":[],"total":0}`)
	got = well.Run("alert", "list")
	if got.Code != 0 || got.Out != "" {
		t.Errorf("nothing is wrong: got %+v, want exit code 0 and no output", got)
	}
	if got.Err != "no alerts\n" {
		t.Errorf("nothing is wrong: got %+v, want the message %q", got, "no alerts\n")
	}
}

// An alert is silenced by its type and its object, as the list shows them.
func TestSilenceAlerts(t *testing.T) {
	w := clitest.New(t).On("GET /v1/alerts", 200, `{"items":[
		{"id":"a1","kind":"node_offline","object":{"kind":"nodes","id":"n2","name":"backup-2"}},
		{"id":"a2","kind":"single_manager","object":{"kind":"cluster","id":"cl","name":""}}],"total":2}`).
		On("PUT /v1/alerts/a1/silence", 200, "{}").On("DELETE /v1/alerts/a2/silence", 204, "")
	for _, object := range []string{"backup-2", "n2", "nodes/backup-2"} {
		got := w.Run("alert", "silence", "node_offline", object, "--reason", "known")
		if got.Code != 0 {
			t.Errorf("%s: got %+v, want exit code 0", object, got)
		}
		if want := `PUT /v1/alerts/a1/silence {"reason":"known"}`; w.LastRequest() != want {
			t.Errorf("%s: got %q, want the last request %q", object, w.Requests, want)
		}
	}

	got := w.Run("alert", "unsilence", "single_manager", "cluster")
	if got.Code != 0 || w.LastRequest() != "DELETE /v1/alerts/a2/silence" {
		t.Errorf("got %+v after %q, want exit code 0 and the last request %q",
			got, w.Requests, "DELETE /v1/alerts/a2/silence")
	}
	got = w.Run("alert", "silence", "node_offline", "backup-9")
	if got.Code != 1 || !strings.Contains(got.Err, "bcm alert list shows") {
		t.Errorf("got %+v, want exit code 1 and %q in the message", got, "bcm alert list shows")
	}
	if got := w.Run("alert", "silence", "node_offline", "backup-2", "--for", "soon"); got.Code != 2 {
		t.Errorf("got %+v, want exit code 2", got)
	}
}

func TestConsequencesAndIdleSilences(t *testing.T) {
	w := clitest.New(t).On("GET /v1/alerts", 200, `{"items":[
		{"id":"a1","severity":"warning","kind":"node_offline","text":"Off."},
		{"id":"a2","severity":"critical","kind":"backup_overdue","harm":"Late.","caused_by":"a1"}],
		"idle_silences":[{"id":"a3","kind":"node_clock","object":{"kind":"nodes","name":"web"},
		"silence":{"until":"2026-03-09T12:00:00Z"}}]}`).On("DELETE /v1/alerts/a3/silence", 204, "")

	got := w.Run("alert", "list")
	for _, want := range []string{"↳ Late.", "1 alert with 1 consequence", "node_clock of nodes/web has ended"} {
		if got.Code != 3 || !strings.Contains(got.Out+got.Err, want) {
			t.Errorf("got %+v, want exit code 3 and %q", got, want)
		}
	}

	if got := w.Run("alert", "unsilence", "node_clock", "web"); got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}
}
