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
		env := resttest.Upgraded(t)
		env.Admit(t, "m2", "manager-2", fsm.RoleManager)
		env.ClusterStatus.Members = append(env.ClusterStatus.Members, c.other)

		for _, query := range []string{"", "?force=true"} {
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
