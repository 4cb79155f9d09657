package taskapi_test

import (
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// A retired client needs no task, but still a backup that can be restored.
func TestRetiredClient(t *testing.T) {
	env := resttest.Golden(t)
	env.Want(t, 409, "PATCH", "/v1/clients/c1", `{"retired":true}`) // it has a task

	env.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})
	env.Want(t, 204, "DELETE", "/v1/tasks/files", "")
	env.Mentions(t, "/v1/protection", `"status":"retired"`, false)

	env.Want(t, 200, "PATCH", "/v1/clients/c1", `{"retired":true}`)
	env.Mentions(t, "/v1/protection", `"status":"retired"`, true)

	env.Want(t, 201, "POST", "/v1/clients", `{"name":"empty"}`)
	env.Want(t, 200, "PATCH", "/v1/clients/empty", `{"retired":true}`)
	env.Mentions(t, "/v1/protection?q=empty", `"status":"retired"`, false)
}
