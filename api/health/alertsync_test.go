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

// takeOverByNames takes over two servers that both have a user mueller, in a format without links.
func takeOverByNames(t *testing.T, env *resttest.Env) {
	for _, name := range []string{"sesam-1", "sesam-2"} {
		s := env.WatchServer(t, name)
		s.Observe(fsm.ServerUser,
			fsm.Observed{Name: "mueller", Remote: "7", Facts: fsm.Facts{Enabled: true, Groups: []string{"ADMIN"}}})
		s.Observe(fsm.ServerExternal,
			fsm.Observed{Name: "staff", Remote: "1", Facts: fsm.Facts{Enabled: true, Groups: []string{"ADMIN"}}})
		env.Want(t, 200, "PATCH", "/v1/nodes/"+name,
			`{"cluster_mode":"managed","take_over":true,"drift_policy":"report"}`)
		recordDrift(t, env, s.ID)
	}
}

func linkScenes() []scene {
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

func TestDecisionsEndTheNoticeOfTheUpgrade(t *testing.T) {
	for _, decision := range []string{`"take":"cluster"`, `"local":["sesam-2"]`, `"link":["*"]`} {
		env := resttest.Populated(t)
		takeOverByNames(t, env)
		env.Must(t, "node:m1", &command.ReportNode{ID: "m1", Version: "test", Understands: fsm.Version})
		env.Must(t, "plan:members", &command.RaiseVersion{To: fsm.Version})
		env.Mentions(t, "/v1/alerts", "mueller on sesam-2", true)

		env.Want(t, 200, "POST", "/v1/sync/conflicts/resolve", `{"kind":"user","name":"mueller",`+decision+`}`)
		env.Want(t, 200, "POST", "/v1/sync/conflicts/resolve",
			`{"kind":"external-group","name":"staff","take":"cluster"}`)
		env.Mentions(t, "/v1/alerts", "sync_review", false)
	}
}
