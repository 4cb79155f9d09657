package machine_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/fsmtest"
)

func TestHistoryBeginsWithExistingBackups(t *testing.T) {
	env := fsmtest.AtFormat(t, 9)
	env.Upgrade()

	got := sumOf(env, "t1")
	if got.Succeeded != 1 || env.View().HistoryBegan() != env.Now {
		t.Errorf("got %+v since %v, want one backup, and the time of the upgrade", got, env.View().HistoryBegan())
	}
}

func TestUpgradeFindsTheNamesOfRemovedObjects(t *testing.T) {
	env := fsmtest.AtFormat(t, 5)
	removeTaskAndNode(env)
	env.Upgrade()
	checkTombstones(t, env)
}

// The rows of format 1 share one chain, which later rows don't continue.
func TestAuditTrailStaysVerifiableAcrossTheUpgrade(t *testing.T) {
	env := fsmtest.AtFormat(t, fsm.FirstVersion)
	mixed := env.View().Events.Len()
	env.Upgrade()
	removeTaskAndNode(env)

	if got := env.View().CountEvents(fsm.MixedTrail); got < mixed {
		t.Errorf("got %d rows from before the upgrade, want at least %d", got, mixed)
	}

	fsmtest.CheckInvariants(env)
}
