package sesamsync_test

import (
	"fmt"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/fsm/sesamsync"
)

func TestMissedWithdrawals(t *testing.T) {
	for want, change := range map[string]fsm.Command{
		"[]":                            &command.UpdateUser{ID: "ada", FullName: new("Ada L.")},
		"[user ada was disabled]":       &command.UpdateUser{ID: "ada", Enabled: new(false)},
		"[user ada was removed]":        &command.RemoveUser{ID: "ada"},
		"[user ada left Desk]":          &command.UpdateUser{ID: "ada", Groups: &[]string{fsm.RestoreUsers}},
		"[user ada has a new password]": &command.UpdateUser{ID: "ada", Password: new("other")},
		"[group Desk was disabled]":     &command.UpdateGroup{ID: "desk", Enabled: new(false)},
	} {
		for _, policy := range []fsm.DriftPolicy{fsm.RepairDrift, fsm.ReportDrift, fsm.AdoptDrift} {
			env := fsmtest.WithSyncedUser(t, policy)
			env.MustApply("user:root",
				&command.CreateGroup{ID: "desk", Name: "Desk"},
				&command.UpdateUser{ID: "ada", Groups: &[]string{"desk", fsm.RestoreUsers}})
			env.Sync("second")
			env.MustApply("plan:sync", &command.MarkInSync{ID: "v1", Revision: sesamsync.Revision(env.View().Tables)})

			env.MustApply("user:root", &command.DisableServer{ID: "v1"}, change)
			if got := fmt.Sprint(sesamsync.MissedWithdrawals(env.View(), env.Server())); got != want {
				t.Errorf("%s: got %s, want %s", policy, got, want)
			}
		}
	}
}
