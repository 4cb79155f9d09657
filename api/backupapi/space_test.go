package backupapi_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
)

func TestSpace(t *testing.T) {
	env := resttest.Populated(t)
	ask := func(method, path string, status int, want string) {
		t.Helper()
		got := env.Ask(t, method, path, "")
		if got.Code != status || !strings.Contains(got.Body.String(), want) {
			t.Errorf("%s: got %d %s, want %d with %s", path, got.Code, got.Body, status, want)
		}
	}

	ask("GET", "/v1/nodes/nobody/space", 404, "nobody")
	ask("POST", "/v1/nodes/m1/space/free", 409, "is not a storage")

	for range 2 {
		ask("POST", "/v1/nodes/n2/space/free", 200, "(queued)")
		ask("GET", "/v1/jobs?kind=prune", 200, `"total":1`)
	}

	resttest.LeaveOldCopy(t, env)
	ask("GET", "/v1/nodes/s9/space", 200, `"title":"Old copies","bytes":62000000`)

	ask("GET", "/v1/nodes/n2/space", 200, `"risks":[]`)
	resttest.ReportUsage(t, env, "n2", fsm.UsageReport{Bytes: 62e6, Lost: 1})
	ask("GET", "/v1/nodes/n2/space", 200,
		"has lost blobs; this concerns 1 backup (b1); run bcm storage repository repair c1")
}
