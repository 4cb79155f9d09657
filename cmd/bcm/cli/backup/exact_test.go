package backup_test

import (
	"slices"
	"strings"
	"testing"

	"bcm/cmd/bcm/cli/clitest"
)

func TestExactRestoreNeedsConfirmation(t *testing.T) {
	for flag, want := range map[string]struct {
		code       int
		body, text string
	}{
		"--wait": {2, `{"dry_run":true,"exact":true,"origin":true,"path":"/"}`, "/db/wal"},
		"--yes":  {0, `{"exact":true,"origin":true,"path":"/"}`, "removed 1 item"},
	} {
		w := clitest.New(t).On("POST /v1/backups/b9/restore", 202, `{"id":"j1","status":"queued"}`).
			On("GET /v1/restores/j1", 200, `{"id":"j1","status":"succeeded","node":"pc",
				"changes":[{"kind":"removed","count":1,"paths":["/db/wal"]}]}`)

		got := w.Run("backup", "restore", "b9", "--origin", "--exact", flag)
		if got.Code != want.code || !strings.Contains(got.Out+got.Err, want.text) {
			t.Errorf("%s: got %+v, want %+v", flag, got, want)
		}

		posts := slices.DeleteFunc(w.Requests, func(r string) bool { return strings.HasPrefix(r, "GET") })
		if len(posts) != 1 || !strings.HasSuffix(posts[0], want.body) {
			t.Errorf("%s: got %q, want only a job with %s", flag, posts, want.body)
		}
	}
}
