package plan_test

import (
	"fmt"
	"testing"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

// restrictNodes allows only the given nodes to process the data of c1.
func restrictNodes(g *testGrid, nodes ...string) {
	labels := map[string]string{"trusted": "yes"}
	for _, id := range nodes {
		g.do("user:admin", &command.UpdateNode{ID: id, Labels: &labels})
	}

	g.do("user:admin", &command.UpdateClient{
		ID:        "c1",
		Placement: fsm.PlacementChange{Managers: fsm.ConstraintChange{Labels: &labels}},
	})
}

// The placement constraints of a client also apply to nodes that replace its assigned ones when
// these are busy.
func TestPlaceConstraints(t *testing.T) {
	for _, c := range []struct {
		name  string
		given func(g *testGrid)
		want  []string
	}{
		{"only allowed nodes, although others are idle", func(g *testGrid) {
			g.node("b3", fsm.RoleBackupManager)
			prefer(g)
			restrictNodes(g, "b2", "b3")

			for i := range 5 {
				g.queueOf(fmt.Sprint("r", i), "c1")
			}
		}, []string{"backup.assign r0 queued/0 b2 [s1]", "backup.assign r1 queued/0 b2 [s1]",
			"backup.assign r2 queued/0 b3 [s1]", "backup.assign r3 queued/0 b3 [s1]"}},
		{"not on the task's node if the client does not allow it", func(g *testGrid) {
			prefer(g)
			restrictNodes(g, "b2")
			g.task("t9", "c1", func(c *command.CreateTask) { c.Nodes = []string{"b1"} })
			g.queue("r", "t9")
		}, nil},
		{"on no node if none is allowed", func(g *testGrid) {
			prefer(g)
			restrictNodes(g)
			g.queue("r", "t1")
		}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			g := newGrid(t)
			c.given(g)
			g.expect(plan.Place, c.want...)
		})
	}
}
