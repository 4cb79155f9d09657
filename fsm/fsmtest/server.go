package fsmtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// WithServer returns a populated test environment with a SEP sesam server that m1 monitors.
func WithServer(t testing.TB) *Env {
	env := Populated(t)
	env.AddServer()

	return env
}

// AddServer adds the server of [WithServer].
func (env *Env) AddServer() {
	env.T.Helper()
	env.MustApply("user:adm", &command.AddServer{
		ID:          "v1",
		Name:        "sesam-1",
		Address:     "https://sesam-1:11401",
		Account:     "bcm",
		Password:    []byte("sealed"),
		Fingerprint: Fingerprint,
	})

	env.MustApply("plan:members", &command.MarkNode{
		ID:       "m1",
		From:     fsm.Joining,
		To:       fsm.Online,
		LastSeen: env.Now,
	})

	env.MustApply("plan:sync", &command.AssignMonitor{ID: "v1", To: "m1"})
	env.MustApply("node:m1", &command.ObserveServer{
		ID:                  "v1",
		Release:             "5.2.0.3",
		MissingCapabilities: map[string]string{fsm.CanClusterMode: "not offered"},
	})

	env.MustApply(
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
}

// PairOp confirms that the server's user op is the cluster's. Until then, the step for that user is held.
func (env *Env) PairOp() {
	env.T.Helper()
	op := command.PairingTarget{Server: "v1", Name: "op"}
	env.MustApply("user:root", &command.PairObjects{Kind: fsm.ServerUser, Objects: []command.PairingTarget{op}})
}

// Server returns the server of [WithServer].
func (env *Env) Server() *fsm.SesamServer {
	env.T.Helper()
	s, ok := env.View().Servers.Get("v1")
	if !ok {
		env.T.Fatal("the server is gone")
	}

	return s
}

// Steps describes the steps for the server, one in each text.
func (env *Env) Steps() []string {
	var said []string
	for _, s := range sesamsync.Differences(env.View(), env.Server()) {
		said = append(said, strings.TrimSpace(fmt.Sprintf("%s %s %s %s",
			s.Do, s.Kind, s.Name, strings.Join(s.Fields, "+"))))
	}

	return said
}

// CarryOut changes the server's objects as the steps say.
func (env *Env) CarryOut(steps []fsm.Step) {
	env.T.Helper()
	for _, s := range steps {
		o := command.ObserveObjects{Server: "v1", Kind: s.Kind}
		if s.Do == fsm.RemoveStep {
			o.Gone = []string{s.Name}
		} else {
			o.Objects = []fsm.Observed{{Name: cmp.Or(s.NewName, s.Name), Remote: "r-" + s.Name, Facts: s.Facts}}
		}
		if s.NewName != "" {
			o.Gone = []string{s.Name}
		}
		if s.Object != "" && s.Was != nil && s.Do != fsm.RemoveStep {
			o.Objects[0].Remote = s.Remote
		}

		env.MustApply("node:m1", &o)
	}
}

// Order returns one of the orders of m1.
func (env *Env) Order(id string) fsm.Order {
	env.T.Helper()
	all := dispatch.Orders(env.View(), "m1").Items
	i := slices.IndexFunc(all, func(o fsm.Order) bool { return o.ID == id })
	if i < 0 {
		env.T.Fatalf("m1 has no order %s", id)
	}

	return all[i]
}

// Sync carries out one order for all differences.
func (env *Env) Sync(id string) {
	env.T.Helper()
	env.MustApply("plan:sync", &command.CreateSync{
		ID:       id,
		Server:   "v1",
		Revision: sesamsync.Revision(env.View().Tables),
		Steps:    sesamsync.Unheld(sesamsync.Differences(env.View(), env.Server())),
	})

	env.MustApply("plan:sync", &command.AssignJob{ID: id, From: fsm.Queued, Node: "m1"})
	env.CarryOut(env.Order(id).Steps)
	env.MustApply("node:m1", &command.FinishJob{ID: id, Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
}

// Observe makes the server v1 show more objects of a kind.
func (env *Env) Observe(kind fsm.RemoteKind, objects ...fsm.Observed) {
	env.T.Helper()
	env.MustApply("node:m1", &command.ObserveObjects{Server: "v1", Kind: kind, Objects: objects})
}

// WithTwoServers returns a test environment with a second server. Both servers accept connections of
// their own clients.
func WithTwoServers(t testing.TB) *Env {
	env := WithServer(t)
	env.MustApply("user:adm", &command.AddServer{
		ID:          "v2",
		Name:        "sesam-2",
		Address:     "https://sesam-2:11401",
		Account:     "bcm",
		Password:    []byte("sealed"),
		Fingerprint: Fingerprint,
		PassThrough: true,
	},
		&command.UpdateServer{ID: "v1", PassThrough: new(true)})

	env.MustApply("plan:sync", &command.AssignMonitor{ID: "v2", To: "m1"})
	env.MustApply("node:m1", &command.ReportNode{
		ID:          "m1",
		Addresses:   fsm.Addresses{API: "m1:7443", Sesam: "m1:7447"},
		Understands: fsm.Version,
	})

	return env
}

// WithSyncedUser returns a managed server that has got the user ada with her password.
func WithSyncedUser(t *testing.T, policy fsm.DriftPolicy) *Env {
	env := WithServer(t)
	env.PairOp()
	env.MustApply("user:root",
		&command.UpdateServer{ID: "v1", Mode: new(fsm.Managed), Policy: &policy},
		&command.CreateUser{
			ID:       "ada",
			Name:     "ada",
			Groups:   []string{fsm.RestoreUsers},
			Password: "hash",
			Secret:   []byte("sealed"),
		})

	env.Sync("first")
	env.MustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})
	env.SeeAda("r-ada", 100, true)

	return env
}

// SeeAda makes the server show the user ada.
func (env *Env) SeeAda(id string, changed table.Time, enabled bool) {
	env.Observe(fsm.ServerUser, fsm.Observed{
		Name:    "ada",
		Remote:  id,
		Changed: changed,
		Facts:   fsm.Facts{Enabled: enabled, Groups: []string{"RESTORE"}},
	})
}

// Fingerprint is that of the certificate of the servers.
const Fingerprint = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
