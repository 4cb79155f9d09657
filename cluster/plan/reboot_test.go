package plan_test

import (
	"slices"
	"testing"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestRebootOfStorageMovesNoData(t *testing.T) {
	g := newGrid(t)
	g.queue("one", "t1")
	g.run("one", fsm.Succeeded)
	g.node("s9", fsm.RoleStorage)
	g.apply(plan.Assign)
	want := g.assigned().Storages

	g.do("node:s1", &command.LeaveNode{ID: "s1"})
	runPlans(g, plan.All())

	if got := g.assigned().Storages; !slices.Equal(got, want) {
		t.Errorf("got the storages %v, want %v", got, want)
	}
}
