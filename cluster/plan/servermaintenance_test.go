package plan_test

import (
	"strings"
	"testing"
	"time"

	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/command/accesscmd"
	"bcm/fsm/command/sesamcmd"
	"bcm/fsm/grid"
	"bcm/fsm/sesamstate"
)

// A server in maintenance gets no orders, neither waiting nor new ones. They follow afterwards.
func TestServerInMaintenanceGetsNoOrders(t *testing.T) {
	g := newEmptyGrid(t)
	id := g.servers(1)[0]
	managed, host := sesamstate.Managed, "h-"+id
	g.do("user:admin", &sesamcmd.UpdateServer{ID: id, Mode: &managed})
	g.completeSync(id)

	g.do("node:"+host, &sesamcmd.ObserveObjects{
		Server:  id,
		Kind:    fsm.ServerTask,
		Objects: []fsm.Observed{{Name: "nightly"}, {Name: "other"}},
	})

	g.do("user:admin", &sesamcmd.CreateLaunch{ID: "launch", Server: id, Task: "nightly"})
	for _, mode := range []grid.NodeMode{grid.Draining, grid.Maintenance} {
		g.mode(id, mode)
		err := g.try("user:admin", &sesamcmd.CreateLaunch{ID: "late", Server: id, Task: "other"})
		if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "it is ") {
			t.Errorf("a launch on a server in mode %s: %v", mode, err)
		}
	}

	g.do("user:admin", &accesscmd.CreateUser{
		ID:       "new",
		Name:     "new",
		Groups:   []string{access.Operators},
		Password: "x",
	})

	g.now = noon.Add(month/3*2 + time.Second) // its certificate is due for renewal
	plans := plan.All()
	plans["certify"] = g.withCertificates(plans["certify"])
	runPlans(g, plans)

	for j := range g.view().Jobs.By("active", host) {
		t.Errorf("in maintenance, the server gets a %s job", j.Kind)
	}

	g.mode(id, grid.Active)
	runPlans(g, plans)
	got := make(map[catalog.JobKind]bool)
	for j := range g.view().Jobs.By("active", host) {
		got[j.Kind] = true
	}

	if !got[catalog.SyncJob] || !got[catalog.LaunchJob] || !got[catalog.CertifyJob] {
		t.Errorf("after the maintenance, the server gets %v", got)
	}
}
