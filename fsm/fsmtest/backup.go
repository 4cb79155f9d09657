package fsmtest

import (
	"bcm/fsm"
	"bcm/fsm/command"
)

// RunBackups runs backups of a task with those results, one after the other.
func (l *Env) RunBackups(name string, all ...fsm.Stats) {
	l.T.Helper()
	for i, stats := range all {
		id := name + string(rune('a'+i))
		l.StartTask(id, name)
		l.MustApply("node:b1", &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Stats: stats},
		})
	}
}

// AcceptAnomaly makes a backup with a suspicious result, accepts it, and deletes the one
// before.
func (l *Env) AcceptAnomaly() {
	l.T.Helper()
	l.MustApply("user:op", &command.CreateTask{
		ID:     "odd",
		Name:   "odd",
		Client: "c1",
		Source: fsm.Source{Paths: []string{"/odd"}, OneFileSystem: true},
		Level:  fsm.Full,
	})

	l.RunBackups("odd", fsm.Stats{Files: 500, Bytes: 5e6}, fsm.Stats{Files: 1, Bytes: 10})
	l.MustApply("user:op", &command.AcceptBackup{ID: "oddb"})
	l.MustApply("user:adm", &command.DeleteBackup{ID: "odda", Job: "forget-odda"})
}

// AddKeyedClient adds a client with an empty repository, and nodes for it.
func (l *Env) AddKeyedClient() {
	l.Join("vault", fsm.RoleStorage)
	l.Join("keyer", fsm.RoleBackupManager)

	repository := fsm.NewRepository{ID: "r-keyed", Password: []byte("sealed")}
	l.MustApply("user:root", &command.CreateClient{ID: "keyed", Name: "keyed", Repository: repository})
	l.MustApply("plan:assign", &command.PutAssignment{Client: "keyed", Storages: []string{"vault"}})
}

// StartKeyed starts a backup of the client of [Env.AddKeyedClient].
func (l *Env) StartKeyed(id string) {
	source := &fsm.Source{Paths: []string{"/x"}}
	l.MustApply("user:root", &command.CreateBackup{ID: id, Client: "keyed", Source: source})
	l.MustApply("plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "keyer",
		Storages: []string{"vault"},
	})
}

// FinishKeyed ends that backup successfully, with or without a proof of the key.
func (l *Env) FinishKeyed(id string, proved bool) {
	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Proved: proved}
	l.MustApply("node:keyer", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
}

// StartVerification starts a verification of a backup or, without one, of the repository.
func (l *Env) StartVerification(id, backup string) {
	create := &command.CreateJob{ID: id, Kind: fsm.VerifyJob, Backup: backup}
	if backup == "" {
		create.Repository = "r-keyed"
	}

	l.MustApply("user:root", create)
	l.MustApply("plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "keyer"})
}

// FinishVerification ends a verification.
func (l *Env) FinishVerification(id string, status fsm.Status) {
	l.MustApply("node:keyer", &command.FinishJob{ID: id, Attempt: 1, Outcome: fsm.Outcome{Status: status}})
}

// AddSizedTask adds a task whose backups report the sizes of their paths.
func (l *Env) AddSizedTask() {
	source := fsm.Source{Paths: []string{"/a", "/b"}}
	l.MustApply("user:root", &command.CreateTask{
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
func (l *Env) FinishSized(id string, sizes *fsm.Sizes) *fsm.Backup {
	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Sizes: sizes}
	for _, p := range sizes.Paths {
		outcome.Stats.Files += p.Files
	}

	l.StartTask(id, "sized")
	l.MustApply("node:b1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
	return l.Backup(id)
}

// StartTask starts a new backup of a task on b1.
func (l *Env) StartTask(id, task string) {
	l.T.Helper()
	l.MustApply("user:bu", &command.CreateBackup{ID: id, Task: task})
	l.MustApply("plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "b1",
		Storages: []string{"s1"},
	})

	l.MustApply("node:b1", &command.StartBackup{ID: id, Attempt: 1})
}
