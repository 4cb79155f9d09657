package fsmtest

import (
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
	l := Populated(t)
	l.MustApply("user:adm", &command.AddServer{
		ID:          "v1",
		Name:        "sesam-1",
		Address:     "https://sesam-1:11401",
		Account:     "bcm",
		Password:    []byte("sealed"),
		Fingerprint: Fingerprint,
	})

	l.MustApply("plan:members", &command.MarkNode{
		ID:       "m1",
		From:     fsm.Joining,
		To:       fsm.Online,
		LastSeen: l.Now,
	})

	l.MustApply("plan:sync", &command.AssignMonitor{ID: "v1", To: "m1"})
	l.MustApply("node:m1", &command.ObserveServer{
		ID:                  "v1",
		Release:             "5.2.0.3",
		MissingCapabilities: map[string]string{fsm.CanClusterMode: "not offered"},
	})

	l.MustApply(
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

// Server returns the server of [WithServer].
func (l *Env) Server() *fsm.SesamServer {
	l.T.Helper()
	s, ok := l.View().Servers.Get("v1")
	if !ok {
		l.T.Fatal("the server is gone")
	}

	return s
}

// Steps describes the steps for the server, one in each text.
func (l *Env) Steps() []string {
	var said []string
	for _, s := range sesamsync.Differences(l.View(), l.Server()) {
		said = append(said, strings.TrimSpace(fmt.Sprintf("%s %s %s %s",
			s.Do, s.Kind, s.Name, strings.Join(s.Fields, "+"))))
	}

	return said
}

// CarryOut changes the server's objects as the steps say.
func (l *Env) CarryOut(steps []fsm.Step) {
	l.T.Helper()
	for _, s := range steps {
		o := command.ObserveObjects{Server: "v1", Kind: s.Kind}
		if s.Do == fsm.RemoveStep {
			o.Gone = []string{s.Name}
		} else {
			o.Objects = []fsm.Observed{{Name: s.Name, Remote: "r-" + s.Name, Facts: s.Facts}}
		}

		l.MustApply("node:m1", &o)
	}
}

// Order returns one of the orders of m1.
func (l *Env) Order(id string) fsm.Order {
	l.T.Helper()
	all := dispatch.Orders(l.View(), "m1").Items
	i := slices.IndexFunc(all, func(o fsm.Order) bool { return o.ID == id })
	if i < 0 {
		l.T.Fatalf("m1 has no order %s", id)
	}

	return all[i]
}

// Sync carries out one order for all differences.
func (l *Env) Sync(id string) {
	l.T.Helper()
	l.MustApply("plan:sync", &command.CreateSync{
		ID:       id,
		Server:   "v1",
		Revision: sesamsync.Revision(l.View().Tables),
		Steps:    sesamsync.Differences(l.View(), l.Server()),
	})

	l.MustApply("plan:sync", &command.AssignJob{ID: id, From: fsm.Queued, Node: "m1"})
	l.CarryOut(l.Order(id).Steps)
	l.MustApply("node:m1", &command.FinishJob{ID: id, Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
}

// Observe makes the server v1 show more objects of a kind.
func (l *Env) Observe(kind fsm.RemoteKind, objects ...fsm.Observed) {
	l.T.Helper()
	l.MustApply("node:m1", &command.ObserveObjects{Server: "v1", Kind: kind, Objects: objects})
}

// WithTwoServers returns a test environment with a second server. Both servers accept connections of
// their own clients.
func WithTwoServers(t testing.TB) *Env {
	l := WithServer(t)
	l.MustApply("user:adm", &command.AddServer{
		ID:          "v2",
		Name:        "sesam-2",
		Address:     "https://sesam-2:11401",
		Account:     "bcm",
		Password:    []byte("sealed"),
		Fingerprint: Fingerprint,
		PassThrough: true,
	},
		&command.UpdateServer{ID: "v1", PassThrough: new(true)})

	l.MustApply("plan:sync", &command.AssignMonitor{ID: "v2", To: "m1"})
	l.MustApply("node:m1", &command.ReportNode{ID: "m1", Addresses: fsm.Addresses{API: "m1:7443", Sesam: "m1:7447"}})
	return l
}

// WithSyncedUser returns a managed server that has got the user ada with her password.
func WithSyncedUser(t *testing.T, policy fsm.DriftPolicy) *Env {
	l := WithServer(t)
	l.Upgrade()
	l.MustApply("user:root",
		&command.UpdateServer{ID: "v1", Mode: new(fsm.Managed), Policy: &policy},
		&command.CreateUser{
			ID:       "ada",
			Name:     "ada",
			Password: "hash",
			Secret:   []byte("sealed"),
		})

	l.Sync("first")
	l.MustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(l.View().Tables)})
	l.SeeAda("r-ada", 100, true)

	return l
}

// SeeAda makes the server show the user ada.
func (l *Env) SeeAda(id string, changed table.Time, enabled bool) {
	l.Observe(fsm.ServerUser, fsm.Observed{
		Name:    "ada",
		Remote:  id,
		Changed: changed,
		Facts:   fsm.Facts{Enabled: enabled},
	})
}

// Fingerprint is that of the certificate of the servers.
const Fingerprint = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
