package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

func keyedEnv(t *testing.T) *fsmtest.Env {
	env := fsmtest.Populated(t)
	env.AddKeyedClient()
	return env
}

// wantKey checks what the order of a backup says about the key.
func wantKey(env *fsmtest.Env, backup, key string, problem fsm.KeyProblem) {
	env.T.Helper()
	b, _ := env.View().Backups.Get(backup)
	a := dispatch.BackupOrder(env.View(), b).Repository
	if string(a.Key) != key || a.KeyFault != string(problem) {
		env.T.Errorf("the order has key %q with problem %q, want %q with %q", a.Key, a.KeyFault, key, problem)
	}
}

func TestFirstKeyWins(t *testing.T) {
	env := keyedEnv(t)
	env.StartKeyed("one")
	env.StartKeyed("two")

	if _, err := env.Try("node:b1", &command.ProposeKey{Backup: "one", Key: []byte("stranger")}); err == nil {
		t.Error("a node without the run has proposed a key")
	}

	env.MustApply("node:keyer",
		&command.ProposeKey{Backup: "two", Key: []byte("first")},
		&command.ProposeKey{Backup: "one", Key: []byte("second")})
	wantKey(env, "one", "first", "")

	env.MustApply("node:keyer", &command.ReportKey{Run: "one", Storage: "vault", Key: []byte("stored")})
	wantKey(env, "one", "stored", "")

	env.FinishKeyed("two", true)
	env.MustApply("node:keyer", &command.ReportKey{Run: "one", Storage: "vault", Key: []byte("later")})
	wantKey(env, "one", "stored", fsm.KeyForeign)

	env.MustApply("node:keyer", &command.ReportKey{Run: "one", Storage: "vault"})
	wantKey(env, "one", "stored", "")
}

func TestNoNewKeyForBackups(t *testing.T) {
	env := keyedEnv(t)
	env.StartKeyed("old")
	env.FinishKeyed("old", false)
	env.StartKeyed("new")

	_, err := env.Try("node:keyer", &command.ProposeKey{Backup: "new", Key: []byte("new")})
	if fsm.CodeOf(err) != fsm.Conflict {
		t.Errorf("a new key for a repository with backups: got %v, want the code %q", err, fsm.Conflict)
	}

	env.MustApply("node:keyer", &command.ReportKey{Run: "new", Storage: "vault", Key: []byte("old")})
	wantKey(env, "new", "old", "")
}

func TestProofOfBackups(t *testing.T) {
	env := keyedEnv(t)
	want := func(when string, proved map[string]bool) {
		t.Helper()
		for id, want := range proved {
			if b, _ := env.View().Backups.Get(id); (b.ProvedAt != 0) != want {
				t.Errorf("%s: backup %s was proved at %v, want a proof: %t", when, id, b.ProvedAt, want)
			}
		}
	}

	for _, id := range []string{"proved", "a", "b"} {
		env.StartKeyed(id)
		env.FinishKeyed(id, id == "proved")
	}

	env.StartVerification("fails", "")
	env.FinishVerification("fails", fsm.Failed)
	want("at first", map[string]bool{"proved": true, "a": false, "b": false})

	env.StartVerification("one", "a")
	env.FinishVerification("one", fsm.Succeeded)
	want("after a verification of one", map[string]bool{"a": true, "b": false})

	env.StartKeyed("late")
	env.StartVerification("all", "")
	env.FinishKeyed("late", false)
	env.FinishVerification("all", fsm.Succeeded)
	want("after a verification of all", map[string]bool{"b": true, "late": false})
}

func TestClientAgentCreatesItsRepository(t *testing.T) {
	env := keyedEnv(t)
	env.Enrol("laptop", "")

	var client string
	for c := range env.View().Clients.All() {
		if c.Node == "laptop" {
			client = c.ID
		}
	}

	env.MustApply("plan:assign", &command.PutAssignment{Client: client, Storages: []string{"vault"}})
	source := &fsm.Source{Paths: []string{"/x"}}
	env.MustApply("user:root", &command.CreateBackup{ID: "own", Client: client, Source: source})
	env.MustApply("plan:place", &command.AssignBackup{
		ID:       "own",
		From:     fsm.Queued,
		Node:     "laptop",
		Storages: []string{"vault"},
	})

	env.MustApply("node:laptop",
		&command.ProposeKey{Backup: "own", Key: []byte("key")},
		&command.ReportKey{Run: "own", Storage: "vault", Problem: fsm.KeyBypassed})
	wantKey(env, "own", "key", fsm.KeyBypassed)
}
