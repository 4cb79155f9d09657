package backup_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

// Only a task's last backup is repeated. Removed tasks are skipped, and so are those with a newer backup, or one that
// is running.
func TestRerunFailed(t *testing.T) {
	w := clitest.New(t)
	row := func(id, task, at string) string {
		return `{"id":"` + id + `","task":"` + task +
			`","status":"failed","created_at":"2026-03-01T` + at + `:00Z","storages":[],"stats":{}}`
	}

	w.On("GET /v1/backups", 200, `{"items":[`+strings.Join([]string{row("b5", "web", "10:00"), row("b4", "db", "09:00"),
		row("b3", "web", "08:00"), row("b8", "removed", "07:30"), row("b2", "mail", "07:00")}, ",")+
		`],"total":5,"next":""}`)
	none := `{"items":[],"total":0,"next":""}`
	w.On("GET /v1/backups", 200, none)                                                 // web was not tried since
	w.On("GET /v1/backups", 200, `{"items":[`+row("b9", "db", "11:00")+`],"total":1}`) // db was
	w.On("GET /v1/backups", 404, `{"code":"not_found","detail":"no task \"removed\""}`)
	w.On("GET /v1/backups", 200, none)
	w.On("POST /v1/backups/b5/rerun", 201, row("b7", "web", "12:00"))
	w.On("POST /v1/backups/b2/rerun", 409, `{"code":"conflict","detail":"task mail is running already"}`)

	got := w.Run("backup", "rerun", "--failed", "--since", "12h")
	if got.Code != 0 {
		t.Errorf("got %+v, want exit code 0", got)
	}
	if want := "task web is repeated as backup b7\n"; got.Out != want {
		t.Errorf("got %+v, want the output %q", got, want)
	}
	if !strings.Contains(got.Err, "task mail: ") {
		t.Errorf("got %+v, want %q in the message", got, "task mail: ")
	}
	first := w.Requests[0]
	if !strings.Contains(first, "status=failed") || !strings.Contains(first, "from=2026-03-01T00") {
		t.Errorf("asked %s", first)
	}

	w = clitest.New(t)
	w.On("GET /v1/backups", 200, none)
	got = w.Run("backup", "rerun", "--failed")
	if got.Code != 0 || !strings.Contains(got.Out, "no task") {
		t.Errorf("got %+v, want exit code 0 and %q in the output", got, "no task")
	}

	for _, bad := range []string{
		"backup rerun",
		"backup rerun b1 --failed",
		"backup rerun b1 --since 1h",
		"backup rerun --failed --since soon",
	} {
		if got := clitest.New(t).Run(strings.Fields(bad)...); got.Code != usage.ExitUsage {
			t.Errorf("%s: got %+v, want exit code %d", bad, got, usage.ExitUsage)
		}
	}
}
