package machine

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

func init() {
	addGoldenStep("keys", func(l *testEnv) {
		l.addKeyedClient()
		l.startKeyed("keyed-1")
		l.mustApply("node:keyer",
			&command.ProposeKey{Backup: "keyed-1", Key: []byte("key")},
			&command.ReportKey{Run: "keyed-1", Storage: "vault", Key: []byte("key")},
			&command.ReportKey{Run: "keyed-1", Storage: "vault", Problem: fsm.KeyBypassed})
		l.finishKeyed("keyed-1", true)
		l.startVerification("keyed-check", "")
		l.finishVerification("keyed-check", fsm.Succeeded)
	})
}

// addKeyedClient adds a client with an empty repository, and nodes for it.
func (l *testEnv) addKeyedClient() {
	l.join("vault", fsm.RoleStorage)
	l.join("keyer", fsm.RoleBackupManager)

	repository := fsm.NewRepository{ID: "r-keyed", Password: []byte("sealed")}
	l.mustApply("user:root", &command.CreateClient{ID: "keyed", Name: "keyed", Repository: repository})
	l.mustApply("plan:assign", &command.PutAssignment{Client: "keyed", Storages: []string{"vault"}})
}

func (l *testEnv) startKeyed(id string) {
	source := &fsm.Source{Paths: []string{"/x"}}
	l.mustApply("user:root", &command.CreateBackup{ID: id, Client: "keyed", Source: source})
	l.mustApply("plan:place", &command.AssignBackup{
		ID:       id,
		From:     fsm.Queued,
		Node:     "keyer",
		Storages: []string{"vault"},
	})
}

func (l *testEnv) finishKeyed(id string, proved bool) {
	outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Proved: proved}
	l.mustApply("node:keyer", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
}

// startVerification starts a verification of a backup or, without one, of the repository.
func (l *testEnv) startVerification(id, backup string) {
	create := &command.CreateJob{ID: id, Kind: fsm.VerifyJob, Backup: backup}
	if backup == "" {
		create.Repository = "r-keyed"
	}

	l.mustApply("user:root", create)
	l.mustApply("plan:place", &command.AssignJob{ID: id, From: fsm.Queued, Node: "keyer"})
}

func (l *testEnv) finishVerification(id string, status fsm.Status) {
	l.mustApply("node:keyer", &command.FinishJob{ID: id, Attempt: 1, Outcome: fsm.Outcome{Status: status}})
}

func keyedEnv(t *testing.T) *testEnv {
	l := populatedEnv(t)
	l.upgrade()
	l.addKeyedClient()
	return l
}

// wantKey checks what the order of a backup says about the key.
func (l *testEnv) wantKey(backup, key string, problem fsm.KeyProblem) {
	l.t.Helper()
	b, _ := l.view().Backups.Get(backup)
	a := dispatch.BackupOrder(l.view(), b).Repository
	if string(a.Key) != key || a.KeyFault != string(problem) {
		l.t.Errorf("the order has key %q with problem %q, want %q with %q", a.Key, a.KeyFault, key, problem)
	}
}

func TestFirstKeyWins(t *testing.T) {
	l := keyedEnv(t)
	l.startKeyed("one")
	l.startKeyed("two")

	if _, err := l.try("node:b1", &command.ProposeKey{Backup: "one", Key: []byte("stranger")}); err == nil {
		t.Error("a node without the run has proposed a key")
	}

	l.mustApply("node:keyer",
		&command.ProposeKey{Backup: "two", Key: []byte("first")},
		&command.ProposeKey{Backup: "one", Key: []byte("second")})
	l.wantKey("one", "first", "")

	l.mustApply("node:keyer", &command.ReportKey{Run: "one", Storage: "vault", Key: []byte("stored")})
	l.wantKey("one", "stored", "")

	l.finishKeyed("two", true)
	l.mustApply("node:keyer", &command.ReportKey{Run: "one", Storage: "vault", Key: []byte("later")})
	l.wantKey("one", "stored", fsm.KeyForeign)

	l.mustApply("node:keyer", &command.ReportKey{Run: "one", Storage: "vault"})
	l.wantKey("one", "stored", "")
}

func TestNoNewKeyForBackups(t *testing.T) {
	l := keyedEnv(t)
	l.startKeyed("old")
	l.finishKeyed("old", false)
	l.startKeyed("new")

	_, err := l.try("node:keyer", &command.ProposeKey{Backup: "new", Key: []byte("new")})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a new key for a repository with backups: %v", err)
	}

	l.mustApply("node:keyer", &command.ReportKey{Run: "new", Storage: "vault", Key: []byte("old")})
	l.wantKey("new", "old", "")
}

func TestProofOfBackups(t *testing.T) {
	l := keyedEnv(t)
	want := func(when string, proved map[string]bool) {
		t.Helper()
		for id, want := range proved {
			if b, _ := l.view().Backups.Get(id); (b.ProvedAt != 0) != want {
				t.Errorf("%s: backup %s was proved at %v, want a proof: %t", when, id, b.ProvedAt, want)
			}
		}
	}

	for _, id := range []string{"proved", "a", "b"} {
		l.startKeyed(id)
		l.finishKeyed(id, id == "proved")
	}

	l.startVerification("fails", "")
	l.finishVerification("fails", fsm.Failed)
	want("at first", map[string]bool{"proved": true, "a": false, "b": false})

	l.startVerification("one", "a")
	l.finishVerification("one", fsm.Succeeded)
	want("after a verification of one", map[string]bool{"a": true, "b": false})

	l.startKeyed("late")
	l.startVerification("all", "")
	l.finishKeyed("late", false)
	l.finishVerification("all", fsm.Succeeded)
	want("after a verification of all", map[string]bool{"b": true, "late": false})
}

// Older programs create a repository whenever they find none, unless their order says "refilling".
func TestOldAgentMayNotCreateAgain(t *testing.T) {
	l := keyedEnv(t)
	l.mustApply("node:keyer", &command.ReportNode{ID: "keyer", Version: "old", Understands: fsm.KeySince - 1})

	for i, id := range []string{"first", "second"} {
		l.startKeyed(id)
		b, _ := l.view().Backups.Get(id)
		if got := dispatch.BackupOrder(l.view(), b).Repository.Refilling; got != (i > 0) {
			t.Errorf("the order of the %s backup forbids the creation: %t", id, got)
		}

		l.finishKeyed(id, false)
	}
}

func TestClientAgentCreatesItsRepository(t *testing.T) {
	l := keyedEnv(t)
	l.enrol("laptop", "")

	var client string
	for c := range l.view().Clients.All() {
		if c.Node == "laptop" {
			client = c.ID
		}
	}

	l.mustApply("plan:assign", &command.PutAssignment{Client: client, Storages: []string{"vault"}})
	source := &fsm.Source{Paths: []string{"/x"}}
	l.mustApply("user:root", &command.CreateBackup{ID: "own", Client: client, Source: source})
	l.mustApply("plan:place", &command.AssignBackup{
		ID:       "own",
		From:     fsm.Queued,
		Node:     "laptop",
		Storages: []string{"vault"},
	})

	l.mustApply("node:laptop",
		&command.ProposeKey{Backup: "own", Key: []byte("key")},
		&command.ReportKey{Run: "own", Storage: "vault", Problem: fsm.KeyBypassed})
	l.wantKey("own", "key", fsm.KeyBypassed)
}
