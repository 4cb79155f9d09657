package command_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/fsmtest"
)

func TestRecoveryBeforeTheUpgradeLetsNothingExpire(t *testing.T) {
	env := fsmtest.AtFormat(t, 15)
	s := forgotten(env)
	rebuild(env)
	env.Upgrade()

	verifyAndFind(env, "r1", nil, s)
	if b := env.Backup(fsm.AdoptedID(s.ID)); !b.Pinned {
		t.Errorf("got %+v, want it pinned", b)
	}
}
