package backup_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

func TestRestoreOffersNoBackupOfAnotherTask(t *testing.T) {
	const (
		doubted = `{"id":"doubted-id","task":"wiki","client":"web","flags":["suspicious"],"stats":{"files":1}}`
		other   = `{"id":"other-id","task":"files","client":"web","stats":{"files":9}}`
	)

	w := clitest.New(t).On("GET /v1/tasks/wiki", 200, `{"name":"wiki","client":"web"}`).
		On("GET /v1/backups/wiki", 200, doubted).
		On("GET /v1/backups", 200, clitest.ListOf(doubted)).
		On("GET /v1/backups", 200, clitest.ListOf(doubted, other))

	got := w.Run("restore", "wiki", "--origin", "--dry-run")
	isExplained := strings.Contains(got.Err, "bcm backup list --client web")
	if got.Code != usage.ExitUsage || !isExplained || strings.Contains(got.Err, "other-id") {
		t.Errorf("got %+v, want exit code 2 and the command that lists the other backups", got)
	}
}
