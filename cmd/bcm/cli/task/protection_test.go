package task_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

// The list names the problem of each client, and exits with 3 while there is one.
func TestProtection(t *testing.T) {
	const bad = `{"id":"c1","client":"web-1","status":"overdue","reason":"A backup was due by ` +
		`02:00 UTC.","backed_up_at":"2026-02-27T12:00:00Z","too_old_at":null,"drilled_at":null,` +
		`"copies":1,"copies_wanted":2,"tasks":[]}`
	const good = `{"id":"c2","client":"db-1","status":"protected","reason":"",` +
		`"backed_up_at":"2026-03-01T11:00:00Z","too_old_at":null,` +
		`"drilled_at":"2026-03-01T11:00:00Z","copies":2,"copies_wanted":2,"tasks":[]}`
	w := clitest.New(t).On("GET /v1/protection", 200,
		`{"items":[`+bad+`,`+good+`],"total":2,"clients":2,"by_status":{}}`)

	got := w.Run("protection", "list")
	if got.Code != 3 || !strings.Contains(got.Err, "1 client needs attention") {
		t.Errorf("got %+v, want exit code 3 and %q in the message", got, "1 client needs attention")
	}

	for _, want := range []string{
		"web-1",
		"overdue",
		"1/2",
		"A backup was due by 02:00 UTC.",
		"db-1",
		"protected",
		"2/2",
	} {
		if !strings.Contains(got.Out, want) {
			t.Errorf("%q is missing in\n%s", want, got.Out)
		}
	}

	w = clitest.New(t).On("GET /v1/protection", 200, `{"items":[`+good+`],"total":1,"clients":1,"by_status":{}}`)
	got = w.Run("protection", "list", "-q")
	if got.Code != 0 || got.Out != "c2\n" {
		t.Errorf("all is well: got %+v, want exit code 0 and the output %q", got, "c2\n")
	}
}

// A client shows its newest backup although another task has none, and a failure although it is protected.
func TestProtectionShowsNewestBackupAndFailure(t *testing.T) {
	const row = `{"id":"c1","client":"web-1","status":"new","reason":"","backed_up_at":null,` +
		`"newest_backup_at":"2026-03-01T09:00:00Z","failure":{"task":"logs","error":"disk full"}}`
	w := clitest.New(t).On("GET /v1/protection", 200, `{"items":[`+row+`],"total":1}`)

	got := w.Run("protection", "list")
	for _, want := range []string{"3h ago", "The last backup of logs failed: disk full"} {
		if !strings.Contains(got.Out, want) {
			t.Errorf("got %q, want it to contain %q", got.Out, want)
		}
	}
}

func TestMaxAge(t *testing.T) {
	w := clitest.New(t).On("PATCH /v1/tasks/files", 200, "{}")
	for _, age := range []string{"26h", "2d", ""} {
		got := w.Run("task", "update", "files", "--max-age", age)
		if got.Code != 0 {
			t.Errorf("%q: got %+v, want exit code 0", age, got)
		}
		if want := `PATCH /v1/tasks/files {"max_age":"` + age + `"}`; w.LastRequest() != want {
			t.Errorf("%q: got %q, want the last request %q", age, w.Requests, want)
		}
	}
}
