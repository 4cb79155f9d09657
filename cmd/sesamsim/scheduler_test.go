package main

import (
	"strings"
	"testing"
	"time"
)

// starts returns the start times of a task's results, in the server's zone.
func (env *testEnv) starts(task string) string {
	env.Helper()

	var out []string
	for _, ms := range env.post("backups/find", `{"task":"`+task+`"}`).column("startTime") {
		out = append(out, time.UnixMilli(int64(ms.(float64))).In(env.opt.zone).Format("Jan 2 15:04"))
	}

	return strings.Join(out, ", ")
}

// scheduled returns a server whose task a runs by the schedule S. Its clock shows Sunday,
// 1 March 2026, 06:00, a week before summer time.
func scheduled(t *testing.T, schedule string, args ...string) *testEnv {
	t.Helper()
	env := newTestEnv(t, append(args, "--timezone=America/Chicago")...)
	env.prepare(
		`schedules/create {"name":"S","startTime":79200000,`+schedule+`}`,
		`backups/createTask {"name":"a","client":0}`,
		`backupevents/create {"object":"a","scheduleName":"S","fdiType":"I"}`,
	)

	return env
}

func TestPeriods(t *testing.T) {
	const january31 = `"startDate":1769860800000`

	for _, c := range []struct {
		schedule string
		span     time.Duration
		want     string
	}{
		{`"pBase":"MINUTELY","pCount":20`, time.Hour, "Mar 1 06:20, Mar 1 06:40, Mar 1 07:00"},
		{`"pBase":"HOU","pCount":12`, day, "Mar 1 10:00, Mar 1 22:00"},
		{`"pBase":"DAILY"`, 2 * day, "Mar 1 22:00, Mar 2 22:00"},
		{`"pCount":3,` + january31, 6 * day, "Mar 2 22:00, Mar 5 22:00"},
		{`"mo":true,"sa":true`, 9 * day, "Mar 2 22:00, Mar 7 22:00, Mar 9 22:00"},
		{`"pBase":"WEEKLY","pCount":2,"tu":true,` + january31, 30 * day, "Mar 10 22:00, Mar 24 22:00"},
		{`"pBase":"WEEKLY",` + january31, 9 * day, "Mar 7 22:00"},
		{`"pBase":"MONTHLY",` + january31, 70 * day, "Mar 31 22:00, Apr 30 22:00"},
		{`"pBase":"YEARLY",` + january31, 400 * day, "Jan 31 22:00"},
		{`"pBase":"CALENDAR","dates":["2026-03-04"]`, 9 * day, "Mar 4 22:00"},
		{`"pBase":"ONCE","startDate":1772539200000`, 9 * day, "Mar 3 22:00"},
		{`"startDate":1772539200000,"endDate":1772712000000`, 9 * day, "Mar 3 22:00, Mar 4 22:00"},
		{`"exec":false`, 9 * day, ""},
	} {
		for _, steps := range []time.Duration{1, 20} { // a leap must have the effect of small steps
			env := scheduled(t, c.schedule)
			for range steps {
				env.clock.advance(c.span / steps)
				env.prepare("server/info")
			}

			if got := env.starts("a"); got != c.want {
				t.Errorf("%s in %d steps: got %q, want %q", c.schedule, steps, got, c.want)
			}
		}
	}
}

func TestLeapsOfTheClock(t *testing.T) {
	env := scheduled(t, `"pBase":"MINUTELY"`)
	env.clock.advance(3650*day + 30*time.Second)
	env.get("backups").wantColumn("backupLevel", `["FULL"`+strings.Repeat(`,"INCR"`, 30)+"]")

	env.clock.advance(-3650 * day)
	env.prepare("server/info")
	env.clock.advance(time.Minute)

	if got := env.starts("a"); !strings.HasSuffix(got, ", Mar 1 06:01") {
		t.Errorf("got %s, want a run after the clock was set back", got)
	}
}

func TestSchedulesCanBeTurnedOff(t *testing.T) {
	env := scheduled(t, `"pCount":1`, "--schedules=false")
	env.clock.advance(2 * day)
	env.get("backups").wantJSON("[]")
}

func TestGroupsAndBlockingEvents(t *testing.T) {
	env := scheduled(t, `"pCount":1`)
	env.prepare(
		`backups/createTask {"name":"b","client":0,"groupName":"URGENT"}`,
		`backups/createTask {"name":"disabled","client":0,"groupName":"URGENT","exec":false}`,
		`backupgroups/create {"name":"ALL","tasks":["a","b"]}`,
		`schedules/create {"name":"MONDAY","mo":true}`,
		`backupevents/create {"object":"URGENT","grpFlag":true,"scheduleName":"S","priority":0}`,
		`backupevents/create {"object":"ALL","grpFlag":true,"scheduleName":"MONDAY","priority":2,"suppress":true}`,
	)

	env.get("backupgroups/ALL/tasks").wantColumn("name", `["a","b"]`)
	env.clock.advance(3 * day)

	for task, want := range map[string]string{
		"a":        "Mar 1 22:00, Mar 3 22:00",
		"b":        "Mar 1 22:00, Mar 2 22:00, Mar 3 22:00",
		"disabled": "",
	} {
		if got := env.starts(task); got != want {
			t.Errorf("%s: got %q, want %q", task, got, want)
		}
	}
}

func TestRunsMissedWhileStopped(t *testing.T) {
	for catchUp, want := range map[string]string{
		"--catch-up=false": `["CANCELLED"]`,
		"--catch-up":       `["SUCCESSFUL","SUCCESSFUL","SUCCESSFUL"]`,
	} {
		dir := "--data-dir=" + t.TempDir()
		env := scheduled(t, `"pCount":1`, dir)
		env.clock.advance(16*time.Hour + time.Second)
		env.get("backups").wantColumn("state", `["ACTIVE"]`)
		env.end()

		env = newTestEnv(t, dir, catchUp, "--timezone=America/Chicago", `--lacks={"clock":"72h"}`)
		env.get("backups").wantColumn("state", want)
	}
}

func TestBranchesStayHealthy(t *testing.T) {
	for _, branch := range []string{"munich", "chicago"} {
		dir := "--data-dir=" + t.TempDir()
		for _, later := range []string{"0s", "120h", "9600h"} {
			env := newTestEnv(t, dir, "--branch="+branch, `--lacks={"clock":"`+later+`"}`)
			for _, task := range env.get("backups/findTasks").column("name") {
				good := env.post("backups/find", `{"state":"SUCCESSFUL","task":"`+task.(string)+`"}`)
				starts := good.column("startTime")
				age := env.sim.Now().Sub(time.UnixMilli(int64(starts[len(starts)-1].(float64))))

				if len(starts) < 20 || age > 2*day {
					t.Errorf("%s after %s: %s has %d backups, the last %v old", branch, later, task, len(starts), age)
				}
			}

			env.end()
		}
	}
}
