package clusterapi_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
	"bcm/fsm"
)

// The audit trail records leadership transfers, removals of managers and restores of the
// state. If it can't, the error says so.
func TestClusterOperationsAreAudited(t *testing.T) {
	env := resttest.Populated(t)
	acts := [][3]string{
		{"POST", "/v1/cluster/transfer-leadership", "cluster.transfer"},
		{"DELETE", "/v1/cluster/members/manager-1", "cluster.remove"},
		{"POST", "/v1/cluster/snapshot", "cluster.restore"},
	}

	for _, a := range acts {
		if rec := env.Ask(t, a[0], a[1], "", "Content-Type", ""); rec.Code >= 300 {
			t.Errorf("%s: got %d %s, want status less than 300", a[1], rec.Code, rec.Body)
		}
		if list := env.Want(t, 200, "GET", "/v1/events?action="+a[2], ""); list["total"] != 1.0 {
			t.Errorf("%s: got %v, want total 1", a[2], list)
		}
	}

	env.Refuse = fsm.Errorf(fsm.Unavailable, "no leader")
	for _, a := range acts {
		p := resttest.ProblemIn(t, env.Ask(t, a[0], a[1], "", "Content-Type", ""))
		if p.Code != fsm.OutcomeUnknown || !strings.Contains(p.Detail, "could not be recorded") {
			t.Errorf("%s: got %+v, want Code %q and %q in Detail", a[1], p, fsm.OutcomeUnknown, "could not be recorded")
		}
	}
}
