package plan_test

import (
	"testing"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// Earlier versions dropped the key after the installation.
func TestCertificateWithoutKey(t *testing.T) {
	upgraded := func(imported bool) repairEnv {
		old := fsmtest.AtFormat(t, 14)
		old.AddServer()
		env := withCertificate(old, imported)
		env.Upgrade()

		return env
	}

	issued, imported := upgraded(false), upgraded(true)
	issued.lose()
	onlyPlanned[*command.InstallKeyPair](issued)
	imported.lose()
	imported.wantWait("import it again")
}

func TestAnUpgradedGridOnlyTellsTheGain(t *testing.T) {
	old := newGridAt(t, 13) // before automatic moves
	old.apply(plan.Assign)
	old.queue("done", "t1")
	old.run("done", fsm.Succeeded)
	old.upgrade()

	g := &volumeGrid{testGrid: old, plans: plan.All()}
	g.node("s2", fsm.RoleStorage)
	g.fill(50, "s1", "s2")
	g.addData("d1", "s1", gibibyte, 0)
	g.addData("d2", "s1", gibibyte, 0)

	g.rest()
	g.wantCopies("[3 0]")
	wantText(t, "the gain", g.view().BalanceRule().Gain, "{1073741824 s1 200 100}")
}
