package backup_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

func TestExitCodeOfABackupWithWarnings(t *testing.T) {
	for _, c := range []struct {
		flag, option string
		code         int
	}{
		{"", "", usage.ExitOK},
		{"", " --complete", usage.ExitUnmet},
		{"drill_failed", "", usage.ExitOK},
		{"incomplete", "", usage.ExitUnmet},
		{"suspicious", "", usage.ExitUnmet},
		{"disputed", "", usage.ExitUnmet},
	} {
		for _, line := range []string{"backup watch b1", "backup run files --wait", "task run files --wait"} {
			w := clitest.New(t).On("POST /v1/backups", 202, `{"id":"b1","status":"queued"}`)
			w.On("GET /v1/backups/b1", 200, `{"id":"b1","status":"warning","error":"d/f: permission denied",
				"flags":["`+c.flag+`"],"condition_text":"is in doubt","stats":{"warnings":1}}`)

			got := w.Run(strings.Fields(line + c.option)...)
			saysWhy := strings.Contains(got.Err, "backup b1 is in doubt") || c.option != ""
			if got.Code != c.code || saysWhy != (c.code != usage.ExitOK) || !strings.Contains(got.Out, "denied") {
				t.Errorf("%s%s with the flag %q: got %+v, want exit code %d", line, c.option, c.flag, got, c.code)
			}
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
