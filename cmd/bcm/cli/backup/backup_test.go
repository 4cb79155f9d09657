package backup_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

// A backup with skipped files exits with 3 only if --complete is set.
func TestWatchComplete(t *testing.T) {
	for flags, code := range map[string]int{"": usage.ExitOK, " --complete": usage.ExitUnmet} {
		w := clitest.New(t)
		w.On("GET /v1/backups/b1", 200,
			`{"id":"b1","status":"warning","error":"d/f: permission denied","stats":{"warnings":1}}`)
		got := w.Run(strings.Fields("backup watch b1" + flags)...)
		if got.Code != code || !strings.Contains(got.Out+got.Err, "permission denied") {
			t.Errorf("%q: got %+v, want exit code %d and %q in the text", flags, got, code, "permission denied")
		}
	}
}

// Deleting the last backup of a client prints a warning first.
func TestDeleteTheLastBackup(t *testing.T) {
	for name, c := range map[string]struct{ others, want string }{
		"the last":   {`{"id":"b1"}`, "Client web-1 has no other backup"},
		"one of two": {`{"id":"b1"},{"id":"b2"}`, ""},
	} {
		w := clitest.New(t)
		w.Terminal, w.Stdin = true, "n\n"
		w.On("GET /v1/backups/b1", 200, `{"id":"b1","client":"web-1"}`)
		w.On("GET /v1/backups", 200, `{"items":[`+c.others+`]}`)

		got := w.Run("backup", "remove", "b1")
		if got.Code == usage.ExitOK || strings.Contains(got.Err, "has no other backup") != (c.want != "") {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
