package fsmtest

import (
	"bcm/fsm"
	"bcm/fsm/command"
)

// RunBackups runs backups of a task with those results, one after the other.
func (env *Env) RunBackups(name string, all ...fsm.Stats) {
	env.T.Helper()
	for i, stats := range all {
		id := name + string(rune('a'+i))
		env.StartTask(id, name)
		env.MustApply("node:b1", &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Stats: stats},
		})
	}
}

// AcceptAnomaly makes a backup with a suspicious result, accepts it, and deletes the one
// before.
func (env *Env) AcceptAnomaly() {
	env.T.Helper()
	env.MustApply("user:op", &command.CreateTask{
		ID:     "odd",
		Name:   "odd",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/odd"}, OneFileSystem: true},
		Level:  fsm.Full,
	})

	env.RunBackups("odd", fsm.Stats{Files: 500, Bytes: 5e6}, fsm.Stats{Files: 1, Bytes: 10})
	env.MustApply("user:op", &command.AcceptBackup{ID: "oddb"})
	env.MustApply("user:adm", &command.DeleteBackup{ID: "odda", Job: "forget-odda"})
}

// AddKeyedClient adds a client with an empty repository, and nodes for it.
func (env *Env) AddKeyedClient() {
	env.Join("vault", fsm.RoleStorage)
	env.Join("keyer", fsm.RoleBackupManager)

	repository := fsm.NewRepository{ID: "r-keyed", Password: []byte("sealed")}
	env.MustApply("user:root", &command.CreateClient{ID: "keyed", Name: "keyed", Repository: repository})
	env.MustApply("plan:assign", &command.PutAssignment{Client: "keyed", Storages: []string{"vault"}})
}

// StartKeyed starts a backup of the client of [Env.AddKeyedClient].
func (env *Env) StartKeyed(id string) {
	source := &fsm.Source{Paths: []string{"/x"}}
	env.MustApply("user:root", &command.CreateBackup{ID: id, Client: "keyed", Source: source})
	env.MustApply("plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "keyer",
		Storages: []string{"vault"},
	})
}

// FinishKeyed ends that backup successfully, with or without a proof of the key.
func (env *Env) FinishKeyed(id string, proved bool) {
	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Proved: proved}
	env.MustApply("node:keyer", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
}

// StartVerification starts a verification of a backup or, without one, of the repository.
func (env *Env) StartVerification(id, backup string) {
	create := &command.CreateJob{ID: id, Kind: fsm.VerifyJob, Backup: backup}
	if backup == "" {
		create.Repository = "r-keyed"
	}

	env.MustApply("user:root", create)
	env.MustApply("plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "keyer"})
}

// FinishVerification ends a verification.
func (env *Env) FinishVerification(id string, status fsm.Status) {
	env.MustApply("node:keyer", &command.FinishJob{ID: id, Attempt: 1, Outcome: fsm.Outcome{Status: status}})
}

// AddSizedTask adds a task whose backups report the sizes of their paths.
func (env *Env) AddSizedTask() {
	source := fsm.Source{Paths: []string{"/a", "/b"}}
	env.MustApply("user:root", &command.CreateTask{
		ID:     "sized",
		Name:   "sized",
		Client: "c1",
		Source: source,
	})
}

// EmptyB makes the second share empty.
func EmptyB(s *fsm.Sizes) { s.Paths[1] = fsm.PathSize{Path: "/b", Bare: true} }

// TwoShares returns the sizes of a large and a small share, after some changes.
func TwoShares(changes ...func(*fsm.Sizes)) *fsm.Sizes {
	s := &fsm.Sizes{
		Paths:  []fsm.PathSize{{Path: "/a", Files: 360, Mount: "/"}, {Path: "/b", Files: 60, Mount: "/b"}},
		Mounts: []fsm.PathSize{{Path: "/a/usb", Files: 5, Bytes: 5}},
		Filter: 1,
	}
	for _, change := range changes {
		change(s)
	}

	return s
}

// FinishSized runs a backup of the task of [Env.AddSizedTask], and returns it.
func (env *Env) FinishSized(id string, sizes *fsm.Sizes) *fsm.Backup {
	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Sizes: sizes}
	for _, p := range sizes.Paths {
		outcome.Stats.Files += p.Files
	}

	env.StartTask(id, "sized")
	env.MustApply("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
	return env.Backup(id)
}

// StartTask starts a new backup of a task on b1.
func (env *Env) StartTask(id, task string) {
	env.T.Helper()
	env.MustApply("user:bu", &command.CreateBackup{ID: id, Task: task})
	env.MustApply("plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s1"},
	})

	env.MustApply("node:b1", &command.StartBackup{ID: id, Attempt: 1})
}
