package backup_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

// The affected backups are listed before lost data is given up.
func TestGiveUpListsAffectedBackups(t *testing.T) {
	one := `{"items":[{"id":"v3","kind":"verify","backup":"b9","status":"failed",` +
		`"damaged_backups":["b9"]},{"id":"v2","kind":"verify","backup":"","status":"failed",` +
		`"finished_at":"2026-01-31T11:00:00Z"HIT}]}`
	hit := strings.Replace(one, "HIT", `,"damaged_backups":["b1","b2"]`, 1)
	for _, c := range []struct {
		flags, typed, jobs, wantText string
		does                         bool
	}{
		{"", "y\n", hit, "affected backups (verified 29d ago): b1, b2)", true},
		{"", "n\n", hit, "affected backups (verified 29d ago): b1, b2)", false},
		{"", "y\n", strings.Replace(one, "HIT", "", 1), "no backup is affected", true},
		{"", "y\n", `{"items":[]}`, "it is unknown which backups are affected", true},
		{" --yes", "", hit, "", true},
	} {
		w := clitest.New(t).On("GET /v1/jobs", 200, c.jobs).
			On("POST /v1/repositories/r/scrub", 202, `{"id":"j3","status":"queued"}`)
		w.Terminal, w.Stdin = true, c.typed
		got := w.Run(strings.Fields("storage repository scrub r --give-up --wait=false" + c.flags)...)

		done := w.LastRequest() == `POST /v1/repositories/r/scrub {"give_up":true}`
		if done != c.does || (got.Code == 0) != c.does {
			t.Errorf("typed %q: asked %s, %+v", c.typed, w.LastRequest(), got)
		}
		if !strings.Contains(got.Err, c.wantText) {
			t.Errorf("said %q, want %q", got.Err, c.wantText)
		}
	}

	w := clitest.New(t).On("GET /v1/jobs", 200, hit)
	got := w.Run("storage", "repository", "scrub", "r", "--give-up")
	if got.Code != 2 || !strings.Contains(got.Err, "to confirm, add --yes") {
		t.Errorf("without a terminal: got %+v, want exit code 2 and %q in the message", got, "to confirm, add --yes")
	}
}
