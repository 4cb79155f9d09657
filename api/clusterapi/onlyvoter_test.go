package clusterapi_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/api/backend"
	"bcm/api/resttest"
	"bcm/fsm"
)

func TestOnlyVoterIsNotRemoved(t *testing.T) {
	for _, c := range []struct {
		other  backend.Member
		advice string
	}{
		{backend.Member{ID: "m2", Name: "manager-2", Healthy: true}, "transfer-leadership manager-2"},
		{backend.Member{ID: "m2", Name: "manager-2"}, "let another manager join or return"},
		{backend.Member{ID: "removed", Voter: true, Healthy: true}, "let another manager join or return"},
	} {
		env := resttest.New(t)
		env.Admit(t, "m2", "manager-2", fsm.RoleManager)
		env.ClusterStatus.Members = append(env.ClusterStatus.Members, c.other)

		for _, query := range []string{"", "?force=true"} {
			if query != "" && c.other.Name != "" && c.other.Healthy {
				continue // this passes the vote on
			}

			got := fmt.Sprint(env.Want(t, 409, "DELETE", "/v1/nodes/manager-1"+query, "")["detail"])
			if !strings.Contains(got, c.advice) {
				t.Errorf("%+v: got %q, want %q in it", c.other, got, c.advice)
			}
		}

		for name, want := range map[string]any{"manager-1": true, "manager-2": nil} {
			if got := env.Want(t, 200, "GET", "/v1/nodes/"+name+"/impact", "")["only_voter"]; got != want {
				t.Errorf("%s: got only_voter=%v, want %v", name, got, want)
			}
		}
	}
}

func TestRemovalOfOnlyVoterPassesVoteOn(t *testing.T) {
	env := resttest.New(t)
	env.Admit(t, "m2", "manager-2", fsm.RoleManager)
	env.ClusterStatus.Members = append(env.ClusterStatus.Members, backend.Member{ID: "m2", Spare: true, Healthy: true})
	env.ClusterStatus.Expected = 3
	env.Mentions(t, "/v1/cluster", "expected_managers", true)
	env.Mentions(t, "/v1/nodes/manager-2/impact", "spare", true)

	env.Want(t, 412, "DELETE", "/v1/nodes/manager-1?force=true", "", "If-Match", `"999"`)
	if env.NextLeader != "" {
		t.Error("a refused removal moved the vote")
	}

	env.Want(t, 204, "DELETE", "/v1/nodes/manager-1?force=true", "")
	if env.NextLeader != "m2" {
		t.Errorf("the vote went to %q, want m2", env.NextLeader)
	}
	env.Mentions(t, "/v1/cluster", "expected_managers", false)
}

func TestNobodyIsToldToStopOneOfTwoVoters(t *testing.T) {
	env := resttest.New(t)
	env.Admit(t, "m2", "manager-2", fsm.RoleManager)
	env.ClusterStatus.Members = append(env.ClusterStatus.Members, backend.Member{ID: "m2", Voter: true, Healthy: true})

	env.Mentions(t, "/v1/nodes/manager-2/impact", "needed_for_majority", true)
	if got := fmt.Sprint(env.Want(t, 409, "DELETE", "/v1/nodes/manager-2", "")); !strings.Contains(got, "don't stop") {
		t.Errorf("got %s, want a warning against stopping it", got)
	}
}
