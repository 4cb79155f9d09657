package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// These tests are about judgements that the console, the command line and reports take from the API.

func assignTo(t *testing.T, env *resttest.Env, storage string) {
	t.Helper()
	a, _ := env.Current().Assignments.Get("cl1")
	env.Must(t, "plan:assign", &command.PutAssignment{
		Client:   "cl1",
		From:     a.Index,
		Managers: a.Managers,
		Storages: []string{storage},
	})
}

func TestRepositoryWithoutItsSecondStorage(t *testing.T) {
	env := resttest.Populated(t)
	resttest.TwoStorages(t, env)
	env.Mentions(t, "/v1/repositories/r1", `"state":"behind","copies_wanted":2`, true)
	env.Mentions(t, "/v1/nodes/s9/impact", `"losing_copy":["c1"]`, true)

	resttest.StopStorage9(t, env)
	resttest.RemoveStorage9(t, env)
	env.Mentions(t, "/v1/repositories/r1", `"state":"gone"`, true)

	assignTo(t, env, "n2")
	env.Mentions(t, "/v1/repositories/r1", `"state":"few_copies"`, true)
}

func TestRepositoryWithoutItsOnlyStorage(t *testing.T) {
	env := resttest.Populated(t)
	env.Admit(t, "s10", "storage-10", fsm.RoleStorage)
	env.Want(t, 204, "DELETE", "/v1/nodes/storage-1?force", "")

	assignTo(t, env, "s10")
	env.Mentions(t, "/v1/repositories/r1", `"state":"lost"`, true)
}

func TestSpareStorageTakesOverACopy(t *testing.T) {
	env := resttest.Populated(t)
	resttest.TwoStorages(t, env)
	env.Admit(t, "s10", "storage-10", fsm.RoleStorage)

	env.Mentions(t, "/v1/nodes/s9/impact", "losing_copy", false)
	env.Mentions(t, "/v1/nodes/s9/impact?draining=storage-10", "losing_copy", true)
}

func TestRestoreThatSkipsIsNoSuccess(t *testing.T) {
	for want, stats := range map[string]fsm.Stats{
		"succeeded": {Files: 1},
		"partial":   {Files: 1, Skipped: 1},
		"skipped":   {Skipped: 1},
	} {
		t.Run(want, func(t *testing.T) {
			env := resttest.Populated(t)
			env.StartJob(t, "j-skip",
				&command.CreateJob{Kind: fsm.RestoreJob, Node: "n1", Restore: fsm.Restore{Target: "/srv/restore/a"}})
			env.Must(t, "node:n1",
				&command.FinishJob{ID: "j-skip", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Succeeded, Stats: stats}})

			result := fmt.Sprintf(`"result":%q`, want)
			report := "/v1/report?month=" + env.Clock().Format("2006-01")
			env.Mentions(t, "/v1/jobs/j-skip", result, true)
			env.Mentions(t, report, result, true)
			env.Mentions(t, report, "restores_good", want == "succeeded")
		})
	}
}

func TestServerWasLastSeenWhenItAnswered(t *testing.T) {
	env := resttest.Populated(t)
	server := env.WatchServer(t, "frozen")
	monitor := "node:" + resttest.MonitorOf(t, env, server.ID)
	env.Must(t, monitor, &command.ConfirmRead{ID: server.ID})
	answered := env.Current().At.Time()

	env.Tick(37 * time.Second)
	env.Must(t, monitor, &command.ObserveServer{ID: server.ID, Error: "no answer"})

	got, err := time.Parse(time.RFC3339, fmt.Sprint(env.Want(t, 200, "GET", "/v1/nodes/frozen", "")["last_seen"]))
	if err != nil || !got.Equal(answered) {
		t.Errorf("last seen at %v (error %v), want %v", got, err, answered)
	}
}

func TestNextRunOfATaskIsTheUpcomingOne(t *testing.T) {
	env := resttest.Populated(t)
	env.Want(t, 201, "POST", "/v1/schedules", `{"name":"spread","cron":"0 */6 * * *","jitter":"2h"}`)
	task := env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"schedule":"spread"}`)

	env.Mentions(t, "/v1/upcoming", fmt.Sprintf(`"at":%q`, task["next_at"]), true)
}

func TestAuditTrailNamesPeopleAndTokens(t *testing.T) {
	env := resttest.Populated(t)
	session := "Bearer " + env.Login(t, "admin", resttest.AdminPassword)
	env.Want(t, 201, "POST", "/v1/api-tokens", `{"name":"deploy"}`)

	env.Mentions(t, "/v1/events?by=user:admin&action=session.create", `"actor":"user:admin"`, true)
	env.Mentions(t, "/v1/events?q=deploy%20", `"name":"API token of admin: deploy"`, true)

	env.Mentions(t, "/v1/sessions", `"current"`, false)
	got := env.Ask(t, "GET", "/v1/sessions", "", "Authorization", session).Body.String()
	if !strings.Contains(got, `"current":true`) {
		t.Errorf("got %s, want the present session marked", got)
	}
}

func TestSearchTakesNoShortPartOfAnID(t *testing.T) {
	env := resttest.Populated(t)
	id := fmt.Sprint(env.Want(t, 201, "POST", "/v1/clients", `{"name":"x-y"}`)["id"])

	for q, isFound := range map[string]bool{id: true, id[3:11]: true, id[3:10]: false, id[:2]: false} {
		env.Mentions(t, "/v1/clients?q="+q, id, isFound)
	}
}

func TestPreviewNamesBackupsThatGoLater(t *testing.T) {
	env := resttest.Populated(t)
	env.Want(t, 201, "POST", "/v1/tasks", `{"name":"shop","client":"c1","source":{"command":["dump"],"name":"d"}}`)
	for _, id := range []string{"young", "younger"} {
		env.Tick(time.Minute)
		env.StartBackup(t, id, "shop")
		outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: id, Stats: fsm.Stats{Files: 20, Bytes: 1 << 30}}
		env.Must(t, "node:n1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
	}

	got := env.Want(t, 200, "POST", "/v1/tasks/shop/retention/preview", `{"retention":{"last":1}}`)
	items := got["items"].([]any)
	newest, second := items[0].(map[string]any), items[1].(map[string]any)
	if newest["later"] != nil || second["later"] != true || second["keep"] != true {
		t.Errorf("got %v, want the second backup kept only for now", items)
	}
}
