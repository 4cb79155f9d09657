package plan_test

import (
	"testing"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/fsmtest"
)

func TestDisabledServerGetsNoOrderBeforeItIsReadAgain(t *testing.T) {
	env := fsmtest.WithSyncedUser(t, fsm.RepairDrift)
	wantSyncJobs := func(when string, want int) {
		t.Helper()
		cmds, _ := plan.Sync(env.View(), env.Now.Time())
		env.MustApply("plan:sync", cmds...)
		if got := env.View().Jobs.Count("sync", "v1"); got != want {
			t.Fatalf("%s: got %d jobs, want %d", when, got, want)
		}
	}

	env.MustApply("user:root", &command.UpdateUser{ID: "ada", Enabled: new(false)})
	wantSyncJobs("before", 1)

	env.MustApply("user:root", &command.DisableServer{ID: "v1"})
	wantSyncJobs("disabled", 0)
	for _, order := range dispatch.Orders(env.View(), "m1").Items {
		if len(order.Servers) > 0 {
			t.Errorf("the order %s still has the server", order.ID)
		}
	}

	env.MustApply("user:root", &command.EnableServer{ID: "v1"})
	wantSyncJobs("enabled", 0)
	wantSyncJobs("monitored", 0)

	env.MustApply("node:"+env.Server().Monitor, &command.ObserveServer{ID: "v1"})
	wantSyncJobs("read", 1)
}
