package fsmtest

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
)

// populated is the test environment that all populated ones are copied from.
var (
	populated     *Env
	populatedOnce sync.Once
)

// Populated returns a test environment with some rows of every kind. Its users are named after
// their groups; root and root2 are superusers, and night is in a group that is not predefined.
func Populated(t testing.TB) *Env {
	populatedOnce.Do(func() {
		populated = buildPopulatedEnv(t, fsm.Version)
		CheckInvariants(populated)
		populated.begun, populated.twin = populated.View(), populated.Replay().Now()
	})

	env := *populated
	env.T = t
	env.State = Fork(env.begun)
	env.Log = slices.Clip(env.Log)

	return &env
}

// AtFormat returns the rows of [Populated] in an older format. It is for tests of the replay and the migrations.
func AtFormat(t testing.TB, format int) *Env { return buildPopulatedEnv(t, format) }

func buildPopulatedEnv(t testing.TB, format int) *Env {
	env := newEnv(t, machine.New(hclog.NewNullLogger()), machine.New(hclog.NewNullLogger()))
	env.MustApply("system:init", &command.InitCluster{
		Format:        format,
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
			ID:          "m1",
			Name:        "manager-1",
			Roles:       []string{fsm.RoleManager},
			Addresses:   fsm.Addresses{Member: "m1:7444"},
			Understands: format,
		},
		Certificate: fsm.Certificate{ID: "cert-m1", NotAfter: StartTime.Add(72 * time.Hour)},
	})

	for name, group := range SortedByKey(
		map[string]string{
			"root2": fsm.Superusers,
			"adm":   fsm.Administrators,
			"op":    fsm.Operators,
			"bu":    fsm.BackupUsers,
			"ru":    fsm.RestoreUsers,
			"aud":   fsm.Auditors,
		},
	) {
		env.MustApply("user:root", &command.CreateUser{
			ID:       "u-" + name,
			Name:     name,
			Groups:   []string{group},
			Password: "hash",
		})
	}

	env.MustApply(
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

	for id, roles := range SortedByKey(
		map[string][]string{"b1": {fsm.RoleBackupManager}, "b2": {fsm.RoleBackupManager}, "s1": {fsm.RoleStorage},
			"s2": {fsm.RoleStorage, fsm.RoleBackupManager}},
	) {
		env.Join(id, roles...)
	}

	env.MustApply(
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

	env.MustApply("system:login", &command.CreateSession{
		ID:   "ses",
		User: "u-op",
		Hash: []byte("ses-hash"),
		From: "10.0.0.1",
		TTL:  time.Hour,
	})

	env.MustApply(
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

	env.MustApply("plan:assign", &command.PutAssignment{
		Client:   "c1",
		Managers: []string{"b1", "b2"},
		Storages: []string{"s1"},
	})

	env.StartTask("done", "t1")
	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "done",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap", Stats: fsm.Stats{Files: 3}},
	})

	env.StartTask("live", "t3")
	env.MustApply("user:bu", &command.CreateBackup{ID: "wait", Task: "t2"})
	env.MustApply("user:ru", &command.CreateJob{
		ID:      "restore",
		Kind:    fsm.RestoreJob,
		Backup:  "done",
		Node:    "b2",
		Restore: fsm.Restore{Target: "/tmp/r"},
	})

	env.MustApply("user:bu", &command.CreateJob{ID: "verify", Kind: fsm.VerifyJob, Backup: "done"})
	env.MustApply("plan:place", &command.AssignJob{ID: "restore", From: fsm.Queued, Node: "b2"})
	return env
}
