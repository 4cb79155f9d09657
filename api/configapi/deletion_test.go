package configapi_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"bcm/api/configapi"
	"bcm/api/resttest"
	"bcm/cluster/plan"
	"bcm/fsm"
	"bcm/fsm/command"
)

// withHistory returns a grid whose task "shop" has ten backups: one a day in Berlin, and two on every other day
// in UTC.
func withHistory(t *testing.T, retention fsm.Retention) *resttest.Env {
	env := resttest.Populated(t)
	env.Must(t, "user:admin", &command.CreateTask{
		ID:        "t2",
		Name:      "shop",
		Client:    "c1",
		Source:    fsm.Source{Paths: []string{"/shop"}},
		Schedule:  "nightly",
		Retention: retention,
	})

	for i := range 10 {
		env.Tick(time.Date(2026, 3, 2+i/2*2, 22+i%2, 30, 0, 0, time.UTC).Sub(env.Clock()))
		id := fmt.Sprint("shop-", i)
		env.StartBackup(t, id, "t2")
		env.Must(t, "node:n1", &command.FinishBackup{
			ID:      id,
			Attempt: 1,
			Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: id, Stats: fsm.Stats{Files: 20, Bytes: 1 << 20}},
		})
	}

	return env
}

func wantDeletes(t *testing.T, answer any, backups int) {
	t.Helper()
	want := "<nil>"
	if backups > 0 {
		want = fmt.Sprintf("[map[backups:%d task:shop]]", backups)
	}

	varying := regexp.MustCompile(` (change|later):\w+`)
	got := varying.ReplaceAllString(fmt.Sprint(answer.(map[string]any)["deletes"]), "")
	if got != want {
		t.Errorf("got the deletions %s in %v, want %s", got, answer, want)
	}
}

func TestChangeOfTaskSaysWhatItDeletes(t *testing.T) {
	for _, c := range []struct {
		before fsm.Retention
		change string
		want   int
	}{
		{fsm.Retention{}, `{"retention":{"yearly":10}}`, 7},
		{fsm.Retention{}, `{"retention":{"last":1}}`, 8}, // two are younger than a day
		{fsm.Retention{Daily: 30}, `{"retention":{"daily":30,"yearly":10}}`, 0},
		{fsm.Retention{Daily: 30}, `{"retention":{}}`, 0},
		{fsm.Retention{Daily: 30}, `{"schedule":""}`, 4},
	} {
		env := withHistory(t, c.before)
		items := `"items":[{"task":"files","change":{"priority":1}},{"task":"shop","change":` + c.change + `}]`
		for _, dryRun := range []bool{true, false} {
			plan := env.Want(t, 200, "PATCH", "/v1/tasks", fmt.Sprintf(`{%s,"dry_run":%t}`, items, dryRun))
			wantDeletes(t, plan["changes"].([]any)[0], c.want)
			wantDeletes(t, plan["changes"].([]any)[1], 0)
		}

		env = withHistory(t, c.before)
		wantDeletes(t, env.Want(t, 200, "PATCH", "/v1/tasks/shop", c.change), c.want)
		wantDeletes(t, env.Want(t, 200, "GET", "/v1/tasks/shop", ""), 0)
	}
}

func TestChangeOfZoneSaysWhatItDeletes(t *testing.T) {
	env := withHistory(t, fsm.Retention{Daily: 30})
	file := strings.Replace(export(t, env), "Europe/Berlin", "UTC", 1)

	for retention, want := range map[string]string{
		"daily: 30":  "nightly <nil> [{shop 4 0 }]; ",
		"yearly: 10": "shop &{retention 30 daily 10 yearly} [{shop 7 0 }]; nightly <nil> []; ",
	} {
		in := configapi.ApplyInput{YAML: strings.Replace(file, "daily: 30", retention, 1), Confirmation: dryRun}
		got := ""
		for _, c := range apply(t, env, in).Changes {
			got += fmt.Sprintf("%s %v %v; ", c.Name, c.Retention, c.Deletes)
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	if got := env.Want(t, 200, "POST", "/v1/tasks/shop/retention/preview", `{"zone":"UTC"}`)["gone"]; got != 4.0 {
		t.Errorf("got %v deletions in the preview, want 4", got)
	}

	env.Want(t, 422, "POST", "/v1/tasks/shop/retention/preview", `{"zone":"Mars"}`)
	wantDeletes(t, env.Want(t, 200, "PATCH", "/v1/schedules/nightly", `{"zone":"UTC"}`), 4)
}

func TestPreviewOfFewerDeletionsIsOutdated(t *testing.T) {
	env := withHistory(t, fsm.Retention{Daily: 30})
	env.Want(t, 200, "PATCH", "/v1/backups/shop-0", `{"pinned":true}`)
	in := configapi.ApplyInput{YAML: strings.Replace(export(t, env), "daily: 30", "daily: 3", 1), Confirmation: dryRun}
	in.Confirmation = configapi.Confirmation{Digest: apply(t, env, in).Digest}

	env.Want(t, 200, "PATCH", "/v1/backups/shop-0", `{"pinned":false}`)
	env.Want(t, 412, "POST", "/v1/config/apply", resttest.JSONOf(t, in))
}

func TestApprovalSaysWhatItDeletes(t *testing.T) {
	env := withHistory(t, fsm.Retention{})
	eve := env.Want(t, 201, "POST", "/v1/users",
		`{"name":"eve","password":"correct horse battery","groups":["Superusers"]}`)
	asEve := []string{"Authorization", "Bearer " + env.SpeaksFor(t, eve["id"].(string))}
	env.Want(t, 200, "PATCH", "/v1/settings", `{"approval":{"required":true}}`)

	const change = `{"retention":{"daily":30},"schedule":""}`
	plan := env.Want(t, 200, "PATCH", "/v1/tasks", `{"dry_run":true,"items":[{"task":"shop","change":`+change+`}]}`)
	wantDeletes(t, plan["changes"].([]any)[0], 4)

	request := env.Want(t, 202, "PATCH", "/v1/tasks/shop", change)
	wantDeletes(t, request, 4)

	path := fmt.Sprint("/v1/approvals/", request["id"])
	env.Want(t, 200, "PATCH", "/v1/backups/shop-0", `{"pinned":true}`)
	wantDeletes(t, env.Want(t, 200, "GET", path, ""), 3)
	wantDeletes(t, env.Want(t, 200, "POST", path+"/grant", "", asEve...), 3)
	wantDeletes(t, env.Want(t, 200, "GET", path, ""), 0)
}

// retain does what the leader does after a change, and checks the size of the bin.
func retain(t *testing.T, env *resttest.Env, wantInBin int) {
	t.Helper()
	deletions, _ := plan.All()["retain"](env.Current(), env.Clock())
	env.Must(t, "plan:retain", deletions...)

	if ids, total, _ := env.Page(t, "/v1/backups?bin=true"); total != wantInBin {
		t.Fatalf("got %v in the bin, want %d backups", ids, wantInBin)
	}
}

func TestChangeIsUndone(t *testing.T) {
	env := withHistory(t, fsm.Retention{Daily: 30})
	env.Want(t, 204, "DELETE", "/v1/backups/shop-0", "")

	made := apply(t, env, configapi.ApplyInput{YAML: strings.Replace(export(t, env), "daily: 30", "yearly: 10", 1)})
	announced := made.Changes[0].Deletes[0]
	retain(t, env, 1+announced.Backups)

	env.Want(t, 200, "POST", "/v1/bin/undelete", fmt.Sprintf(`{"change":%q}`, announced.Change))
	retain(t, env, 1)

	tooLittle := env.Want(t, 200, "PATCH", "/v1/tasks/shop", `{"retention":{"yearly":11}}`)["deletes"]
	if got, want := fmt.Sprint(tooLittle), "[map[backups:0 later:6 task:shop]]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	env.Tick(fsm.UndeleteGrace)
	env.Want(t, 200, "PATCH", "/v1/tasks/shop", `{"priority":1}`)
	retain(t, env, 7)
}

func TestSuspicionHidesNoDeletion(t *testing.T) {
	env := withHistory(t, fsm.Retention{})
	env.Tick(time.Minute)
	env.StartBackup(t, "empty", "t2")
	env.Must(t, "node:n1", &command.FinishBackup{
		ID:      "empty",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "empty"},
	})

	got := fmt.Sprint(env.Want(t, 200, "PATCH", "/v1/tasks/shop", `{"retention":{"yearly":10}}`)["deletes"])
	if want := "[map[backups:0 later:8 task:shop]]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	retain(t, env, 0)
}

func TestBadSelectionLeavesTheBinAlone(t *testing.T) {
	env := withHistory(t, fsm.Retention{})
	env.Want(t, 204, "DELETE", "/v1/backups/shop-0", "")

	for selection, status := range map[string]int{
		`{}`:                               422,
		`{"backups":[],"task":""}`:         422,
		`{"task":"shpo"}`:                  422,
		`{"backups":["shop-0","shop-1"]}`:  409,
		`{"backups":["shop-0","none"]}`:    404,
		`{"task":"files"}`:                 200,
		`{"change":"another"}`:             200,
		`{"since":"2100-01-01T00:00:00Z"}`: 200,
		`{"all":true,"dry_run":true}`:      200,
	} {
		env.Want(t, status, "POST", "/v1/bin/empty", selection)
		env.Want(t, status, "POST", "/v1/bin/undelete", selection)
		retain(t, env, 1)
	}
}
