package health_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/api/taskapi"
	"bcm/cmd/bcm/cli/clitest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

type (
	server    = resttest.WatchedServer
	summaries = resttest.Summaries
)

// healthyServer adds a server whose client erp was backed up an hour ago. The clock shows a Sunday noon.
func healthyServer(t *testing.T, env *resttest.Env, name string) server {
	s := env.WatchServer(t, name)
	s.SetClients("erp")
	s.Read(summaries{"erp-all": s.Good(time.Hour)})
	s.Tick(time.Minute)

	return s
}

// verdicts returns the origin, name, status and missing evidence of each listed client.
func verdicts(t *testing.T, env *resttest.Env, query string, headers ...string) string {
	t.Helper()
	var list taskapi.ProtectionList
	rec := env.Ask(t, "GET", "/v1/protection?"+query, "", headers...)
	if json.Unmarshal(rec.Body.Bytes(), &list) != nil || rec.Code != 200 {
		t.Fatalf("got %d %s", rec.Code, rec.Body)
	}

	var lines []string
	for _, c := range list.Items {
		words := []string{c.Origin + "/" + c.Client, c.Status}
		for _, gap := range c.Missing {
			words = append(words, string(gap.Code))
		}
		lines = append(lines, strings.Join(words, " "))
	}

	return strings.Join(lines, ", ")
}

// serverAlerts returns the alerts other than the hints that each new grid has.
func serverAlerts(t *testing.T, env *resttest.Env, headers ...string) string {
	t.Helper()
	return strings.Join(slices.DeleteFunc(env.Alerts(t, headers...), func(a string) bool {
		return strings.Contains(a, "single_manager") || strings.Contains(a, "no_state_copies")
	}), ", ")
}

func wantText(t *testing.T, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestVerdictsOfAServer(t *testing.T) {
	after := func(d time.Duration, schedules ...string) func(server) {
		return func(s server) {
			off := resttest.ServerSchedule("OFF")
			off.Facts.Enabled = false
			s.Observe(fsm.ServerSchedule, resttest.ServerSchedule("NIGHT"), resttest.ServerSchedule("WEEK", "sat"), off,
				fsm.Observed{Name: "ODD", Facts: fsm.Facts{Enabled: true}},
				fsm.Observed{Name: "THIRD", Period: 3 * fsm.Day, Facts: fsm.Facts{Enabled: true}})
			s.Observe(fsm.ServerTask, resttest.ServerTask("erp-all", "erp", schedules...))
			s.Tick(d)
			s.Read(nil)
		}
	}

	startedOutside := func(d time.Duration, schedules ...string) func(server) {
		return func(s server) {
			after(time.Hour, schedules...)(s)
			runs := s.Good(0)
			runs.Interval = fsm.Day
			s.Read(summaries{"erp-all": runs})
			after(d, schedules...)(s)
		}
	}

	const overdue, unread = "critical backup_overdue erp-all", "warning server_unread s"
	for name, c := range map[string]struct {
		do              func(server)
		verdict, alerts string
	}{
		"one night missed":    {after(33*time.Hour, "NIGHT"), "protected", ""},
		"two nights missed":   {after(34*time.Hour, "NIGHT"), "overdue recent", overdue},
		"earliest schedule":   {after(2*fsm.Day, "NIGHT", "ODD", "WEEK"), "overdue recent", overdue},
		"one schedule is off": {after(2*fsm.Day, "OFF", "WEEK"), "protected", ""},
		"all are off":         {after(2*fsm.Day, "OFF"), "overdue recent schedule", "warning task_stopped erp-all"},
		"within a period":     {after(94*time.Hour, "THIRD"), "protected", ""},
		"beyond a period":     {after(95*time.Hour, "THIRD"), "overdue recent", overdue},
		"within its interval": {startedOutside(20 * time.Hour), "protected", ""},
		"beyond its interval": {startedOutside(2 * fsm.Day), "overdue recent", overdue},
		"interval, event off": {startedOutside(20*time.Hour, "OFF"), "protected", ""},
		"unknown times": {func(s server) {
			s.Read(summaries{"erp-all": s.Good(0)})
			after(2*fsm.Day, "ODD")(s)
		}, "unscheduled schedule", "notice task_without_schedule erp-all"},
		"due since the last read": {func(s server) {
			after(33*time.Hour, "NIGHT")(s)
			s.Tick(90 * time.Minute)
		}, "protected", ""},
		"cancelled after a failure": {func(s server) {
			runs := s.Failed(s.Good(time.Hour))
			runs.Last = fsm.Cancelled
			s.Read(summaries{"erp-all": runs})
		}, "protected", "critical backup_failed erp-all"},
		"shrunk": {
			func(s server) { s.Read(summaries{"erp-all": s.Shrunk()}) },
			"at_risk accepted", "critical backup_odd erp-all",
		},
		"dated in the future": {func(s server) {
			s.Read(summaries{"erp-all": {FutureAt: table.At(s.Clock().Add(fsm.Day))}})
		}, "at_risk backup", ""},
		"task not read yet": {func(s server) {
			s.Observe(fsm.ServerTask, resttest.ServerTask("other", "erp", "NIGHT"))
		}, "at_risk results", ""},
		"first run is not due":  {func(s server) { s.Read(summaries{"erp-all": {}}) }, "new backup", ""},
		"no task":               {func(s server) { s.Observe(fsm.ServerTask) }, "unprotected task", ""},
		"client is not listed":  {func(s server) { s.Observe(fsm.ServerClient) }, "protected", ""},
		"old results":           {func(s server) { s.Tick(3 * fsm.Day) }, "at_risk results", unread},
		"unreadable results":    {func(s server) { s.Lacks(fsm.CanResults) }, "at_risk results", unread},
		"unreadable events":     {func(s server) { s.Lacks(fsm.CanEvents) }, "at_risk results", unread},
		"unreadable datastores": {func(s server) { s.Lacks(fsm.CanDatastores) }, "protected", unread},
		"offline for days": {func(s server) {
			s.Must(t, "node:m1", &command.ObserveServer{ID: s.ID, Error: "no route to host"})
			s.Tick(3 * fsm.Day)
		}, "at_risk reachable_copy", "critical node_offline s"},
		"disabled": {func(s server) {
			s.Read(summaries{"erp-all": s.Failed(s.Good(time.Hour))})
			s.Must(t, "user:admin", &command.DisableServer{ID: s.ID})
		}, "at_risk reachable_copy", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := healthyServer(t, resttest.New(t), "s")
			wantText(t, verdicts(t, s.Env, ""), "s/erp protected") // fills the cache

			c.do(s)
			wantText(t, verdicts(t, s.Env, ""), "s/erp "+c.verdict)
			wantText(t, serverAlerts(t, s.Env), c.alerts)
		})
	}
}

func TestNamesakesStayApart(t *testing.T) {
	env := resttest.New(t)
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"erp"}`)
	healthyServer(t, env, "a")
	b := healthyServer(t, env, "b")
	b.Read(summaries{"erp-all": b.Good(40 * fsm.Day)})
	id := fsm.RemoteObjectID(b.ID, fsm.ServerClient, "erp")

	const own, stale = "cluster/erp unprotected task", "b/erp overdue recent"
	for query, want := range map[string]string{
		"q=ER": own + ", " + stale + ", a/erp protected", "origin=cluster": own, "origin=b": stale, "q=" + id: stale,
		"status=overdue": stale, "sort=origin&limit=1": "a/erp protected", "label=team": "",
	} {
		wantText(t, verdicts(t, env, query), want)
	}

	_, _, next := env.Page(t, "/v1/protection?limit=1")
	wantText(t, verdicts(t, env, "limit=1&next="+next), stale)
	wantText(t, fmt.Sprint(env.Want(t, 200, "GET", "/v1/tasks?client="+id, "")["total"]), "1")
	env.Mentions(t, "/v1/protection?origin=c", "neither cluster nor", true)

	for _, series := range []string{
		`bcm_clients{status="unprotected"} 1`, `bcm_clients{origin="b",status="overdue"} 1`,
		`bcm_client_protected{client="erp"} 0`, `bcm_client_protected{client="erp",origin="a"} 1`,
	} {
		env.Mentions(t, "/metrics", series, true)
	}

	env.Mentions(t, "/metrics", "erp-all", false)
	if got := stats(t, env).Backups.LastDay.Succeeded; got != 1 {
		t.Errorf("the overview counts %d runs that the list of backups lacks, want 1", got)
	}
}

func TestDecisionsAboutAServer(t *testing.T) {
	s := healthyServer(t, resttest.New(t), "s")
	healthyServer(t, s.Env, "other")
	runs := summaries{"erp-all": s.Good(5 * fsm.Day), "pc-all": s.Failed(fsm.RunSummary{}), "db-all": s.Shrunk()}
	s.SetClients("erp", "pc", "db")
	s.Read(runs)

	w := clitest.New(t)
	w.Handler, w.Env["BCM_TOKEN"] = s.API.Handler(), s.Token
	run := func(line, want string) {
		t.Helper()
		if got := w.Run(strings.Fields(line)...); !strings.Contains(got.Out+got.Err, want) {
			t.Errorf("%s: got %+v, want %q", line, got, want)
		}
	}

	accept := "backup accept " + fsm.RemoteObjectID(s.ID, fsm.ServerResult, "SF1")
	run("task update s/erp-all --max-age 8d --level full", "changes only managed servers")
	run("task update s/erp-all --max-age 1s", "between 1m")
	run("task update s/erp --max-age 8d", `s has no task "erp"`)
	run("client update erp --retired", "each have a client")
	run("client update s/pc --retired --copies 2", "has no counterpart")
	run("protection list --origin s", "3 clients need attention")
	run("protection list --origin s --csv", accept)

	run("task update s/erp-all --max-age 8d", "is changed")
	run("client update s/pc --retired", "is changed")
	run(accept, "accepted")
	run(accept, "accepted")
	run("task show s/erp-all --json", "192h")
	s.Mentions(t, "/v1/tasks?origin=other", "192h", false)
	s.Mentions(t, "/v1/events", "retired: false → true", true)

	s.SetClients() // the server's lists are short for a moment
	s.SetClients("erp", "pc", "db")
	s.Read(runs)
	wantText(t, verdicts(t, s.Env, "origin=s"), "s/pc retired, s/erp protected, s/db protected")
	wantText(t, serverAlerts(t, s.Env), "")

	run("task update s/erp-all --max-age 0", "is changed")
	run("client update s/pc --retired=false", "is changed")
	run("protection list --origin s", "2 clients need attention")
}

func TestServerClientsAreHidden(t *testing.T) {
	env := resttest.New(t)
	s := env.WatchServer(t, "s")
	s.SetClients("erp", "hush")
	s.Observe(fsm.ServerTask, resttest.ServerTask("erp-all", "erp", "NIGHT"),
		resttest.ServerTask("hush-db", "erp", "NIGHT"), resttest.ServerTask("hush-all", "hush", "NIGHT"))
	failed := []fsm.DayFigures{{Failed: 1}}
	s.Read(summaries{"erp-all": s.Good(0), "hush-db": s.Failed(fsm.RunSummary{}), "hush-all": s.Shrunk()},
		fsm.NewClientMonth("erp", "2026-03", failed), fsm.NewClientMonth("hush", "2026-03", failed))

	env.Want(t, 201, "POST", "/v1/clients", `{"name":"own"}`)
	env.Want(t, 201, "POST", "/v1/tasks", `{"name":"hush-db","client":"own","source":{"paths":["/srv"]}}`)
	env.Want(t, 201, "POST", "/v1/groups",
		`{"name":"ERP","rank":10,"rights":["backups:read","data:read"],"clients":["erp"]}`)
	env.Must(t, "user:admin", &command.PutACL{Noun: "tasks", Object: "hush-db", Users: []string{"admin"}},
		&command.CreateUser{
			ID:       "eve",
			Name:     "eve",
			Groups:   []string{"ERP"},
			Password: resttest.AdminHash(),
		})
	eve := []string{"Authorization", "Bearer " + env.SpeaksFor(t, "eve")}

	wantText(t, verdicts(t, env, "", eve...), "s/erp protected")
	wantText(t, serverAlerts(t, env, eve...), "")
	for _, path := range []string{"protection", "report?month=2026-03", "history?client=s/erp", "history"} {
		got := resttest.JSONOf(t, env.Want(t, 200, "GET", "/v1/"+path, "", eve...))
		if strings.Contains(got, "hush") || strings.Contains(got, `"failed":1`) || strings.Contains(got, `:"failed"`) {
			t.Errorf("%s shows hidden data: %s", path, got)
		}
	}

	env.Want(t, 201, "POST", "/v1/clients", `{"name":"hush"}`)
	env.Must(t, "user:admin", &command.PutACL{Noun: "clients", Object: "hush", Users: []string{"admin"}},
		&command.CreateUser{
			ID:       "op",
			Name:     "op",
			Groups:   []string{fsm.Operators},
			Password: resttest.AdminHash(),
		})
	op := []string{"Authorization", "Bearer " + env.SpeaksFor(t, "op")}

	id := func(kind fsm.RemoteKind, name string) string { return fsm.RemoteObjectID(s.ID, kind, name) }
	env.Want(t, 403, "PATCH", "/v1/clients/"+id(fsm.ServerClient, "hush"), `{"retired":true}`, op...)
	env.Want(t, 403, "PATCH", "/v1/tasks/"+id(fsm.ServerTask, "hush-db"), `{"max_age":"1h"}`, op...)
	env.Want(t, 403, "POST", "/v1/backups/"+id(fsm.ServerResult, "SF1")+"/accept", "", op...)
	env.Want(t, 403, "PATCH", "/v1/tasks/"+id(fsm.ServerTask, "erp-all"), `{"max_age":"1h"}`, eve...)
	env.Want(t, 200, "PATCH", "/v1/tasks/"+id(fsm.ServerTask, "erp-all"), `{"max_age":"1h"}`, op...)
	wantText(t, verdicts(t, env, "origin=s"), "s/erp unprotected backup, s/hush at_risk accepted")
}
