package backupapi_test

import (
	"context"
	"strings"
	"testing"

	"bcm/api/backend"
	"bcm/api/resttest"
	"bcm/fsm"
)

// damagedFiles can't read one backup. With a failure, it reads none.
type damagedFiles struct {
	resttest.FakeFiles
	failure error
}

func (f damagedFiles) Find(_ context.Context, q backend.FileQuery) (backend.FileFindings, error) {
	return backend.FileFindings{Searched: len(q.Backups) - 1}, f.failure
}

func (f damagedFiles) History(ctx context.Context, in []backend.Stored, path string) ([]backend.FileVersion, error) {
	if f.failure != nil {
		return nil, f.failure
	}

	versions, _ := f.FakeFiles.History(ctx, in[1:], path)
	return versions, backend.ErrUnsearched
}

func TestUnreadableBackupsMakeASearchIncomplete(t *testing.T) {
	const (
		find    = "/v1/clients/c1/files?name=a"
		history = "/v1/clients/c1/history?path=/a.txt"
	)

	offline := damagedFiles{failure: fsm.Errorf(fsm.Unavailable, "n2 is offline")}
	for _, c := range []struct {
		files      backend.Files
		path, body string
		isMarked   bool
	}{
		{resttest.FakeFiles{}, find, `"partial":false`, false},
		{resttest.FakeFiles{}, history, `"total":1`, false},
		{damagedFiles{}, find, `"searched":2,"partial":true`, true},
		{damagedFiles{}, history, `"total":1`, true},
		{damagedFiles{}, "/v1/files?name=a", "2 of 3 backups searched: some backups are missing", false},
		{offline, find, "n2 is offline", true},
		{offline, history, "n2 is offline", true},
	} {
		env := stock(t)
		cfg := env.API.Config
		cfg.Files = c.files
		env.Rebuild(t, cfg)

		got := env.Ask(t, "GET", c.path, "")
		isMarked := got.Header().Get("Bcm-Unsearched") != ""
		if isMarked != c.isMarked || !strings.Contains(got.Body.String(), c.body) {
			t.Errorf("%s: got %s and the mark %t, want %s and %t", c.path, got.Body, isMarked, c.body, c.isMarked)
		}
	}
}
