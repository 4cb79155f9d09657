package health_test

import (
	"testing"

	"bcm/api/resttest"
	"bcm/fsm/command"
)

func moveScenes() []scene {
	with := func(name, kind string, do func(t *testing.T, old, target resttest.WatchedServer)) scene {
		return scene{name, []string{kind}, func(t *testing.T, env *resttest.Env) {
			do(t, env.ManageServer(t, "sesam-1", "crm", "erp"), env.ManageServer(t, "sesam-2"))
		}}
	}

	die := func(t *testing.T, s, _ resttest.WatchedServer) {
		s.Must(t, "node:m1", &command.ObserveServer{ID: s.ID, Error: "no route to host"})
	}

	const move, drain = `{"client":"erp","to":"sesam-2"}`, `{"from":"sesam-1","to":"sesam-2"}`
	return []scene{
		with("a server is offline, and another can take its clients", "node_offline", die),
		with("a server was installed anew", "definitions_lost", func(_ *testing.T, old, _ resttest.WatchedServer) {
			old.Define()
		}),
		with("a host refuses its new server", "move_unfinished", func(t *testing.T, _, target resttest.WatchedServer) {
			target.Want(t, 200, "POST", "/v1/moves", move)
			target.StepMoves("", "access denied")
		}),
		with("the target of a move dies", "move_unfinished", func(t *testing.T, old, target resttest.WatchedServer) {
			target.Want(t, 200, "POST", "/v1/moves", move)
			die(t, target, old)
		}),
		with("a dead server's drain fails", "move_unfinished", func(t *testing.T, old, target resttest.WatchedServer) {
			die(t, old, target)
			target.Want(t, 200, "POST", "/v1/moves", drain)
			target.StepMoves("", "access denied")
		}),
		with("an old task runs on", "client_on_two_servers", func(t *testing.T, _, target resttest.WatchedServer) {
			target.Want(t, 200, "POST", "/v1/moves", move)
			target.StepMoves("", "", "", "the task is still enabled")
		}),
	}
}
