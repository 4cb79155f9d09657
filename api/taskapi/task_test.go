package api

import "testing"

// An invalid pattern is refused when the task is created, not when it runs.
func TestBadExcludes(t *testing.T) {
	w := newPopulatedEnv(t)
	for _, source := range []string{
		`{"paths":["/srv"],"exclude":["["]}`,
		`{"paths":["/srv"],"exclude":["*.tmp","[z-a"]}`,
	} {
		w.want(t, 422, "POST", "/v1/tasks", `{"name":"x","client":"web","source":`+source+`}`)
		w.want(t, 422, "PATCH", "/v1/tasks/files", `{"source":`+source+`}`)
		w.want(t, 422, "POST", "/v1/backups", `{"client":"web","source":`+source+`}`)
	}
}
