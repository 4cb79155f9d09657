package plan_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/placement"
)

// enrol gives a client an agent of its own, which is online.
func (g *testGrid) enrol(id, client string) {
	g.t.Helper()
	g.do("user:admin", &command.CreateToken{
		ID:        "token-" + id,
		Kind:      fsm.JoinToken,
		Hash:      []byte(id),
		Roles:     []string{fsm.RoleClient},
		Uses:      1,
		TTL:       time.Hour,
		Enrolment: &fsm.Enrolment{Client: client},
	})

	g.do("system:join", &command.JoinNode{
		Token:  "token-" + id,
		Secret: []byte(id),
		Key:    []byte(id),
		Node: fsm.NewNode{
			ID:    id,
			Name:  id,
			Roles: []string{fsm.RoleClient},
			Slots: 1,
		},
		Certificate: fsm.Certificate{ID: "cert-" + id},
	})

	g.mark(id, fsm.Online)
}

// Only the agent of a client backs it up, and it does nothing else. It doesn't need a free backup
// manager.
func TestPlaceOnAgents(t *testing.T) {
	g := newGrid(t)
	g.client("web")
	g.task("web", "web")
	g.enrol("a1", "web")
	g.expect(plan.Assign, "assignment.put c1 [b2 b1] [s1]", "assignment.put web [a1] [s1]")

	for _, id := range []string{"r1", "r2", "r3", "r4", "r5"} {
		g.queueOf(id, "c1")
	}

	g.queue("own", "web")
	g.queueOf("second", "web")
	g.apply(plan.Place)

	for id, node := range map[string]string{"own": "a1", "second": "", "r5": ""} {
		if b, _ := g.view().Backups.Get(id); b.Node != node {
			t.Errorf("backup %s runs on %q, not on %q", id, b.Node, node)
		}
	}

	g.mark("a1", fsm.Offline)
	g.expect(plan.Fail, "backup.interrupt own/1 node a1 is offline")
	g.now = g.now.Add(time.Hour)
	for _, id := range []string{"b1", "b2"} { // they are free again
		for b := range g.view().Backups.By("active", id) {
			g.do("node:"+id, &command.FinishBackup{
				ID:      b.ID,
				Attempt: 1,
				Outcome: goodOutcome(b.ID),
			})
		}
	}

	g.expect(plan.Place, "backup.assign r5 queued/0 b2 [s1]")
}

func TestAgentsStartTheirBackupsInTurn(t *testing.T) {
	g := newGrid(t)
	for i := range placement.MaxStarting + 2 {
		name := fmt.Sprintf("web-%03d", i)
		g.client(name)
		g.enrol("agent-"+name, name)
		g.queueOf(name, name)
	}

	g.apply(plan.Assign)
	g.apply(plan.Place)

	last, _ := g.view().Backups.Get("web-300")
	wait := placement.BackupWait(g.view(), last)
	if last.Status != fsm.Queued || !wait.InTurn {
		t.Fatalf("the last backup is %s and waits for %+v, want it queued for its turn", last.Status, wait)
	}

	g.do("node:agent-web-000", &command.StartBackup{ID: "web-000", Attempt: 1})
	g.expect(plan.Place, "backup.assign web-300 queued/0 agent-web-300 [s1]")

	// Agents that never start hold up nobody for long.
	_, next := plan.Place(g.view(), g.now)
	if !next.After(g.now) || next.Sub(g.now) > placement.StartTime {
		t.Fatalf("the plan runs again in %v, want at most %v", next.Sub(g.now), placement.StartTime)
	}

	g.now = next
	g.expect(plan.Place, "backup.assign web-301 queued/0 agent-web-301 [s1]")
}
