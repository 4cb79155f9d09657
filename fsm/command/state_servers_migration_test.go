package command_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// withServerBeforePairings returns the server of [fsmtest.WithServer] in the last format without paired accounts.
func withServerBeforePairings(t *testing.T) *fsmtest.Env {
	env := fsmtest.AtFormat(t, 14)
	env.AddServer()

	return env
}

func TestRestoreFromBeforePairingsLeavesImportedAccountsAlone(t *testing.T) {
	env := withServerBeforePairings(t)
	saved := env.View()
	env.Upgrade()
	checkImportedAccountIsLeftAlone(t, env, saved)
}

// It doesn't matter whether the user was created before or after the switch to pairings.
func TestRestoreFromBeforePairingsRemovesLaterUsers(t *testing.T) {
	env := withServerBeforePairings(t)
	changeAndSync(env, &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed), TakeOver: true})
	saved := env.View()

	create := func(name string) { changeAndSync(env, restoreUser(name)) }
	create("between")
	env.Upgrade()
	create("after")
	restoreTo(env, saved)

	for _, name := range []string{"between", "after"} {
		_, stays := env.View().Users.Named(name)
		isWithdrawn := strings.Contains(fmt.Sprint(pendingWrites(env)), name)
		if stays || !isWithdrawn {
			t.Errorf("%s: got the steps %q, and the user stays: %t", name, pendingWrites(env), stays)
		}
	}
}

func TestRestoreConvertsAnOldTakeOver(t *testing.T) {
	env := withServerBeforePairings(t)
	changeAndSync(env, &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed), TakeOver: true})
	saved := env.View()
	env.Upgrade()
	restoreTo(env, saved)

	u, _ := env.View().Users.Named("local")
	if fmt.Sprint(pendingWrites(env)) != "[change user aud]" || len(u.Groups) > 0 || !u.SomeServers {
		t.Errorf("got %q and %+v, want only the auditor disabled, and no access to the grid", pendingWrites(env), u)
	}

	env.MustApply("user:root", &command.RemoveNode{ID: "v1", Force: true})
	restoreTo(env, saved)

	s := env.Server()
	if !s.Disabled || s.Mode != fsm.Standalone || len(env.View().PairingsOf(fsm.ServerUser, u.ID)) != 1 {
		t.Errorf("got %+v, want the server back with its links, disabled and standalone", s)
	}
}

func TestUpgradeDisablesAccountsWithoutAGroup(t *testing.T) {
	env := fsmtest.AtFormat(t, 16)
	env.AddServer()
	changeAndSync(env, &command.UpdateServer{ID: "v1", Mode: new(fsm.Managed), Policy: new(fsm.ReportDrift)})
	env.Upgrade()

	wantChanges(env, "change user aud (enabled)")
	if l := env.View().PairingOn("v1", fsm.ServerUser, "u-aud"); !l.DoubtDisabled {
		t.Errorf("got %+v, want the account in the notice", l)
	}
}
