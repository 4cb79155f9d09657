package machine

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/sesamsync"
)

// serverEnv returns a populated test environment with a SEP sesam server that m1 monitors.
func serverEnv(t testing.TB) *testEnv {
	l := populatedEnv(t)
	l.mustApply("user:adm", &command.AddServer{
		ID:          "v1",
		Name:        "sesam-1",
		Address:     "https://sesam-1:11401",
		Account:     "bcm",
		Password:    []byte("sealed"),
		Fingerprint: finger,
	})

	l.mustApply("plan:members", &command.MarkNode{
		ID:       "m1",
		From:     fsm.Joining,
		To:       fsm.Online,
		LastSeen: l.now,
	})

	l.mustApply("plan:sync", &command.AssignMonitor{ID: "v1", To: "m1"})
	l.mustApply("node:m1", &command.ObserveServer{
		ID:                  "v1",
		Release:             "5.2.0.3",
		MissingCapabilities: map[string]string{fsm.CanClusterMode: "not offered"},
	})

	l.mustApply(
		"node:m1",
		&command.ObserveObjects{
			Server:   "v1",
			Kind:     fsm.ServerGroup,
			Complete: true,
			Objects: []fsm.Observed{
				{Name: "ADMIN", Remote: "1", Facts: fsm.Facts{Enabled: true}},
				{Name: "Tape", Remote: "7", Facts: fsm.Facts{Enabled: true}},
			},
		},
		&command.ObserveObjects{
			Server:   "v1",
			Kind:     fsm.ServerUser,
			Complete: true,
			Objects: []fsm.Observed{
				{Name: "Administrator", Remote: "1", Facts: fsm.Facts{Enabled: true, Groups: []string{"SUPERUSER"}}},
				{Name: "op", Remote: "5", Facts: fsm.Facts{Enabled: false, Groups: []string{"OPERATOR"}}},
				{Name: "local", Remote: "6", Facts: fsm.Facts{Enabled: true, Groups: []string{"OPERATOR", "Tape"}}}},
		},
		&command.ObserveObjects{
			Server:   "v1",
			Kind:     fsm.ServerClient,
			Complete: true,
			Objects:  []fsm.Observed{{Name: "web", Remote: "3"}},
		},
	)

	return l
}

// useServer uses every command about servers.
func (l *testEnv) useServer() {
	l.t.Helper()
	l.mustApply("user:root", &command.AddServer{
		ID:          "v1",
		Name:        "sesam-1",
		Address:     "https://sesam-1:11401",
		Account:     "bcm",
		Password:    []byte("sealed"),
		Fingerprint: finger,
	})

	l.mustApply("plan:sync", &command.AssignMonitor{ID: "v1", To: "m1"})
	l.mustApply(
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

	l.mustApply(
		"user:root",
		&command.UpdateServer{
			ID:       "v1",
			Mode:     ptr(fsm.Managed),
			Policy:   ptr(fsm.AdoptDrift),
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

	l.sync("sync")
	l.mustApply(
		"plan:sync",
		&command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(l.view().Tables)},
		&command.RecordDrift{
			ID:       "v1",
			Revision: sesamsync.Revision(l.view().Tables),
			Drift:    []fsm.Step{{Do: fsm.RemoveStep, Kind: fsm.ServerUser, Name: "x"}},
		},
		&command.AdoptDrift{ID: "v1", Revision: sesamsync.Revision(l.view().Tables)},
	)

	l.mustApply(
		"user:root",
		&command.RetrySync{IDs: []string{"v1"}},
		&command.CallServer{ID: "v1", Method: "POST", Path: "/sep/api/v2/clients/create"},
		&command.UpdateUser{ID: "u-three", Password: ptr("hash"), Secret: []byte("sealed")},
	)

	l.mustApply("node:m1", &command.ObserveObjects{
		Server:  "v1",
		Kind:    fsm.ServerTask,
		Objects: []fsm.Observed{{Name: "nightly", Parent: "web"}},
	})

	l.mustApply("user:root", &command.CreateLaunch{ID: "launch", Server: "sesam-1", Task: "nightly"})
	l.now = l.now.Add(fsm.KeepPasswords)
	l.mustApply("plan:sync", &command.ExpirePassword{ID: "u-three"})
	l.useDirectories()
	l.addAgent()
	l.mustApply("user:root", l.pairFor("p1"))
	l.install("p1", fsm.Outcome{Status: fsm.Succeeded})
	l.mustApply("plan:certify", &command.PostponeKeyPair{Node: "v1", RenewedID: "p1", Error: "odd name"})
}

// useDirectories uses every command about directories.
func (l *testEnv) useDirectories() {
	l.t.Helper()
	l.mustApply(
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
			Type:    ptr(fsm.ActiveDirectory),
			Domain:  ptr("x.org"),
			Sealed:  []byte("anew"),
			Servers: &[]string{"*"},
		},
		&command.CreateCredential{ID: "cr2", Name: "old", Directory: fsm.Directory{Type: fsm.LDAP, URL: "ldap://old"}},
		&command.RemoveCredential{ID: "cr2"},
		&command.PutACL{Noun: "schedules", Object: "nightly", Groups: []string{fsm.Operators}},
	)

	l.sync("sync-directory")
	l.mustApply("node:m1", &command.ObserveObjects{
		Server: "v1",
		Kind:   fsm.ServerUser,
		Objects: []fsm.Observed{{
			Name:      "three",
			Facts:     fsm.Facts{Enabled: false},
			Changed:   startTime,
			ChangedBy: "somebody",
		}},
	})

	l.mustApply("plan:sync", &command.RecordDrift{
		ID:       "v1",
		Revision: sesamsync.Revision(l.view().Tables),
		Drift: []fsm.Step{{
			Do:     fsm.ChangeStep,
			Kind:   fsm.ServerUser,
			Name:   "three",
			Fields: []string{"enabled"},
		}},
	})

	l.mustApply("user:root", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "three", Winner: "sesam-1"})
}

func (l *testEnv) server() *fsm.SesamServer {
	l.t.Helper()
	s, ok := l.view().Servers.Get("v1")
	if !ok {
		l.t.Fatal("the server is gone")
	}

	return s
}

// steps describes the steps for the server, one in each text.
func (l *testEnv) steps() []string {
	var said []string
	for _, s := range sesamsync.Differences(l.view(), l.server()) {
		said = append(said, strings.TrimSpace(fmt.Sprintf("%s %s %s %s",
			s.Do, s.Kind, s.Name, strings.Join(s.Fields, "+"))))
	}

	return said
}

// carryOut changes the server's objects as the steps say.
func (l *testEnv) carryOut(steps []fsm.Step) {
	l.t.Helper()
	for _, s := range steps {
		o := command.ObserveObjects{Server: "v1", Kind: s.Kind}
		if s.Do == fsm.RemoveStep {
			o.Gone = []string{s.Name}
		} else {
			o.Objects = []fsm.Observed{{Name: s.Name, Remote: "r-" + s.Name, Facts: s.Facts}}
		}

		l.mustApply("node:m1", &o)
	}
}

// order returns one of the orders of m1.
func (l *testEnv) order(id string) fsm.Order {
	l.t.Helper()
	all := dispatch.Orders(l.view(), "m1").Items
	i := slices.IndexFunc(all, func(o fsm.Order) bool { return o.ID == id })
	if i < 0 {
		l.t.Fatalf("m1 has no order %s", id)
	}

	return all[i]
}

// sync carries out one order for all differences.
func (l *testEnv) sync(id string) {
	l.t.Helper()
	l.mustApply("plan:sync", &command.CreateSync{
		ID:       id,
		Server:   "v1",
		Revision: sesamsync.Revision(l.view().Tables),
		Steps:    sesamsync.Differences(l.view(), l.server()),
	})

	l.mustApply("plan:sync", &command.AssignJob{ID: id, From: fsm.Queued, Node: "m1"})
	l.carryOut(l.order(id).Steps)
	l.mustApply("node:m1", &command.FinishJob{ID: id, Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
}
