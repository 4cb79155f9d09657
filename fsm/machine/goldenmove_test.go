package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamclient"
)

func init() { addGoldenStep("moved clients", goldenMovedClients) }

func goldenMovedClients(env *fsmtest.Env) {
	for _, server := range []string{"a-old", "b-new"} {
		env.MustApply("user:root", &command.AddServer{
			ID:          server,
			Name:        server,
			Address:     "https://" + server + ":11401",
			Account:     "bcm",
			Password:    []byte("sealed"),
			Fingerprint: server[:1] + fsmtest.Fingerprint[1:],
			PassThrough: true,
		})

		env.MustApply("plan:sync", &command.AssignMonitor{ID: server, To: "m1"})
		env.MustApply("node:m1", append(fsmtest.DefinitionReports(server), &command.ObserveServer{ID: server})...)
		env.MustApply("user:root", &command.UpdateServer{ID: server, Mode: new(fsm.Managed)})
	}

	finish := func(job string) {
		env.MustApply("plan:sync", &command.AssignJob{ID: job, From: fsm.Queued, Node: "m1"})
		env.MustApply("node:m1", &command.FinishJob{ID: job, Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
	}

	erp := fsm.RemoteObjectID("a-old", fsm.ServerClient, "erp")
	edit := sesamclient.Edit{Do: fsm.ChangeStep, Kind: fsm.ServerTask, Name: "crm-all"}
	edit.Source, edit.Level = new("/data"), new(fsm.Full)

	env.MustApply("node:m1", fsmtest.DefinitionReports("a-old", "erp", "crm", "shop")...)
	env.MustApply("user:root",
		&command.EditRemote{ID: "edit", Server: "a-old", Edit: edit},
		&command.AssignServer{Client: erp, Server: "a-old"},
		&command.MoveClients{Request: sesamclient.Request{Client: erp, To: "b-new"}})
	env.MustApply("node:m1", fsmtest.DefinitionReports("b-new", "erp")...)
	finish("edit")

	move := func() *fsm.ClientMove { return env.View().MoveOf("a-old", "erp") }
	for !move().Done {
		env.MustApply("plan:clients", &command.ContinueClientMove{ID: move().ID})
		finish(move().Job)
		env.MustApply("plan:clients", &command.ContinueClientMove{ID: move().ID})
	}

	// The old server is installed anew, and the moves of its other clients stay open.
	drain := sesamclient.Request{From: "a-old", To: "b-new", Pools: map[string]string{"MONTH": "MONTH"}}
	env.MustApply("node:m1", fsmtest.DefinitionReports("a-old")...)
	env.MustApply("user:root", &command.MoveClients{Request: drain})

	v := env.View()
	if v.KeptClients.Len() < 2 || v.ClientMoves.Len() != 3 {
		env.T.Fatalf("got %d kept clients and %d moves, want 2 and 3", v.KeptClients.Len(), v.ClientMoves.Len())
	}
}
