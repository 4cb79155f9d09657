package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

func keyedEnv(t *testing.T) *fsmtest.Env {
	l := fsmtest.Populated(t)
	l.Upgrade()
	l.AddKeyedClient()
	return l
}

// wantKey checks what the order of a backup says about the key.
func wantKey(l *fsmtest.Env, backup, key string, problem fsm.KeyProblem) {
	l.T.Helper()
	b, _ := l.View().Backups.Get(backup)
	a := dispatch.BackupOrder(l.View(), b).Repository
	if string(a.Key) != key || a.KeyFault != string(problem) {
		l.T.Errorf("the order has key %q with problem %q, want %q with %q", a.Key, a.KeyFault, key, problem)
	}
}

func TestFirstKeyWins(t *testing.T) {
	l := keyedEnv(t)
	l.StartKeyed("one")
	l.StartKeyed("two")

	if _, err := l.Try("node:b1", &command.ProposeKey{Backup: "one", Key: []byte("stranger")}); err == nil {
		t.Error("a node without the run has proposed a key")
	}

	l.MustApply("node:keyer",
		&command.ProposeKey{Backup: "two", Key: []byte("first")},
		&command.ProposeKey{Backup: "one", Key: []byte("second")})
	wantKey(l, "one", "first", "")

	l.MustApply("node:keyer", &command.ReportKey{Run: "one", Storage: "vault", Key: []byte("stored")})
	wantKey(l, "one", "stored", "")

	l.FinishKeyed("two", true)
	l.MustApply("node:keyer", &command.ReportKey{Run: "one", Storage: "vault", Key: []byte("later")})
	wantKey(l, "one", "stored", fsm.KeyForeign)

	l.MustApply("node:keyer", &command.ReportKey{Run: "one", Storage: "vault"})
	wantKey(l, "one", "stored", "")
}

func TestNoNewKeyForBackups(t *testing.T) {
	l := keyedEnv(t)
	l.StartKeyed("old")
	l.FinishKeyed("old", false)
	l.StartKeyed("new")

	_, err := l.Try("node:keyer", &command.ProposeKey{Backup: "new", Key: []byte("new")})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a new key for a repository with backups: %v", err)
	}

	l.MustApply("node:keyer", &command.ReportKey{Run: "new", Storage: "vault", Key: []byte("old")})
	wantKey(l, "new", "old", "")
}

func TestProofOfBackups(t *testing.T) {
	l := keyedEnv(t)
	want := func(when string, proved map[string]bool) {
		t.Helper()
		for id, want := range proved {
			if b, _ := l.View().Backups.Get(id); (b.ProvedAt != 0) != want {
				t.Errorf("%s: backup %s was proved at %v, want a proof: %t", when, id, b.ProvedAt, want)
			}
		}
	}

	for _, id := range []string{"proved", "a", "b"} {
		l.StartKeyed(id)
		l.FinishKeyed(id, id == "proved")
	}

	l.StartVerification("fails", "")
	l.FinishVerification("fails", fsm.Failed)
	want("at first", map[string]bool{"proved": true, "a": false, "b": false})

	l.StartVerification("one", "a")
	l.FinishVerification("one", fsm.Succeeded)
	want("after a verification of one", map[string]bool{"a": true, "b": false})

	l.StartKeyed("late")
	l.StartVerification("all", "")
	l.FinishKeyed("late", false)
	l.FinishVerification("all", fsm.Succeeded)
	want("after a verification of all", map[string]bool{"b": true, "late": false})
}

// Older programs create a repository whenever they find none, unless their order says "refilling".
func TestOldAgentMayNotCreateAgain(t *testing.T) {
	l := keyedEnv(t)
	l.MustApply("node:keyer", &command.ReportNode{ID: "keyer", Version: "old", Understands: fsm.KeySince - 1})

	for i, id := range []string{"first", "second"} {
		l.StartKeyed(id)
		b, _ := l.View().Backups.Get(id)
		if got := dispatch.BackupOrder(l.View(), b).Repository.Refilling; got != (i > 0) {
			t.Errorf("the order of the %s backup forbids the creation: %t", id, got)
		}

		l.FinishKeyed(id, false)
	}
}

func TestClientAgentCreatesItsRepository(t *testing.T) {
	l := keyedEnv(t)
	l.Enrol("laptop", "")

	var client string
	for c := range l.View().Clients.All() {
		if c.Node == "laptop" {
			client = c.ID
		}
	}

	l.MustApply("plan:assign", &command.PutAssignment{Client: client, Storages: []string{"vault"}})
	source := &fsm.Source{Paths: []string{"/x"}}
	l.MustApply("user:root", &command.CreateBackup{ID: "own", Client: client, Source: source})
	l.MustApply("plan:place", &command.AssignBackup{
		ID:       "own",
		From:     fsm.Queued,
		Node:     "laptop",
		Storages: []string{"vault"},
	})

	l.MustApply("node:laptop",
		&command.ProposeKey{Backup: "own", Key: []byte("key")},
		&command.ReportKey{Run: "own", Storage: "vault", Problem: fsm.KeyBypassed})
	wantKey(l, "own", "key", fsm.KeyBypassed)
}
