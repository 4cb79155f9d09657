package health_test

import (
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

func recordDrift(t *testing.T, env *resttest.Env, server string) {
	v := env.Current()
	s, _ := v.Servers.Get(server)
	steps := sesamsync.Compare(v.Tables, s)
	env.Must(t, "plan:sync", &command.RecordDrift{
		ID:       server,
		Revision: sesamsync.Revision(v.Tables),
		Drift:    fsm.Drift(fsm.WithoutSteps(steps, sesamsync.Unheld(steps))),
	})
}

func pairingScenes() []scene {
	return []scene{
		{
			name:  "an earlier version took namesakes for one person",
			kinds: []string{"sync_review"},
			do:    func(*testing.T, *resttest.Env) {},
		},
		{
			name:  "a user is disabled, and a server has no call for users",
			kinds: []string{"sync_failing"},
			do: func(t *testing.T, env *resttest.Env) {
				s := env.WatchServer(t, "sesam-1")
				s.Lacks(fsm.CanUsers)
				env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"cluster_mode":"managed"}`)
				env.Want(t, 200, "PATCH", "/v1/users/ada", `{"enabled":false}`)
				recordDrift(t, env, s.ID)
			},
		},
	}
}
