package command_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamsync"
)

// wantChanges compares the steps that the server gets under its drift policy.
func wantChanges(env *fsmtest.Env, want string) {
	env.T.Helper()
	t := env.View().Tables
	got := fsm.SummariseSteps(sesamsync.ClusterChanges(t, env.Server(), sesamsync.Compare(t, env.Server())))
	if got != want {
		env.T.Errorf("the server gets %q, want %q", got, want)
	}
}

func markInSync(env *fsmtest.Env) {
	env.T.Helper()
	env.MustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})
}

// restoreUser creates a user who gets accounts.
func restoreUser(name string) *command.CreateUser {
	return &command.CreateUser{
		ID:       name,
		Name:     name,
		Groups:   []string{fsm.RestoreUsers},
		Password: "hash",
		Secret:   []byte("sealed"),
	}
}

func superuser(name, id string) fsm.Observed {
	return fsm.Observed{Name: name, Remote: id, Facts: fsm.Facts{Enabled: true, Groups: []string{"SUPERUSER"}}}
}

func TestOlderImageIsNotAdopted(t *testing.T) {
	env := fsmtest.WithSyncedUser(t, fsm.AdoptDrift)
	changeAndSync(env, &command.UpdateUser{ID: "ada", Enabled: new(false)})
	env.SeeAda("r-ada", 200, false)
	markInSync(env)

	env.SeeAda("r-ada", 100, true)
	wantChanges(env, "change user ada (enabled)")
}

func TestLoginSendsThePasswordAfterAnEdit(t *testing.T) {
	env := fsmtest.WithSyncedUser(t, fsm.RepairDrift)
	login := &command.OfferPassword{ID: "ada", Password: "hash", Secret: []byte("again")}
	env.SeeAda("r-ada", 200, false)
	env.SeeAda("r-ada", 300, true)

	env.MustApply("system:login", login)
	wantChanges(env, "change user ada (password)")
	env.Sync("again")
	env.MustApply("system:login", login)
	wantChanges(env, "")
}

func TestNamesakeGivesNoData(t *testing.T) {
	env := fsmtest.WithSyncedUser(t, fsm.RepairDrift)
	env.Observe(fsm.ServerUser, superuser("Ada", "9"))
	env.MustApply("user:root", &command.ResolveConflict{Kind: fsm.ServerUser, Name: "Ada", Winner: "v1"})

	if u, _ := env.View().Users.Get("ada"); len(u.Groups) > 1 {
		t.Errorf("ada has got the groups %v", u.Groups)
	}
}

func TestTakeOverEndsOnlyTheFirstLockOut(t *testing.T) {
	env := fsmtest.WithSyncedUser(t, fsm.RepairDrift)
	env.Observe(fsm.ServerUser, superuser("rogue", "9"))
	changeAndSync(env)

	env.MustApply("user:root", &command.UpdateServer{ID: "v1", TakeOver: true})
	wantChanges(env, "change group Tape (enabled), change user local (enabled)")
}

func TestRenamedAccountIsNotAdopted(t *testing.T) {
	env := fsmtest.WithSyncedUser(t, fsm.AdoptDrift)
	env.MustApply("node:m1", &command.ObserveObjects{
		Server:  "v1",
		Kind:    fsm.ServerUser,
		Objects: []fsm.Observed{superuser("lovelace", "r-ada")},
		Gone:    []string{"ada"},
	})

	env.MustApply("user:root", &command.UpdateUser{ID: "ada", Password: new("other"), Secret: []byte("other")})
	wantChanges(env, "")

	env.MustApply("user:root", &command.UpdateUser{ID: "ada", Enabled: new(false)})
	env.MustApply("plan:sync", &command.AdoptDrift{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})
	wantChanges(env, "")

	if got := fsm.SummariseSteps(env.Server().Sync.Drift); got != "disable user lovelace" {
		t.Errorf("the drift is %q", got)
	}
}

func TestRestoreEndsLaterAccountsUnderEachPolicy(t *testing.T) {
	for _, policy := range []fsm.DriftPolicy{fsm.ReportDrift, fsm.AdoptDrift} {
		env := fsmtest.WithSyncedUser(t, policy)
		saved := env.View()
		changeAndSync(env, restoreUser("eve"))
		markInSync(env)

		restoreTo(env, saved)
		wantChanges(env, "disable user eve")
	}
}

func TestRestoredServerKeepsItsPeople(t *testing.T) {
	env := fsmtest.WithSyncedUser(t, fsm.RepairDrift)
	changeAndSync(env, &command.UpdateServer{ID: "v1", TakeOver: true})
	saved := env.View()
	env.MustApply("user:root", &command.RemoveNode{ID: "v1", Force: true})

	if restoreTo(env, saved); slices.Contains(pendingWrites(env), "disable user local") {
		t.Error("the imported user would be locked out")
	}
}

func TestSettingAListAcceptsNoDisputedEntry(t *testing.T) {
	env := fsmtest.WithSyncedUser(t, fsm.RepairDrift)
	set := &command.PutACL{Noun: "clients", Object: "web", Users: []string{"ada"}}
	changeAndSync(env, set)
	env.Observe(fsm.ServerACL,
		fsm.Observed{Name: "clients/web", Facts: fsm.Facts{Enabled: true, Rights: []string{"USER/ada", "USER/adm"}}})

	for range 3 {
		steps := sesamsync.Compare(env.View().Tables, env.Server())
		if len(steps) != 1 || steps[0].Held != fsm.HeldEntries {
			t.Fatalf("got %+v, want the added entry disputed", steps)
		}

		revision := sesamsync.Revision(env.View().Tables)
		env.MustApply("plan:sync", &command.RecordDrift{ID: "v1", Drift: fsm.Drift(steps), Revision: revision})
		env.MustApply("user:root", set)
	}
}
