package machine

import (
	"context"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// startTime is the time at which the states of these tests begin.
var startTime = table.At(time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC))

// testEnv is a state that tests change by commands, each in a record of its own, with the
// resulting log.
type testEnv struct {
	t     testing.TB
	state *FSM
	log   []fsm.Entry
	now   table.Time
	begun *fsm.View // the initial state, which sound has checked
	twin  *fsm.View // the initial state of another replica
}

func newTestEnv(t testing.TB) *testEnv {
	state := New(hclog.NewNullLogger())
	twin := New(hclog.NewNullLogger())
	return &testEnv{
		t:     t,
		state: state,
		now:   startTime,
		begun: state.Now(),
		twin:  twin.Now(),
	}
}

// fork returns a state that begins like a view and changes independently.
func fork(v *fsm.View) *FSM {
	f := New(hclog.NewNullLogger())
	f.State = v.Fork()
	return f
}

// replay returns the state of another replica with the same log.
func (l *testEnv) replay() *FSM {
	l.t.Helper()
	twin := fork(l.twin)
	for i, e := range l.log[l.twin.Index:] {
		if _, err := twin.Replay(l.twin.Index+uint64(i)+1, e); err != nil {
			l.t.Fatal(err)
		}
	}

	return twin
}

func (l *testEnv) view() *fsm.View { return l.state.Now() }

// try applies a command in an entry of its own, a second after the last.
func (l *testEnv) try(by string, cmd fsm.Command) (fsm.Result, error) {
	l.t.Helper()
	e, err := NewEntry(context.Background(), by, cmd)
	if err != nil {
		l.t.Fatal(err)
	}

	return l.apply(e)
}

func (l *testEnv) apply(e fsm.Entry) (fsm.Result, error) {
	l.t.Helper()
	l.now = l.now.Add(time.Second)
	e.At = l.now
	l.log = append(l.log, e)

	answers, err := l.state.Replay(uint64(len(l.log)), e)
	if err != nil {
		l.t.Fatal(err)
	}

	return answers.At(0)
}

func (l *testEnv) mustApply(by string, cmds ...fsm.Command) {
	l.t.Helper()
	for _, cmd := range cmds {
		if _, err := l.try(by, cmd); err != nil {
			l.t.Fatalf("%s by %s: %v", KindOf(cmd), by, err)
		}
	}
}

// furnishedOnce is the test environment that all populated ones are copied from.
var furnishedOnce *testEnv

// populatedEnv returns a test environment with some rows of every kind. Its users are named after
// their groups; root and root2 are superusers, and night is in a group that is not predefined.
func populatedEnv(t testing.TB) *testEnv {
	if furnishedOnce == nil {
		furnishedOnce = buildPopulatedEnv(t)
		checkInvariants(furnishedOnce)
		furnishedOnce.begun, furnishedOnce.twin = furnishedOnce.view(), furnishedOnce.replay().Now()
	}

	l := *furnishedOnce
	l.t = t
	l.state = fork(l.begun)
	l.log = slices.Clip(l.log)

	return &l
}

func buildPopulatedEnv(t testing.TB) *testEnv {
	l := newTestEnv(t)
	l.mustApply("system:init", &command.InitCluster{
		Cluster:       "cl",
		CACertificate: []byte("ca"),
		CAKey:         []byte("sealed"),
		Admin: command.CreateUser{
			ID:       "u-root",
			Name:     "root",
			Groups:   []string{fsm.Superusers},
			Password: "hash",
		},
		Manager: fsm.NewNode{
			ID:        "m1",
			Name:      "manager-1",
			Roles:     []string{fsm.RoleManager},
			Addresses: fsm.Addresses{Member: "m1:7444"},
		},
		Certificate: fsm.Certificate{Meta: table.Meta{ID: "cert-m1"}, NotAfter: startTime.Add(72 * time.Hour)},
	})

	for name, group := range sortedByKey(
		map[string]string{
			"root2": fsm.Superusers,
			"adm":   fsm.Administrators,
			"op":    fsm.Operators,
			"bu":    fsm.BackupUsers,
			"ru":    fsm.RestoreUsers,
			"aud":   fsm.Auditors,
		},
	) {
		l.mustApply("user:root", &command.CreateUser{
			ID:       "u-" + name,
			Name:     name,
			Groups:   []string{group},
			Password: "hash",
		})
	}

	l.mustApply(
		"user:root",
		&command.CreateUser{
			ID:       "u-off",
			Name:     "off",
			Groups:   []string{fsm.Administrators},
			Password: "hash",
			Disabled: true,
		},
		&command.CreateGroup{
			ID:     "g-night",
			Name:   "Night shift",
			Rank:   10,
			Rights: []fsm.Right{fsm.BackupsRead, fsm.NodesRead},
		},
		&command.CreateUser{
			ID:       "u-night",
			Name:     "night",
			Groups:   []string{"Night shift"},
			Password: "hash",
		},
	)

	for id, roles := range sortedByKey(
		map[string][]string{"b1": {fsm.RoleBackupManager}, "b2": {fsm.RoleBackupManager}, "s1": {fsm.RoleStorage},
			"s2": {fsm.RoleStorage, fsm.RoleBackupManager}},
	) {
		l.join(id, roles...)
	}

	l.mustApply(
		"user:root",
		&command.CreateToken{
			ID:    "jt",
			Kind:  fsm.JoinToken,
			Name:  "two more",
			Hash:  []byte("jt-hash"),
			Roles: []string{fsm.RoleBackupManager},
			Uses:  1,
			TTL:   time.Hour,
		},
		&command.CreateToken{
			ID:   "at",
			Kind: fsm.APIToken,
			Hash: []byte("at-hash"),
			User: "u-op",
			TTL:  time.Hour,
		},
	)

	l.mustApply("system:login", &command.CreateSession{
		ID:   "ses",
		User: "u-op",
		Hash: []byte("ses-hash"),
		From: "10.0.0.1",
		TTL:  time.Hour,
	})

	l.mustApply(
		"user:op",
		&command.CreateClient{
			ID:         "c1",
			Name:       "web",
			Address:    "10.1.1.1",
			Labels:     map[string]string{"rack": "7"},
			Repository: fsm.NewRepository{ID: "r1", Password: []byte("sealed")},
		},
		&command.CreateClient{
			ID:         "c2",
			Name:       "db",
			Repository: fsm.NewRepository{ID: "r2", Password: []byte("sealed"), Quota: 1 << 40},
		},
		&command.CreateSchedule{
			ID:   "nightly",
			Name: "nightly",
			Cron: "0 2 * * *",
			Zone: "Europe/Berlin",
		},
		&command.CreateTask{
			ID:       "t1",
			Name:     "web files",
			Client:   "web",
			Source:   fsm.Source{Paths: []string{"/srv"}},
			Schedule: "nightly",
		},
		&command.CreateTask{
			ID:     "t2",
			Name:   "db dump",
			Client: "db",
			Source: fsm.Source{Command: []string{"pg_dump"}, Name: "db.sql"},
			Nodes:  []string{"b2"},
		},
		&command.CreateTask{
			ID:     "t3",
			Name:   "web logs",
			Client: "web",
			Source: fsm.Source{Paths: []string{"/var/log"}},
		},
	)

	l.mustApply("plan:assign", &command.PutAssignment{
		Client:   "c1",
		Managers: []string{"b1", "b2"},
		Storages: []string{"s1"},
	})

	l.run("done", "t1")
	l.mustApply("node:b1", &command.FinishBackup{
		ID:      "done",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap", Stats: fsm.Stats{Files: 3}},
	})

	l.run("live", "t3")
	l.mustApply("user:bu", &command.CreateBackup{ID: "wait", Task: "t2"})
	l.mustApply("user:ru", &command.CreateJob{
		ID:      "restore",
		Kind:    fsm.RestoreJob,
		Backup:  "done",
		Node:    "b2",
		Restore: fsm.Restore{Target: "/tmp/r"},
	})

	l.mustApply("user:bu", &command.CreateJob{ID: "verify", Kind: fsm.VerifyJob, Backup: "done"})
	l.mustApply("plan:place", &command.AssignJob{ID: "restore", From: fsm.Queued, Node: "b2"})
	return l
}

// join admits a node by a token and marks it online.
func (l *testEnv) join(id string, roles ...string) {
	l.t.Helper()
	l.mustApply("system:test", &command.CreateToken{
		ID:    "jt-" + id,
		Kind:  fsm.JoinToken,
		Hash:  []byte(id),
		Roles: roles,
		Uses:  1,
		TTL:   time.Hour,
	})

	l.mustApply("system:join", l.joining(id, "jt-"+id, id, roles...))
	l.mustApply("plan:members", &command.MarkNode{
		ID:       id,
		From:     fsm.Joining,
		To:       fsm.Online,
		LastSeen: l.now,
	})
}

func (l *testEnv) joining(id, token, secret string, roles ...string) *command.JoinNode {
	return &command.JoinNode{
		Token:  token,
		Secret: []byte(secret),
		Key:    []byte("key of " + id),
		Node: fsm.NewNode{
			ID:          id,
			Name:        "name-" + id,
			Roles:       roles,
			Addresses:   fsm.Addresses{Storage: id + ":7446"},
			Understands: fsm.Version,
		},
		Certificate: fsm.Certificate{Meta: table.Meta{ID: "cert-" + id}, NotAfter: startTime.Add(24 * time.Hour)},
	}
}

// run starts a new backup of a task on b1.
func (l *testEnv) run(id, task string) {
	l.t.Helper()
	l.mustApply("user:bu", &command.CreateBackup{ID: id, Task: task})
	l.mustApply("plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s1"},
	})

	l.mustApply("node:b1", &command.StartBackup{ID: id, Attempt: 1})
}

// sortedByKey ranges over a map in the order of its keys.
func sortedByKey[V any](m map[string]V) func(yield func(string, V) bool) {
	return func(yield func(string, V) bool) {
		for _, k := range slices.Sorted(maps.Keys(m)) {
			if !yield(k, m[k]) {
				return
			}
		}
	}
}

// rows returns the fields of all rows, apart from the audit trail, the stored answers, and
// fields that change with every entry.
func rows(v *fsm.View) map[string]map[string]any {
	all := make(map[string]map[string]any)
	for _, t := range v.List() {
		if t.Name() == "events" || t.Name() == "requests" {
			continue
		}

		_ = t.Each(func(row any) error {
			fields := make(map[string]any)
			if err := table.Decode(table.MustEncode(row), &fields); err != nil {
				return err
			}

			id := fmt.Sprint(fields["id"])
			for _, name := range []string{"id", "index", "created_at", "updated_at"} {
				delete(fields, name)
			}

			all[t.Name()+"/"+id] = fields
			return nil
		})
	}

	return all
}

// difference describes line by line how two states differ: "+ users/u1 email=…, name=…", "-
// users/u1", "~ users/u1 enabled: true → false".
func difference(was, is map[string]map[string]any) []string {
	var lines []string
	for id := range sortedByKey(was) {
		if is[id] == nil {
			lines = append(lines, "- "+id)
		}
	}

	for id, fields := range sortedByKey(is) {
		var said []string
		for name, value := range sortedByKey(fields) {
			switch old, ok := was[id][name]; {
			case was[id] == nil:
				said = append(said, name+"="+plain(value))
			case !ok || plain(old) != plain(value):
				said = append(said, name+": "+plain(old)+" → "+plain(value))
			}
		}

		for name, value := range sortedByKey(was[id]) {
			if _, ok := fields[name]; !ok {
				said = append(said, name+": "+plain(value)+" → <nil>")
			}
		}

		switch {
		case was[id] == nil:
			lines = append(lines, "+ "+id+" "+strings.Join(said, ", "))
		case len(said) > 0:
			lines = append(lines, "~ "+id+" "+strings.Join(said, ", "))
		}
	}

	return lines
}

func plain(value any) string {
	switch v := value.(type) {
	case []byte:
		if s := string(v); strings.ToValidUTF8(s, "") == s {
			return s
		}
		return hex.EncodeToString(v)
	case uint64:
		if table.Time(v) > startTime-table.Time(time.Hour) {
			return table.Time(v).Time().Format("15:04:05")
		}
	}

	return fmt.Sprint(value)
}
