package health_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"bcm/api/health"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// wantCauses compares the kinds and causes of the alerts about offline nodes and late runs.
func wantCauses(t *testing.T, env *resttest.Env, headers []string, want ...string) {
	t.Helper()

	var all health.Alerts
	if err := json.Unmarshal(env.Ask(t, "GET", "/v1/alerts", "", headers...).Body.Bytes(), &all); err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, a := range all.Items {
		if slices.Contains([]string{"node_offline", "backup_overdue"}, a.Kind) || a.Object.ID == "laptop" {
			got = append(got, a.Kind+"<"+a.CausedBy)
		}
	}

	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOverdueBackupIsListedUnderItsCause(t *testing.T) {
	for _, node := range []string{"n1", "n2"} {
		env, _ := resttest.WithNotifications(t)
		env.Want(t, 200, "PATCH", "/v1/tasks/t1", `{"max_age":"1h"}`)
		env.Want(t, 200, "PATCH", "/v1/users/ada", `{"groups":["Helpdesk"]}`)
		env.Must(t, "plan:members", &command.MarkNode{ID: node, From: fsm.Online, To: fsm.Offline})
		env.Tick(2 * time.Hour)

		cause := fsm.AlertID("node_offline", "nodes", node)
		wantCauses(t, env, nil, "node_offline<", "backup_overdue<"+cause)
		wantCauses(t, env, []string{"Authorization", "Bearer " + env.SpeaksFor(t, "u-ada")}, "backup_overdue<")

		env.Want(t, 200, "PUT", "/v1/alerts/"+cause+"/silence", "{}")
		wantCauses(t, env, nil, "backup_overdue<", "node_offline<")
	}
}

func TestNodeThatOthersStandInForCausesNothing(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	env.Admit(t, "b8", "backup-8", fsm.RoleBackupManager)
	env.Must(t, "plan:members", &command.MarkNode{ID: "b8", From: fsm.Online, To: fsm.Offline})
	env.Tick(72 * time.Hour)

	wantCauses(t, env, nil, "backup_overdue<", "node_offline<")
}

func TestClientMaySleepWhileItsBackupsAreYoung(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	env.Must(t, "user:admin", &command.CreateToken{
		ID:        "join",
		Kind:      fsm.JoinToken,
		Hash:      []byte("join"),
		Roles:     []string{fsm.RoleClient},
		Uses:      1,
		TTL:       time.Hour,
		Enrolment: &fsm.Enrolment{Client: "cl1"},
	})
	joinAgent(t, env, "join", "laptop")
	env.Must(t, "plan:members", &command.MarkNode{ID: "laptop", From: fsm.Joining, To: fsm.Offline})

	expect := func(want ...string) {
		t.Helper()
		wantCauses(t, env, nil, want...)
		env.Mentions(t, "/metrics", `bcm_node_asleep{node="laptop"} 1`, len(want) == 0)
		env.Mentions(t, "/v1/stats", `"asleep"`, len(want) == 0)
	}

	env.Tick(20 * time.Hour)
	expect()
	env.Tick(43 * time.Hour)
	expect("node_offline<", "backup_overdue<node_offline:nodes:laptop")
	env.Want(t, 200, "PATCH", "/v1/tasks/t1", `{"max_age":"336h"}`)
	expect()
	env.Want(t, 201, "POST", "/v1/tasks", `{"name":"never-run","client":"c1","source":{"paths":["/home"]}}`)
	expect("node_offline<")
}

func TestSilenceIsListedAfterItsAlert(t *testing.T) {
	env, _ := resttest.WithNotifications(t)
	env.Want(t, 200, "PATCH", "/v1/users/ada", `{"groups":["Helpdesk"]}`)

	const id = "node_offline:nodes:n1"
	env.Must(t, "plan:members", &command.MarkNode{ID: "n1", From: fsm.Online, To: fsm.Offline})
	until := env.Clock().Add(time.Hour).Format(time.RFC3339)
	env.Want(t, 200, "PUT", "/v1/alerts/"+id+"/silence", fmt.Sprintf(`{"until":%q}`, until))
	env.Mentions(t, "/v1/alerts", "idle_silences", false)

	env.Must(t, "plan:members", &command.MarkNode{ID: "n1", From: fsm.Offline, To: fsm.Online})
	env.Must(t, "system:notify", &command.QueueNotifications{Ended: []string{id}})
	env.Mentions(t, "/v1/alerts", id, true)

	got := env.Want(t, 200, "GET", "/v1/alerts", "", "Authorization", "Bearer "+env.SpeaksFor(t, "u-ada"))
	if got["idle_silences"] != nil {
		t.Errorf("a user who may not see nodes gets %v", got)
	}

	env.Want(t, 204, "DELETE", "/v1/alerts/"+id+"/silence", "")
	env.Mentions(t, "/v1/alerts", id, false)
}
