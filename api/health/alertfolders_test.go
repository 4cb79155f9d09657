package health_test

import (
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// followsLink lets a symlink lead the running backup of a client with limited users out of its folders.
func followsLink(t *testing.T, env *resttest.Env) {
	env.Want(t, 200, "PATCH", "/v1/groups/Helpdesk", `{"clients":["c1"]}`)
	env.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: fsm.Outcome{
		Status:   fsm.Succeeded,
		Snapshot: "snap-2",
		Stats:    fsm.Stats{Files: 20, Bytes: 2000},
		Links:    fsm.ResolvedPaths{{Path: "/srv", Target: "/data/releases/1"}},
	}})
}
