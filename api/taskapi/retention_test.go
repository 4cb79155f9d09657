package taskapi_test

import (
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// The preview shows which backups a retention policy keeps and why, for the task's own policy
// or another. It changes nothing.
func TestPreviewRetention(t *testing.T) {
	env := resttest.Populated(t)
	env.Must(t, "node:n1", &command.FinishBackup{
		ID:      "b2",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-2"},
	})

	rows := resttest.CountRows(env.State.Now())
	preview := func(body string) (kept, gone float64, reasons []any) {
		t.Helper()
		out := env.Want(t, 200, "POST", "/v1/tasks/files/retention/preview", body)
		items := out["items"].([]any)
		if len(items) != 2 || items[0].(map[string]any)["backup"] != "b2" {
			t.Fatalf("got %v, want len(items) 2 and items[0].(map[string]any).backup b2", items)
		}

		return out["kept"].(float64), out["gone"].(float64), items[0].(map[string]any)["reasons"].([]any)
	}

	kept, gone, reasons := preview("")
	switch {
	case kept != 2:
		t.Errorf("the task's own policy: kept = %v, want 2", kept)
	case gone != 0:
		t.Errorf("the task's own policy: gone = %v, want 0", gone)
	case reasons[1] != "daily 1 of 7":
		t.Errorf("the task's own policy: reasons[1] = %v, want %q", reasons[1], "daily 1 of 7")
	}
	kept, gone, reasons = preview(`{"retention":{"last":2}}`)
	switch {
	case kept != 2:
		t.Errorf("another policy: kept = %v, want 2", kept)
	case gone != 0:
		t.Errorf("another policy: gone = %v, want 0", gone)
	case reasons[0] != "last 1 of 2":
		t.Errorf("another policy: reasons[0] = %v, want %q", reasons[0], "last 1 of 2")
	}

	kept, gone, _ = preview(`{"retention":{}}`)
	if kept != 2 || gone != 0 {
		t.Errorf("no policy: %v kept, %v deleted", kept, gone)
	}
	if resttest.CountRows(env.State.Now()) != rows {
		t.Error("the preview changed the state")
	}
}

// A backup that is pinned or on hold can't be deleted, and the error says why.
func TestProtectedBackupsAreNotDeleted(t *testing.T) {
	env := resttest.Populated(t)
	out := env.Want(t, 200, "PATCH", "/v1/backups/b1",
		`{"pinned":true,"hold":{"until":"2027-01-01T00:00:00Z","reason":"audit"}}`)
	hold := out["hold"].(map[string]any)
	if out["pinned"] != true || hold["by"] != "user:admin" {
		t.Errorf("got %v, want pinned true and hold.by user:admin", out)
	}

	refused := func(says string) {
		t.Helper()
		p := resttest.ProblemIn(t, env.Ask(t, "DELETE", "/v1/backups/b1", ""))
		if p.Status != 409 || p.Detail != says {
			t.Errorf("%d %s, not one that says %q", p.Status, p.Detail, says)
		}
	}

	refused("backup b1 is pinned: it cannot be deleted")
	env.Want(t, 200, "PATCH", "/v1/backups/b1", `{"pinned":false}`)
	refused("backup b1 is on hold until 2027-01-01T00:00:00Z by user:admin (audit): it cannot be deleted")
	env.Want(t, 200, "PATCH", "/v1/backups/b1", `{"hold":{}}`)

	if rec := env.Ask(t, "DELETE", "/v1/backups/b1", ""); rec.Code != 204 {
		t.Errorf("got %d %s, want status 204", rec.Code, rec.Body)
	}
}
