package access_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

const approvalRow = `{"id":"a1","by":"user:ada","action":"task.update","object":{"kind":"tasks","id":"t1",
	"name":"web-data"},"reason":"the retention of task web-data keeps less","status":"pending",
	"created_at":"2026-03-01T11:00:00Z","updated_at":"2026-03-01T11:00:00Z","expires_at":"2026-03-02T11:00:00Z",
	"decided_by":"","decided_at":null}`

func TestApprovals(t *testing.T) {
	w := clitest.New(t).On("GET /v1/approvals", 200, `{"items":[`+approvalRow+`],"total":1}`).
		On("GET /v1/approvals/a1", 200, approvalRow).
		On("POST /v1/approvals/a1/grant", 200, approvalRow).On("POST /v1/approvals/a1/deny", 200, approvalRow)
	clitest.Golden(t, "approval-list.txt", w.Run("approval", "list", "--status", "pending", "--by", "user:ada").Out)
	clitest.Golden(t, "approval-show.txt", w.Run("approval", "show", "a1").Out)

	if got := w.Run("approval", "list", "-q"); got.Out != "a1\n" {
		t.Errorf("got %+v, want the output %q", got, "a1\n")
	}
	got := w.Run("approval", "grant", "a1")
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}
	if want := "approval a1 is granted; the change was made\n"; got.Out != want {
		t.Errorf("got %+v, want the output %q", got, want)
	}

	got = w.Run("approval", "deny", "a1")
	if got.Code != 0 || got.Out != "approval a1 is denied\n" {
		t.Errorf("got %+v, want exit code 0 and the output %q", got, "approval a1 is denied\n")
	}
	if got := w.Run("approval", "grant", "a1", "--json"); !clitest.SameJSON(t, got.Out, approvalRow) {
		t.Errorf("wrote %s", got.Out)
	}

	w = clitest.New(t).On("POST /v1/approvals/a1/grant", 403,
		`{"status":403,"code":"denied","detail":"approval a1 must be granted by another user"}`)
	got = w.Run("approval", "grant", "a1")
	if got.Code != 1 {
		t.Errorf("got %+v, want exit code 1", got)
	}
	if want := "bcm: approval a1 must be granted by another user\n"; got.Err != want {
		t.Errorf("got %+v, want the message %q", got, want)
	}

	for _, bad := range []string{"approval grant", "approval deny a1 a2", "approval show"} {
		got := clitest.New(t).Run(strings.Fields(bad)...)
		if got.Code != usage.ExitUsage || got.Err == "" {
			t.Errorf("%s: got %+v, want exit code %d and a message", bad, got, usage.ExitUsage)
		}
	}
}
