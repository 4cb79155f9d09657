package api_test

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/internal/test/testenv"
)

// One superuser sends random changes to all routes while approvals are required. The judge here shares no code with
// the package loss: it runs the retention over the next ten years.
func TestOnePersonTakesNothingAway(t *testing.T) {
	for seed := range testenv.Seeds(3, 40) {
		if found := findLoss(t, envWithHistory(t), seed); found != "" {
			t.Errorf("seed %d: %s", seed, found)
		}
	}
}

func TestJudgeFindsLossesWithoutApprovals(t *testing.T) {
	for seed := range uint64(10) {
		if found := findLoss(t, envWithoutApprovals(t), seed); found != "" {
			t.Log(found)
			return
		}
	}

	t.Error("got no loss, want one; otherwise the other test proves nothing")
}

func findLoss(t *testing.T, env *resttest.Env, seed uint64) string {
	t.Helper()
	const rounds, requestsInRound = 12, 150

	var start bytes.Buffer
	if err := env.Current().WriteSnapshot(&start); err != nil {
		t.Fatal(err)
	}

	draw, future := newRandomRequests(t, env, seed), forecasts{}
	accepted := 0
	for range rounds { // after a while, little is left to change
		if err := env.State.Restore(io.NopCloser(bytes.NewReader(start.Bytes()))); err != nil {
			t.Fatal(err)
		}

		for range requestsInRound {
			before, q := env.Current(), draw.next(t)
			if env.Ask(t, q.method, q.path, q.body).Code < http.StatusMultipleChoices {
				accepted++
			}
			if lost := future.lossBetween(t, before, env.Current()); lost != "" {
				return fmt.Sprintf("%s %s %s: %s", q.method, q.path, q.body, lost)
			}
		}
	}

	if accepted < rounds*requestsInRound/10 {
		t.Errorf("seed %d: got only %d accepted requests", seed, accepted)
	}

	return ""
}

// envWithHistory is [envWithoutApprovals] with a second superuser, who must approve each loss.
func envWithHistory(t *testing.T) *resttest.Env {
	t.Helper()

	env := envWithoutApprovals(t)
	env.Must(t, "user:admin", &command.ChangeSettings{Approval: new(true)})

	return env
}

// envWithoutApprovals has backups of three years. Each new year begins between two time zones' midnights.
func envWithoutApprovals(t *testing.T) *resttest.Env {
	t.Helper()

	env := resttest.Populated(t)
	env.Admit(t, "n3", "storage-2", fsm.RoleStorage)
	env.Must(t, "user:admin",
		&command.UpdateTask{ID: "t1", Retention: &fsm.Retention{Last: 1, Yearly: 10}},
		&command.CreateSchedule{
			ID:   "s2",
			Name: "weekly",
			Cron: "0 3 * * 0",
			Zone: "UTC",
		},
		&command.CreateTask{
			ID:        "t2",
			Name:      "mail",
			Client:    "c1",
			Source:    fsm.Source{Paths: []string{"/srv/mail"}},
			Retention: fsm.Retention{Last: 5},
			Schedule:  "weekly",
		})

	finish := func(id string) {
		outcome := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id, Stats: fsm.Stats{Files: 20, Bytes: 2000}}
		env.Must(t, "node:n1", &command.FinishBackup{ID: id, Attempt: 1, Outcome: outcome})
	}

	finish("b2")
	firstYear := env.Clock().Year()
	for i := range 6 {
		env.Tick(time.Date(firstYear+i/2, 12, 31, 22, 30, 0, 0, time.UTC).Add(time.Duration(i%2) * 48 * time.Hour).
			Sub(env.Clock()))
		for _, task := range []string{"t1", "t2"} {
			env.StartBackup(t, fmt.Sprint(task, "-", i), task)
			finish(fmt.Sprint(task, "-", i))
		}
	}

	env.AddToBin(t, "binned")
	env.Want(t, 200, "PATCH", "/v1/backups/t2-0", `{"pinned":true}`)
	env.Want(t, 200, "PATCH", "/v1/backups/t2-1",
		fmt.Sprintf(`{"hold":{"until":%q,"reason":"a lawsuit"}}`, env.Clock().AddDate(5, 0, 0).Format(time.RFC3339)))
	env.Must(t, "system:test",
		&command.CreateUser{
			ID:       "u-root",
			Name:     "root",
			Groups:   []string{fsm.Superusers},
			Password: resttest.AdminHash(),
		})

	return env
}

// forecasts has how far the kept backups will reach back in ten years, by the settings that decide it.
type forecasts map[string]time.Duration

func (f forecasts) lossBetween(t *testing.T, before, after *fsm.View) string {
	t.Helper()
	if before == after {
		return ""
	}

	kept := keptWithoutNewBackups(t, after, before.At)
	for what := range keptWithoutNewBackups(t, before, before.At) {
		if !kept[what] {
			return "it has lost " + what
		}
	}

	for old := range before.Tasks.All() {
		now, _ := after.Tasks.Get(old.ID)
		if before.Backups.Count("good", old.ID) == 0 || now == nil {
			continue
		}

		was, is := f.reachOf(t, before, old), f.reachOf(t, after, now)
		if is != 0 && (was == 0 && now.Retention != fsm.Retention{} ||
			is < was*8/10) { // the manual names schedules that end or become rarer
			return fmt.Sprintf("the backups of %s will reach back %v instead of %v", old.Name, is, was)
		}
	}

	return lostSafeguard(before, after)
}

// keptWithoutNewBackups returns the backups that can be restored some days after a time, and their protections.
func keptWithoutNewBackups(t *testing.T, v *fsm.View, from table.Time) map[string]bool {
	t.Helper()

	kept, at := map[string]bool{}, from.Add(2*fsm.Day)
	for b := range v.Backups.All() {
		kept["the data of "+b.ID] = b.IsStored() || b.Bin != nil
		kept["backup "+b.ID] = b.IsStored() && v.Repositories.Has(b.Repository)
		for _, years := range []int{1, 4, 10} {
			isHeld := fsm.ValueOf(b.Hold).Until > from.Add(time.Duration(years)*365*fsm.Day)
			kept[fmt.Sprintf("the protection of %s in %d years", b.ID, years)] = b.Pinned || isHeld
		}
	}

	for task := range v.Tasks.All() {
		for _, d := range fsm.ApplyRetention(task.Retention, v.GoodBackups(task.ID), zoneOfTask(t, v, task), at) {
			kept["backup "+d.Backup.ID] = kept["backup "+d.Backup.ID] && d.Keep
		}
	}

	maps.DeleteFunc(kept, func(_ string, isKept bool) bool { return !isKept })
	return kept
}

func zoneOfTask(t *testing.T, v *fsm.View, task *fsm.Task) *time.Location {
	t.Helper()

	zone, err := calendar.ZoneNamed(v.TaskZone(task))
	if err != nil {
		t.Fatal(err)
	}

	return zone
}

// reachOf returns the age of the oldest backup that a task will have made and kept in ten years, 0 without slots.
func (f forecasts) reachOf(t *testing.T, v *fsm.View, task *fsm.Task) time.Duration {
	t.Helper()

	s, ok := v.Schedules.Get(task.Schedule)
	if !ok {
		return 0
	}

	key := fmt.Sprint(task.Retention, s.Cron, s.Zone, s.BothDays, table.MustEncode(s.Calendar))
	if reach, isKnown := f[key]; isKnown {
		return reach
	}

	slots, err := calendar.New(s.Cron, s.Calendar, s.Zone, s.BothDays)
	if err != nil {
		t.Fatal(err)
	}

	var made []fsm.RetentionCandidate
	start := task.CreatedAt.Time()
	for at := slots.Next(start); !at.IsZero() && at.Before(start.AddDate(10, 0, 0)); at = slots.Next(at) {
		made = append(made, fsm.RetentionCandidate{StartedAt: at, Complete: true})
	}

	slices.Reverse(made)
	f[key] = 0
	for i, reasons := range task.Retention.Keep(made, zoneOfTask(t, v, task), start.AddDate(11, 0, 0)) {
		if len(reasons) > 0 {
			f[key] = made[0].StartedAt.Sub(made[i].StartedAt)
		}
	}

	return f[key]
}

func lostSafeguard(before, after *fsm.View) string {
	isRarer := func(was, is time.Duration) bool { return was != 0 && (is == 0 || is > was) }
	was, is := before.Maintenance(), after.Maintenance()
	old, _ := before.Clients.Get("cl1")
	now, hasClient := after.Clients.Get("cl1")

	for what, isLost := range map[string]bool{
		"approvals":     !after.ApprovalRule().Required,
		"the bin":       after.BinRule().Keep < before.BinRule().Keep,
		"audit rows":    after.AuditRule().Keep < before.AuditRule().Keep,
		"verifications": isRarer(was.VerifyEvery, is.VerifyEvery) || is.VerifyPercent < was.VerifyPercent,
		"drills":        isRarer(was.DrillEvery, is.DrillEvery),
		"scrubs":        isRarer(was.ScrubEvery, is.ScrubEvery),
		"copies":        !hasClient || now.WantedCopies() < old.WantedCopies(),
		"the storage":   !after.Nodes.Has("n2"),
	} {
		if isLost {
			return "it has cut " + what
		}
	}

	return ""
}

func TestGrantTakesOnlyWhatItShows(t *testing.T) {
	holdFor := func(env *resttest.Env, years int) string {
		return fmt.Sprintf(`{"hold":{"until":%q,"reason":"a lawsuit"}}`,
			env.Clock().AddDate(years, 0, 0).Format(time.RFC3339))
	}

	for name, steps := range map[string]func(*resttest.Env) (path, request, laterPath, later string){
		"a longer hold": func(env *resttest.Env) (_, _, _, _ string) {
			return "/v1/backups/t2-1", holdFor(env, 4), "/v1/backups/t2-1", holdFor(env, 30)
		},
		"a further task": func(*resttest.Env) (_, _, _, _ string) {
			return "/v1/schedules/nightly", `{"zone":"Asia/Tokyo"}`, "/v1/tasks/mail",
				`{"schedule":"nightly","retention":{"last":99,"yearly":99}}`
		},
	} {
		t.Run(name, func(t *testing.T) {
			env := envWithHistory(t)
			granter := "Bearer " + env.SpeaksFor(t, "u-root")
			path, request, laterPath, later := steps(env)
			approval := env.Want(t, 202, "PATCH", path, request)["id"]

			env.Want(t, 200, "PATCH", laterPath, later)
			env.Want(t, 409, "POST", fmt.Sprint("/v1/approvals/", approval, "/grant"), "", "Authorization", granter)
		})
	}
}

// Each step alone seems to take little or nothing away.
func TestDetoursWaitToo(t *testing.T) {
	const task, schedule = "/v1/tasks/mail", "/v1/schedules/weekly"

	for name, steps := range map[string][][2]string{
		"without a schedule": {{task, `{"schedule":""}`}, {schedule, `{"cron":"0 3 * * *"}`},
			{task, `{"schedule":"weekly"}`}},
		"a maximum age": {
			{task, `{"schedule":"","retention":{}}`}, {task, `{"max_age":"7200h"}`}, {task, `{"schedule":"weekly"}`},
		},
		"a first maximum age": {{task, `{"max_age":"336h"}`}},
		"a small step":        {{schedule, `{"cron":"0 3 1,7,13,19,25 * *"}`}},
	} {
		t.Run(name, func(t *testing.T) {
			env := envWithHistory(t)
			for _, step := range steps[:len(steps)-1] {
				env.Want(t, 200, "PATCH", step[0], step[1])
			}

			last := steps[len(steps)-1]
			env.Want(t, 202, "PATCH", last[0], last[1])
		})
	}
}
