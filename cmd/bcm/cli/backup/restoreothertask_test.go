package backup_test

import (
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
	"bcm/cmd/bcm/cli/usage"
)

func TestRestoreOffersAnotherTaskOnlyForTheSamePaths(t *testing.T) {
	const (
		doubted = `{"id":"doubted-id","task":"wiki","client":"web","flags":["suspicious"],"stats":{"files":1}}`
		other   = `{"id":"other-id","task":"files","client":"web","stats":{"files":9}}`

		offer   = "other-id /srv/wiki   of"
		noOffer = "No backup of these files is known without that doubt"
	)

	for name, c := range map[string]struct {
		source, want string
		listing      int // the status of the folder in the other backup
	}{
		"a folder inside":    {`{"paths":["/srv/wiki"]}`, offer, 200},
		"an excluded folder": {`{"paths":["/srv/wiki"]}`, noOffer, 404},
		"a command":          {`{"command":["dump"]}`, noOffer, 200},
	} {
		t.Run(name, func(t *testing.T) {
			w := clitest.New(t).On("GET /v1/tasks/wiki", 200, `{"name":"wiki","client":"web","source":`+c.source+`}`).
				On("GET /v1/backups/other-id/files", c.listing, `{"items":[],"code":"not_found"}`).
				On("GET /v1/backups/wiki", 200, doubted).
				On("GET /v1/backups", 200, clitest.ListOf(doubted)).
				On("GET /v1/backups", 200, clitest.ListOf(doubted, other))

			got := w.Run("restore", "wiki", "--origin", "--dry-run")
			if got.Code != usage.ExitUsage || !strings.Contains(got.Err, c.want) {
				t.Errorf("got %+v, want exit code 2 and %q", got, c.want)
			}
			if isOffered := strings.Contains(got.Err, "other-id"); isOffered != (c.want == offer) {
				t.Errorf("got %q, want the other task's backup only with the offer", got.Err)
			}
		})
	}
}
