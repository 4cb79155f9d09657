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

// takenOverByNames returns a grid that has run [takeOverByNames] in the last format without links.
func takenOverByNames(t *testing.T) *resttest.Env {
	return resttest.Migrated(t, 14, func(old *resttest.Env) { takeOverByNames(t, old) })
}

// takeOverByNames takes over two servers that both have a user mueller.
func takeOverByNames(t *testing.T, env *resttest.Env) {
	for _, name := range []string{"sesam-1", "sesam-2"} {
		s := env.WatchServer(t, name)
		s.Observe(fsm.ServerUser,
			fsm.Observed{Name: "mueller", Remote: "7", Facts: fsm.Facts{Enabled: true, Groups: []string{"ADMIN"}}})
		s.Observe(fsm.ServerExternal,
			fsm.Observed{Name: "staff", Remote: "1", Facts: fsm.Facts{Enabled: true, Groups: []string{"ADMIN"}}})
		env.Must(t, "user:admin", &command.UpdateServer{
			ID:       s.ID,
			Mode:     new(fsm.Managed),
			TakeOver: true,
			Policy:   new(fsm.ReportDrift),
		})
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
		env := takenOverByNames(t)
		env.Mentions(t, "/v1/alerts", "mueller on sesam-2", true)

		env.Want(t, 200, "POST", "/v1/sync/conflicts/resolve", `{"kind":"user","name":"mueller",`+decision+`}`)
		env.Want(t, 200, "POST", "/v1/sync/conflicts/resolve",
			`{"kind":"external-group","name":"staff","take":"cluster"}`)
		env.Mentions(t, "/v1/alerts", "sync_review", false)
	}
}
