package reportapi_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/reportapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func get[T any](t *testing.T, env *resttest.Env, path string) (out T) {
	t.Helper()
	if err := json.Unmarshal([]byte(resttest.JSONOf(t, env.Want(t, 200, "GET", path, ""))), &out); err != nil {
		t.Fatal(err)
	}

	return out
}

func thisMonth(env *resttest.Env) string {
	return "?month=" + env.Clock().UTC().Format(fsm.MonthLayout)
}

func TestReportAgreesWithTheAuditTrail(t *testing.T) {
	env := resttest.Golden(t)
	path := "/v1/report" + thisMonth(env)
	before := get[reportapi.Report](t, env, path)

	env.Ask(t, "GET", "/v1/backups/b1/files/content?path=/a.txt", "")
	env.Want(t, 202, "POST", "/v1/backups/b1/restore", `{"path":"/","node":"backup-1","target":"/srv/restore"}`)

	after := get[reportapi.Report](t, env, path)
	if got := after.Total.Downloads - before.Total.Downloads; got != 1 {
		t.Errorf("got %d more downloads, want 1", got)
	}

	added := (*after.Actions)[len(*before.Actions):]
	for kind, want := range map[string]string{"download": "/a.txt", "restore": "/srv/restore"} {
		if !slices.ContainsFunc(added, func(a reportapi.ReportAction) bool {
			return a.Kind == kind && a.User == "admin" && strings.Contains(a.Detail, want)
		}) {
			t.Errorf("got %+v, want a %s by admin with %q", added, kind, want)
		}
	}

	history := get[reportapi.History](t, env, "/v1/history?days=1")
	if history.Total != after.Total || after.Total.Good == 0 {
		t.Errorf("got the history %+v and the report %+v, want the same, with a good backup",
			history.Total, after.Total)
	}
}

func TestTypedTextStaysText(t *testing.T) {
	env := resttest.Golden(t)
	env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"source":{"paths":["/<script>x</script>"]},"nodes":["backup-1"]}`)
	env.Want(t, 201, "POST", "/v1/tasks", `{"name":"dump","client":"c1","source":{"command":["true"],"name":"=1+1"}}`)

	for form, want := range map[string]string{"html": "/&lt;script&gt;", "csv": "'=1+1"} {
		if got := env.Ask(t, "GET", "/v1/report/"+form+thisMonth(env), "").Body.String(); !strings.Contains(got, want) {
			t.Errorf("%s: got\n%s\nwant %q in it", form, got, want)
		}
	}
}

func TestBadSelections(t *testing.T) {
	env := resttest.Golden(t)
	for _, path := range []string{
		"/v1/report?month=2099-01", "/v1/report?client=nobody", "/v1/history?days=0", "/v1/upcoming?hours=x",
		"/v1/history?storage=backup-1", "/v1/history?storage=storage-1&client=c1",
	} {
		env.Want(t, 422, "GET", path, "")
	}
}

func TestReportTellsTheBadNewsFirst(t *testing.T) {
	env := resttest.Golden(t)
	path := "/v1/report" + thisMonth(env)
	env.Want(t, 200, "PATCH", "/v1/clients/c1", `{"labels":{"team":"shop"}}`)
	env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"schedule":"nightly","retention":{"daily":99}}`)
	env.Must(t, "node:"+jobNode(env, "j1"), &command.FinishJob{
		ID:      "j1",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "no space"},
	})

	until := env.Clock().Add(5 * fsm.Day).Format(time.RFC3339)
	env.Want(t, 200, "PATCH", "/v1/schedules/nightly", `{"paused":true,"paused_until":"`+until+`"}`)
	env.Tick(10 * fsm.Day)
	env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"enabled":false}`)
	env.Tick(2 * fsm.Day)
	env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"enabled":true}`)
	env.Tick(30 * fsm.Day)
	env.Want(t, 200, "PATCH", "/v1/clients/c1", `{"labels":{"team":"data"}}`)

	got := get[reportapi.Report](t, env, path+"&label=team=shop")
	for _, want := range []string{
		"files of c1: 30 days without a good backup, 7 paused days",
		"1 failed restore", "retention task files", "failed}",
	} {
		if text := fmt.Sprint(got.Problems, *got.Actions); !strings.Contains(text, want) {
			t.Errorf("got %s, want %q in it", text, want)
		}
	}

	if other := get[reportapi.Report](t, env, path+"&label=team=data"); len(other.Clients) > 0 {
		t.Errorf("got %v for a label from after the month", other.Clients)
	}
}

func jobNode(env *resttest.Env, id string) string {
	j, _ := env.Current().Jobs.Get(id)
	return j.Node
}

func TestRangesShareARowAndDaysFollowTheZone(t *testing.T) {
	env := resttest.Golden(t)
	env.Want(t, 200, "PATCH", "/v1/settings", `{"zone":"America/Los_Angeles"}`)
	env.Tick(time.Date(2026, 7, 15, 6, 30, 0, 0, time.UTC).Sub(env.Clock())) // 23:30 there
	people := env.Current().CountEvents(fsm.PeopleTrail)

	for range 2 {
		for i := range 3 {
			env.Ask(t, "GET", "/v1/backups/b1/files/content?path=/a.txt", "", "Range", fmt.Sprintf("bytes=%d-", i))
		}
		env.Tick(time.Hour)
	}

	days := get[reportapi.History](t, env, "/v1/history?days=2").Days
	if days[0].Day != "2026-07-14" || days[0].Downloads != 1 || days[1].Downloads != 1 {
		t.Errorf("got %+v, want one download on 14 July and one on the next day", days)
	}
	if got := env.Current().CountEvents(fsm.PeopleTrail); got != people {
		t.Errorf("got %d rows of people, want still %d", got, people)
	}
}
