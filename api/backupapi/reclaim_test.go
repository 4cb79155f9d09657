package backupapi_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
)

func TestReclaim(t *testing.T) {
	env := resttest.Populated(t)
	resttest.LeaveOldCopy(t, env)

	for _, step := range []struct {
		method, path, body string
		status             int
		want               string
	}{
		{"POST", "/v1/nodes/nobody/reclaim", `{}`, 404, "nobody"},
		{"POST", "/v1/nodes/s9/reclaim", `{"repository":"nothing"}`, 422, "no repository"},
		{"POST", "/v1/nodes/n2/reclaim", `{"repository":"r1"}`, 409, "has no old copy"},
		{"POST", "/v1/nodes/n2/reclaim", `{}`, 200, `"repositories":[]`},
		{"GET", "/v1/nodes/s9", "", 200, `"state":"kept","count":1,"bytes":62000000`},
		{"POST", "/v1/nodes/s9/reclaim", `{}`, 200, `"repositories":["`},
		{"GET", "/v1/repositories/r1", "", 200, "storage-9 has not confirmed the deletion yet"},
		{"GET", "/v1/repositories?sort=-used&limit=1", "", 200, `"used":62000000`},
		{"PATCH", "/v1/repositories/r1", `{"quota":1000}`, 200, `"quota_full_in_days":0`},
		{"GET", "/v1/protection", "", 200, `"over_quota":"r1"`},
	} {
		got := env.Ask(t, step.method, step.path, step.body)
		if got.Code != step.status || !strings.Contains(got.Body.String(), step.want) {
			t.Errorf("%s %s: got %d %s, want %d with %s",
				step.path, step.body, got.Code, got.Body, step.status, step.want)
		}
	}
}
