package health_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/api/backend"
	"bcm/api/resttest"
)

func TestFirstAlertAboutManagers(t *testing.T) {
	states := map[string]backend.Member{
		"ok":     {Voter: true, Running: true, Healthy: true},
		"down":   {Voter: true},
		"silent": {Voter: true, Silent: true},
		"cut":    {Voter: true, Running: true, CutFrom: []string{"m1"}},
		"behind": {Voter: true, Running: true},
		"full":   {Voter: true, Running: true, Full: "no space"},
		"sick":   {Voter: true, Running: true, DiskFault: "it hangs"},
		"spare":  {Spare: true, Running: true, Healthy: true},
	}

	for _, c := range []struct{ leader, managers, kind, text string }{
		{"m1", "ok down full", "no_leader", "m2 doesn't answer; m3 has a full disk. Free space on m3; start m2"},
		{"m1", "ok sick full spare", "no_leader", "m2 can't write to its disk; m3 has a full disk"},
		{"", "ok down down down down", "no_leader", "m4 doesn't answer; m5 doesn't answer"},
		{"", "down spare", "no_leader", "bcm manager recover"},
		{"", "ok silent silent", "no_leader", "Unless it is only cut off"},
		{"", "ok down down down silent", "no_leader", "bcm manager recover"},
		{"m1", "ok ok cut", "no_failure_tolerance", "m3 has no link to m1. Check the network between m3 and m1"},
		{"", "ok ok ok", "no_leader", "have not elected"},
		{"m1", "ok ok full", "manager_disk_full", "m3"},
		{"m1", "ok ok behind", "no_failure_tolerance", "large packets"},
		{"m1", "ok ok down spare", "no_failure_tolerance", "The spare m4 takes over"},
		{"m1", "ok ok", "no_failure_tolerance", "Add a manager"},
		{"m1", "ok spare", "single_manager", "m2 is a spare"},
	} {
		env := resttest.New(t)
		env.ClusterStatus.Leader, env.ClusterStatus.Members = c.leader, nil
		for i, state := range strings.Fields(c.managers) {
			m := states[state]
			m.ID = fmt.Sprint("m", i+1)
			m.Name = m.ID
			env.ClusterStatus.Members = append(env.ClusterStatus.Members, m)
		}

		first := env.Want(t, 200, "GET", "/v1/alerts", "")["items"].([]any)[0].(map[string]any)
		if first["kind"] != c.kind || !strings.Contains(first["text"].(string), c.text) {
			t.Errorf("%+v: got %s: %s", c, first["kind"], first["text"])
		}
	}
}
