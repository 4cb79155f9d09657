package sesamsync_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamsync"
)

func lacksPassword(env *fsmtest.Env, user string) bool {
	_, lost := sesamsync.UsersLackingPassword(env.View().Tables, "v1")
	return slices.Contains(lost, user)
}

func TestLostPasswordsAreNoticed(t *testing.T) {
	gone := &command.ObserveObjects{Server: "v1", Kind: fsm.ServerUser, Gone: []string{"ada"}}
	for name, c := range map[string]struct {
		do   func(env *fsmtest.Env)
		lost bool
	}{
		"nothing has changed":    {func(env *fsmtest.Env) { env.SeeAda("r-ada", 100, true) }, false},
		"disabled on the server": {func(env *fsmtest.Env) { env.SeeAda("r-ada", 200, false) }, false},
		"our change, seen late":  {func(env *fsmtest.Env) { sendUnseen(env); env.SeeAda("r-ada", 200, true) }, false},
		"an older image":         {func(env *fsmtest.Env) { env.SeeAda("r-ada", 50, true) }, true},
		"reset on the server":    {func(env *fsmtest.Env) { env.SeeAda("r-ada", 200, true) }, true},
		"replaced on the server": {func(env *fsmtest.Env) { env.SeeAda("other", 200, false) }, false}, // not hers
		"deleted and made again": {
			func(env *fsmtest.Env) { env.MustApply("node:m1", gone); env.Sync("again") },
			true,
		},
		"reset without the secret": {func(env *fsmtest.Env) { setPassword(env, "ada", nil) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			env := fsmtest.WithSyncedUser(t, fsm.RepairDrift)
			if c.do(env); lacksPassword(env, "ada") != c.lost {
				t.Fatalf("the password counts as lost: got %v", !c.lost)
			}

			setPassword(env, "ada", []byte("new"))
			env.SeeAda("r-ada", 200, true)
			env.Sync("new")

			if all, _ := sesamsync.UsersLackingPassword(env.View().Tables, "v1"); slices.Contains(all, "ada") {
				t.Error("the password is missing after it was set again")
			}
		})
	}
}

// sendUnseen sends a new password of ada in an order after which the server can't be read.
func sendUnseen(env *fsmtest.Env) {
	setPassword(env, "ada", []byte("unseen"))
	env.MustApply("plan:sync",
		&command.CreateSync{
			ID:       "unseen",
			Server:   "v1",
			Revision: sesamsync.Revision(env.View().Tables),
			Steps:    sesamsync.Differences(env.View(), env.Server()),
		},
		&command.AssignJob{ID: "unseen", From: fsm.Queued, Node: "m1"})
	env.MustApply("node:m1", &command.FinishJob{ID: "unseen", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded}})
}

func setPassword(env *fsmtest.Env, user string, sealed []byte) {
	env.MustApply("user:root", &command.UpdateUser{ID: user, Password: new("other"), Secret: sealed})
}

func TestEarlierUsersLackTheirPasswords(t *testing.T) {
	env := fsmtest.WithSyncedUser(t, fsm.RepairDrift)

	// The cluster has created adm on the server, op is disabled there, and root is the server's own.
	for user, want := range map[string]bool{"adm": true, "op": false, "root": false} {
		if got := lacksPassword(env, user); got != want {
			t.Errorf("the server lacks the password of %s: got %v, want %v", user, got, want)
		}
	}
}
