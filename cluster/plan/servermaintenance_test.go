package plan_test

import (
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

// A server in maintenance gets no orders, neither waiting nor new ones. They follow afterwards.
func TestServerInMaintenanceGetsNoOrders(t *testing.T) {
	g := newEmptyGrid(t)
	id := g.servers(1)[0]
	managed, host := fsm.Managed, "h-"+id
	g.do("user:admin", &command.UpdateServer{ID: id, Mode: &managed})
	g.completeSync(id)

	g.do("node:"+host, &command.ObserveObjects{
		Server:  id,
		Kind:    fsm.ServerTask,
		Objects: []fsm.Observed{{Name: "nightly"}, {Name: "other"}},
	})

	g.do("user:admin", &command.CreateLaunch{ID: "launch", Server: id, Task: "nightly"})
	for _, mode := range []fsm.NodeMode{fsm.Draining, fsm.Maintenance} {
		g.mode(id, mode)
		err := g.try("user:admin", &command.CreateLaunch{ID: "late", Server: id, Task: "other"})
		if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "it is ") {
			t.Errorf("a launch on a server in mode %s: got %v, want the code %q and %q in the error",
				mode, err, fsm.Conflict, "it is ")
		}
	}

	g.do("user:admin", &command.CreateUser{
		ID:       "new",
		Name:     "new",
		Groups:   []string{fsm.Operators},
		Password: "x",
	})

	g.now = noon.Add(month/3*2 + time.Second) // its certificate is due for renewal
	plans := plan.All()
	plans["certify"] = g.withCertificates(plans["certify"])
	runPlans(g, plans)

	for j := range g.view().Jobs.By("active", host) {
		t.Errorf("in maintenance, the server gets a %s job", j.Kind)
	}

	g.mode(id, fsm.Active)
	runPlans(g, plans)
	got := make(map[fsm.JobKind]bool)
	for j := range g.view().Jobs.By("active", host) {
		got[j.Kind] = true
	}

	switch {
	case !got[fsm.SyncJob]:
		t.Error("got[fsm.SyncJob] = false, want true")
	case !got[fsm.LaunchJob]:
		t.Error("got[fsm.LaunchJob] = false, want true")
	case !got[fsm.CertifyJob]:
		t.Error("got[fsm.CertifyJob] = false, want true")
	}
}
