package backup_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

func TestRestoreOffersNoBackupOfAnotherTask(t *testing.T) {
	const (
		doubted = `{"id":"doubted-id","task":"cmd","client":"web","flags":["suspicious"],"stats":{"files":1}}`
		other   = `{"id":"other-id","task":"files","client":"web","stats":{"files":9}}`
	)

	w := clitest.New(t).On("GET /v1/tasks/cmd", 200, `{"name":"cmd","client":"web"}`).
		On("GET /v1/backups/cmd", 200, doubted).
		On("GET /v1/backups", 200, clitest.ListOf(doubted)).
		On("GET /v1/backups", 200, clitest.ListOf(doubted, other))

	got := w.Run("restore", "cmd", "--origin", "--dry-run")
	if got.Code != usage.ExitUsage || strings.Contains(got.Err, "other-id") {
		t.Errorf("got %+v, want exit code 2 and no backup of the other task", got)
	}
	for _, want := range []string{"Task cmd has no backup without that doubt", "doubted-id"} {
		if !strings.Contains(got.Err, want) {
			t.Errorf("no %q in %q", want, got.Err)
		}
	}
}
