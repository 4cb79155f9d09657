package machine_test

import (
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamsync"
)

// useServer uses every command about servers.
func useServer(env *fsmtest.Env) {
	env.T.Helper()
	env.MustApply("user:root", &command.AddServer{
		ID:          "v1",
		Name:        "sesam-1",
		Address:     "https://sesam-1:11401",
		Account:     "bcm",
		Password:    []byte("sealed"),
		Fingerprint: fsmtest.Fingerprint,
	})

	env.MustApply("plan:sync", &command.AssignMonitor{ID: "v1", To: "m1"})
	env.MustApply(
		"node:m1",
		&command.ObserveServer{
			ID:                  "v1",
			Release:             "5.2",
			MissingCapabilities: map[string]string{fsm.CanACLs: "too old"},
		},
		&command.ObserveObjects{
			Server:   "v1",
			Kind:     fsm.ServerUser,
			Complete: true,
			Objects:  []fsm.Observed{{Name: "local", Remote: "6", Facts: fsm.Facts{Enabled: true}}},
		},
	)

	env.MustApply(
		"user:root",
		&command.UpdateServer{
			ID:       "v1",
			Mode:     new(fsm.Managed),
			Policy:   new(fsm.AdoptDrift),
			TakeOver: true,
		},
		&command.CreateUser{
			ID:       "u-three",
			Name:     "three",
			Groups:   []string{fsm.Operators},
			Password: "hash",
			Secret:   []byte("sealed"),
		},
	)

	env.MustApply("node:m1", &command.ObserveServer{ID: "v1", Release: "5.2"}) // ends the take-over
	env.Sync("sync")
	env.MustApply(
		"plan:sync",
		&command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)},
		&command.RecordDrift{
			ID:       "v1",
			Revision: sesamsync.Revision(env.View().Tables),
			Drift:    []fsm.Step{{Do: fsm.RemoveStep, Kind: fsm.ServerUser, Name: "x"}},
		},
		&command.AdoptDrift{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)},
	)

	env.MustApply(
		"user:root",
		&command.RetrySync{IDs: []string{"v1"}},
		&command.CallServer{ID: "v1", Method: "POST", Path: "/sep/api/v2/clients/create"},
		&command.UpdateUser{ID: "u-three", Password: new("hash"), Secret: []byte("sealed")},
	)

	env.MustApply("node:m1", &command.ObserveObjects{
		Server:  "v1",
		Kind:    fsm.ServerTask,
		Objects: []fsm.Observed{{Name: "nightly", Parent: "web"}},
	})

	env.MustApply("user:root", &command.CreateLaunch{ID: "launch", Server: "sesam-1", Task: "nightly"})
	env.Now = env.Now.Add(fsm.KeepPasswords)
	env.MustApply("plan:sync", &command.ExpirePassword{ID: "u-three"})
	useDirectories(env)
	env.AddAgent()
	env.MustApply("user:root", env.PairFor("p1"))
	env.Install("p1", fsm.Outcome{Status: fsm.Succeeded})
	env.MustApply("plan:certify", &command.PostponeKeyPair{Node: "v1", RenewedID: "p1", Error: "odd name"})
}

// useDirectories uses every command about directories.
func useDirectories(env *fsmtest.Env) {
	env.T.Helper()
	env.MustApply(
		"user:root",
		&command.UpdateGroup{ID: "operators", External: &[]string{"CN=Ops,DC=x", "ops"}},
		&command.CreateGroup{ID: "g-ext", Name: "From outside", External: []string{"guests"}},
		&command.CreateCredential{
			ID:      "cr1",
			Name:    "ldap",
			Servers: []string{"sesam-1"},
			Sealed:  []byte("sealed"),
			Directory: fsm.Directory{
				Type:     fsm.LDAP,
				URL:      "ldaps://ldap:636",
				UserBase: "ou=people,dc=x",
				Base:     "ou=groups,dc=x",
				Manager:  "cn=bcm,dc=x",
				Rank:     1,
			},
		},
		&command.UpdateCredential{
			ID:      "cr1",
			Type:    new(fsm.ActiveDirectory),
			Domain:  new("x.org"),
			Sealed:  []byte("anew"),
			Servers: &[]string{"*"},
		},
		&command.CreateCredential{ID: "cr2", Name: "old", Directory: fsm.Directory{Type: fsm.LDAP, URL: "ldap://old"}},
		&command.RemoveCredential{ID: "cr2"},
		&command.PutACL{Noun: "schedules", Object: "nightly", Groups: []string{fsm.Operators}},
	)

	env.Sync("sync-directory")
	env.MustApply("node:m1", &command.ObserveObjects{
		Server: "v1",
		Kind:   fsm.ServerUser,
		Objects: []fsm.Observed{{
			Name:      "three",
			Facts:     fsm.Facts{Enabled: false},
			Changed:   fsmtest.StartTime,
			ChangedBy: "somebody",
		}},
	})

	env.MustApply("plan:sync", &command.RecordDrift{
		ID:       "v1",
		Revision: sesamsync.Revision(env.View().Tables),
		Drift: []fsm.Step{{
			Do:     fsm.ChangeStep,
			Kind:   fsm.ServerUser,
			Name:   "three",
			Fields: []string{"enabled"},
		}},
	})

	env.MustApply("user:root", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "three", Winner: "sesam-1"})
}

// useEntrances uses every command about entrances.
func useEntrances(env *fsmtest.Env) {
	env.T.Helper()
	env.MustApply("user:root", &command.UpdateServer{
		ID:          "v1",
		PassThrough: new(true),
		SNI:         new("sesam-1.example.org"),
		Entrances:   &[]fsm.Entrance{{Listen: 18401}, {Listen: 11000, To: 11000}},
	})

	env.MustApply("node:m1", &command.ReportEntrances{
		ID:     "m1",
		Closed: map[int]string{11000: "address already in use"},
	})
	env.MustApply("user:root", &command.AssignServer{Client: "c1", Server: "sesam-1"})
}
