package taskapi_test

import (
	"testing"

	"bcm/api/resttest"
)

// An invalid pattern is refused when the task is created, not when it runs.
func TestBadExcludes(t *testing.T) {
	env := resttest.Populated(t)
	for _, source := range []string{
		`{"paths":["/srv"],"exclude":["["]}`,
		`{"paths":["/srv"],"exclude":["*.tmp","[z-a"]}`,
	} {
		env.Want(t, 422, "POST", "/v1/tasks", `{"name":"x","client":"web","source":`+source+`}`)
		env.Want(t, 422, "PATCH", "/v1/tasks/files", `{"source":`+source+`}`)
		env.Want(t, 422, "POST", "/v1/backups", `{"client":"web","source":`+source+`}`)
	}
}
