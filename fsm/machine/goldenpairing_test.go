package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamsync"
)

func init() { addGoldenStep("links", goldenPairings) }

func goldenPairings(env *fsmtest.Env) {
	const server = "linked"
	member := fsm.Facts{Enabled: true, Groups: []string{"RESTORE", "Vault"}}
	account := func(name string) []command.PairingTarget {
		return []command.PairingTarget{{Server: server, Name: name}}
	}

	env.MustApply("user:root",
		&command.AddServer{
			ID:          server,
			Name:        server,
			Address:     "https://linked:11401",
			Account:     "bcm",
			Password:    []byte("sealed"),
			Fingerprint: "f" + fsmtest.Fingerprint[1:],
		},
		&command.CreateUser{ID: "u-mueller", Name: "mueller", Password: "hash"},
		&command.CreateUser{
			ID:       "u-meier",
			Name:     "meier",
			Password: "hash",
			Servers:  &[]command.AccountChange{},
		})

	env.MustApply("plan:sync", &command.AssignMonitor{ID: server, To: "m1"})
	env.MustApply("node:m1",
		&command.ObserveObjects{
			Server: server,
			Kind:   fsm.ServerUser,
			More:   true,
			Objects: []fsm.Observed{
				{Name: "Mueller", Remote: "5", Facts: member},
				{Name: "meier", Remote: "6", Facts: member},
				{Name: "schulz", Remote: "7", Facts: member},
			},
		},
		&command.ObserveObjects{Server: server, Kind: fsm.ServerGroup, Objects: []fsm.Observed{
			{Name: "Vault", Remote: "5", Facts: fsm.Facts{Enabled: true, HasRoles: true, Roles: []string{"All"}}},
		}})

	env.MustApply("user:root",
		&command.UpdateServer{ID: server, Mode: new(fsm.Managed), TakeOver: true},
		&command.PairObjects{Kind: fsm.ServerUser, Objects: account("mueller")},
		&command.PairObjects{Kind: fsm.ServerUser, Objects: account("meier"), Local: true},
		&command.UpdateUser{
			ID:      "u-mueller",
			Servers: &[]command.AccountChange{{Server: server, Groups: &[]string{"Vault"}}},
		})
	env.MustApply("node:m1", &command.ObserveServer{ID: server})
	env.MustApply("system:login", &command.OfferPassword{ID: "u-mueller", Password: "hash", Secret: []byte("sealed")})

	s, _ := env.View().Servers.Get(server)
	env.MustApply("plan:sync", &command.CreateSync{
		ID:       "sync-linked",
		Server:   server,
		Revision: sesamsync.Revision(env.View().Tables),
		Steps:    sesamsync.Unheld(sesamsync.Differences(env.View(), s)),
		From:     s.Index,
	})
}
