package plan_test

import (
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
)

// A server that the cluster no longer manages is left as it is, even if an order is still in
// progress. Its node is told to stop the order, or never gets it again.
func TestStandaloneServerGetsNoOldOrder(t *testing.T) {
	for name, lost := range map[string]bool{"its node is online": false, "its node is offline": true} {
		t.Run(name, func(t *testing.T) {
			g := newEmptyGrid(t)
			id := g.managedServer(fsm.RepairDrift)
			standalone := fsm.Standalone
			g.observe(id, fsm.ServerUser, "local")

			g.do("user:admin", &command.CreateUser{
				ID:       "ada",
				Name:     "ada",
				Groups:   []string{fsm.Operators},
				Password: "x",
				Secret:   []byte("sealed"),
			})

			runPlans(g, plan.All())
			if lost {
				g.mark("h-"+id, fsm.Offline)
				runPlans(g, plan.All())
			}

			g.do("user:admin", &command.UpdateServer{ID: id, Mode: &standalone})
			g.mark("h-"+id, fsm.Online)
			g.now = g.now.Add(time.Minute)
			runPlans(g, plan.All())

			for _, o := range dispatch.Orders(g.view(), "h-"+id).Items {
				if o.Kind == fsm.SyncOrder && !o.Cancel {
					t.Errorf("its node still has the order to %s %s", o.Steps[0].Do, o.Steps[0].Name)
				}
			}

			g.finishOn("h-"+id, fsm.Cancelled)
			if s := g.server(id); s.Sync.Failures > 0 {
				t.Errorf("the cancelled order counts as a failure: got %+v, want Failures at most 0", s.Sync)
			}

			for j := range g.view().Jobs.By("kind", string(fsm.SyncJob)) {
				for _, s := range j.Steps {
					if j.Status != fsm.Cancelled || s.Sealed != nil {
						t.Errorf("the order is %s, with the secret %q", j.Status, s.Sealed)
					}
				}
			}
		})
	}
}

// When a server or a manager is removed, its unfinished orders, launches and certificates end.
func TestRemovalEndsOrders(t *testing.T) {
	g := newEmptyGrid(t)
	id := g.managedServer(fsm.RepairDrift)
	g.node("m7", fsm.RoleManager)
	g.do("user:admin", &command.CreateUser{
		ID:       "ada",
		Name:     "ada",
		Groups:   []string{fsm.Operators},
		Password: "x",
		Secret:   []byte("sealed"),
	})

	g.observe(id, fsm.ServerTask, "nightly")
	runPlans(g, plan.All())
	g.do("user:admin", &command.CreateLaunch{ID: "launch", Server: id, Task: "nightly"})

	for _, holder := range []string{id, "m7"} {
		cert := fsm.Certificate{ID: "next-" + holder, Node: holder}
		g.sign(&cert)
		g.do("user:admin", &command.InstallKeyPair{Job: "certify-" + holder, Certificate: cert})
	}

	g.mark("h-"+id, fsm.Offline)
	g.mark("m7", fsm.Offline)
	g.apply(plan.Fail)
	waits := g.view().Jobs.Count("status", string(fsm.Queued)) + g.view().Jobs.Count("status", string(fsm.Interrupted))
	if waits != 4 {
		t.Fatalf("%d jobs wait for the lost nodes", waits)
	}

	g.do("user:admin", &command.RemoveNode{ID: id, Force: true})
	g.do("user:admin", &command.RemoveNode{ID: "m7", Force: true})

	for j := range g.view().Jobs.All() {
		if !j.Status.Ended() {
			t.Errorf("%s %s is %s", j.Kind, j.ID, j.Status)
		}

		for _, s := range j.Steps {
			if s.Sealed != nil {
				t.Errorf("%s %s keeps the secret %q", j.Kind, j.ID, s.Sealed)
			}
		}
	}
}

// A launch is attempted only once, so it is not given to a node that has just gone offline.
func TestLaunchWaitsForLostNode(t *testing.T) {
	g := newEmptyGrid(t)
	id := g.servers(1)[0]
	g.observe(id, fsm.ServerTask, "nightly")
	g.do("user:admin", &command.CreateLaunch{ID: "start", Server: id, Task: "nightly"})
	g.mark("h-"+id, fsm.Offline)
	runPlans(g, plan.All())

	if j, _ := g.view().Jobs.Get("start"); j.Status != fsm.Queued {
		t.Errorf("the launch is %s", j.Status)
	}

	g.mark("h-"+id, fsm.Online)
	runPlans(g, plan.All())
	if j, _ := g.view().Jobs.Get("start"); j.Node != "h-"+id {
		t.Errorf("after the node returned, the launch is %s", j.Status)
	}
}
