package configapi_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"bcm/api/configapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func export(t *testing.T, env *resttest.Env) string {
	t.Helper()
	rec := env.Ask(t, "GET", "/v1/config", "")
	if rec.Code != 200 {
		t.Fatalf("export: got the status %d, want 200: %s", rec.Code, rec.Body)
	}

	return rec.Body.String()
}

func apply(t *testing.T, env *resttest.Env, in configapi.ApplyInput) (plan configapi.Plan) {
	t.Helper()
	answer := env.Want(t, 200, "POST", "/v1/config/apply", resttest.JSONOf(t, in))
	if err := json.Unmarshal([]byte(resttest.JSONOf(t, answer)), &plan); err != nil {
		t.Fatal(err)
	}

	return plan
}

// randomGrid creates objects with the single requests. Their texts are those that YAML could take for something else.
func randomGrid(t *testing.T, seed uint64) *resttest.Env {
	env, r := resttest.New(t), rand.New(rand.NewPCG(seed, 0))
	pick := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	text := func() string { return pick("no", "007", "1e3", "null", "2026-01-31", "true", "0x10", "shop") }

	for i := range 1 + r.IntN(4) {
		create := func(path, body string, args ...any) { env.Want(t, 201, "POST", path, fmt.Sprintf(body, args...)) }

		create("/v1/groups", `{"name":"g%d","description":%q,"rank":%d,"rights":["backups:read"]}`,
			i, pick("a: b # c", "- Łódź", "*x", ""), 1+r.IntN(50))
		create("/v1/schedules", `{"name":"s%d","zone":%q,%s}`, i, pick("UTC", "Europe/Berlin"),
			pick(`"cron":"*/5 * * * *"`, `"cron":"@daily","window":"2h","jitter":"90s"`,
				`"calendar":[{"weekdays":["fri"],"at":["02:30"]}],"missed":"skip"`))
		create("/v1/clients", `{"name":"k%d","labels":{"team":%q},"parallel":%d%s}`, i, text(), r.IntN(3),
			sharing(i, r))
		create("/v1/tasks", `{"name":"x%d","client":"k%d","schedule":"s%[1]d","labels":{%[3]q:"v"},%[4]s,%[5]s}`,
			i, r.IntN(i+1), text(),
			pick(`"source":{"paths":["/a b","/#"],"exclude":["*.tmp","[a-z]: x"]},"readers":"auto"`,
				`"source":{"command":["echo 'a'\n  b"],"shell":true,"name":"out.sql"}`),
			pick(`"retention":{"daily":7}`, `"max_age":"26h"`, `"enabled":false,"priority":-3`,
				`"retry":{"attempts":3,"pause":"2m"}`, `"bandwidth":[{"rate":1048576,"from":"08:00","to":"18:00"}]`))
		create("/v1/receivers?untested=true", `{"name":"r%d","type":"email","to":["a@example.org"],%s}`,
			i, pick(`"report_at":"07:00"`, `"monthly_report":true`, `"hours":"08:00-18:00","weekdays":["mon"]`))

		create("/v1/clients", `{"name":"pc%d"}`, i)
		env.Want(t, 200, "PATCH", fmt.Sprint("/v1/clients/pc", i), `{"`+pick("own_agent", "retired")+`":true}`)
		env.Want(t, 200, "PATCH", fmt.Sprint("/v1/schedules/s", i), `{"paused":`+pick("true", "false")+`}`)
		env.Want(t, 200, "PATCH", "/v1/repositories/k0", `{"quota":`+pick("0", "5000000000")+`}`)
		env.Want(t, 200, "PUT", fmt.Sprint("/v1/acls/clients/k", i), fmt.Sprintf(`{"groups":["g%d"]}`, i))
	}

	return env
}

// sharing lets some clients share the repository of the first one.
func sharing(client int, r *rand.Rand) string {
	if client > 0 && r.IntN(2) == 0 {
		return `,"repository":"k0"`
	}
	return ""
}

func TestExportSurvivesApply(t *testing.T) {
	for seed := range uint64(12) {
		original := randomGrid(t, seed)
		file, empty := export(t, original), resttest.New(t)

		apply(t, empty, configapi.ApplyInput{YAML: file})
		wantEqualGrids(t, empty, original)
		if got := export(t, empty); got != file {
			t.Fatalf("seed %d: got\n%s\nwant\n%s", seed, got, file)
		}

		index := empty.Current().Index
		plan := apply(t, empty, configapi.ApplyInput{YAML: file, Prune: true})
		if len(plan.Changes) > 0 || empty.Current().Index != index {
			t.Errorf("seed %d: got the changes %+v in a second run, want none and no write", seed, plan.Changes)
		}
	}
}

var dryRun = configapi.Confirmation{DryRun: true}

const goodStart = `clients:
  - name: web
tasks:
  - name: pages
    client: web
    source: {paths: [/srv]}
`

func TestMistakeChangesNothing(t *testing.T) {
	for rest, want := range map[string]string{
		"    schedul: late":                "line 7",
		"    schedule: late":               "line 7: task pages",
		"    priority: high":               "line 7",
		"    max_age: 3 days":              "line 7",
		"  - name: pages":                  "line 7",
		"\tenabled: false":                 "line 7 is indented with a tab",
		"```":                              "line 7",
		"    labels: {ü: ! x}":             "line 7: YAML takes",
		"---\n# more\n---\ntasks: []":      "several documents",
		"users: []":                        "line 7",
		"  - {name: db, client: nobody}\n": "line 7: task db",
	} {
		env := resttest.New(t)
		index := env.Current().Index

		answer := env.Want(t, 422, "POST", "/v1/config/apply",
			resttest.JSONOf(t, configapi.ApplyInput{YAML: goodStart + rest}))
		if got := fmt.Sprint(answer["detail"]); !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q in it", rest, got, want)
		}
		if env.Current().Index != index {
			t.Errorf("%q: got a write, want none", rest)
		}
	}
}

func TestOnlyPruneRemoves(t *testing.T) {
	env := resttest.New(t)
	apply(t, env, configapi.ApplyInput{YAML: goodStart})

	for _, c := range []struct {
		in   configapi.ApplyInput
		kept bool
	}{
		{configapi.ApplyInput{YAML: "tasks: []"}, true},
		{configapi.ApplyInput{YAML: "schedules: []", Prune: true}, true},
		{configapi.ApplyInput{YAML: "tasks: []", Prune: true, Confirmation: dryRun}, true},
		{configapi.ApplyInput{YAML: "tasks: []", Prune: true}, false},
	} {
		apply(t, env, c.in)
		if _, kept := env.Current().Tasks.Named("pages"); kept != c.kept {
			t.Errorf("%+v: got kept=%v, want %v", c.in, kept, c.kept)
		}
	}
}

func TestPartialExportRemovesNothing(t *testing.T) {
	env := resttest.New(t)
	apply(t, env, configapi.ApplyInput{YAML: goodStart})
	env.Want(t, 201, "POST", "/v1/users", `{"name":"eve","password":"correct horse battery","groups":["Operators"]}`)
	env.Want(t, 200, "PUT", "/v1/acls/clients/web", `{"groups":["Auditors"]}`)
	eve, _ := env.Current().Users.Named("eve")

	file := env.Ask(t, "GET", "/v1/config", "", "Authorization", "Bearer "+env.SpeaksFor(t, eve.ID)).Body.String()
	apply(t, env, configapi.ApplyInput{YAML: file, Confirmation: dryRun})

	refusal := env.Ask(t, "POST", "/v1/config/apply", resttest.JSONOf(t, configapi.ApplyInput{YAML: file, Prune: true}))
	if !strings.Contains(refusal.Body.String(), "hidden from the user") {
		t.Errorf("got %d %s for\n%s", refusal.Code, refusal.Body, file)
	}
}

func TestOutdatedPreviewIsRefused(t *testing.T) {
	env := resttest.New(t)
	in := configapi.ApplyInput{YAML: goodStart, Confirmation: dryRun}
	in.Confirmation = configapi.Confirmation{Digest: apply(t, env, in).Digest}

	env.Want(t, 201, "POST", "/v1/clients", `{"name":"web"}`)
	env.Want(t, 412, "POST", "/v1/config/apply", resttest.JSONOf(t, in))
}

func TestRepeatedConfirmationChangesNothing(t *testing.T) {
	env := resttest.New(t)
	in := configapi.ApplyInput{YAML: goodStart, Confirmation: dryRun}
	in.Confirmation = configapi.Confirmation{Digest: apply(t, env, in).Digest}
	apply(t, env, in)

	if again := apply(t, env, in); len(again.Changes) != 0 {
		t.Errorf("got the changes %+v, want none", again.Changes)
	}
}

func TestChangesNeedTheirRights(t *testing.T) {
	env := resttest.Populated(t)
	env.Want(t, 201, "POST", "/v1/users", `{"name":"eve","password":"correct horse battery","groups":["Auditors"]}`)
	eve, _ := env.Current().Users.Named("eve")

	env.Want(t, 403, "POST", "/v1/config/apply", resttest.JSONOf(t, configapi.ApplyInput{YAML: goodStart}),
		"Authorization", "Bearer "+env.SpeaksFor(t, eve.ID))
}

func TestShorterRetentionWaitsForApproval(t *testing.T) {
	env := resttest.Golden(t)
	env.Want(t, 201, "POST", "/v1/users", `{"name":"eve","password":"correct horse battery","groups":["Superusers"]}`)
	env.Want(t, 200, "PATCH", "/v1/settings", `{"approval":{"required":true}}`)
	in := configapi.ApplyInput{YAML: strings.Replace(export(t, env), "daily: 7", "daily: 1", 1)}

	first, second := apply(t, env, in), apply(t, env, in)
	if len(first.Changes) != 1 || first.Changes[0].Approval == "" {
		t.Fatalf("got %+v, want one change that waits", first.Changes)
	}
	if got, want := second.Changes[0].Approval, first.Changes[0].Approval; got != want {
		t.Errorf("got the approval %q in a second run, want %q again", got, want)
	}

	task, _ := env.Current().Tasks.Named("files")
	if want := (fsm.Retention{Daily: 7}); task.Retention != want {
		t.Errorf("got the retention %v, want %v", task.Retention, want)
	}
}

func TestGrantUndoesNoLaterChange(t *testing.T) {
	const shorter = `{"retention":{"daily":1},"priority":5}`

	requests := map[string]func(*testing.T, *resttest.Env) (approval any){
		"a file": func(t *testing.T, env *resttest.Env) any {
			env.Want(t, 200, "PATCH", "/v1/tasks/files", `{"priority":4}`)
			file := strings.NewReplacer("daily: 7", "daily: 1", "priority: 4", "priority: 5").Replace(export(t, env))
			return apply(t, env, configapi.ApplyInput{YAML: file}).Changes[0].Approval
		},
		"a request": func(t *testing.T, env *resttest.Env) any {
			return env.Want(t, 202, "PATCH", "/v1/tasks/files", shorter)["id"]
		},
		"a request with a condition": func(t *testing.T, env *resttest.Env) any {
			task, _ := env.Current().Tasks.Named("files")
			return env.Want(t, 202, "PATCH", "/v1/tasks/files", shorter, "If-Match", fmt.Sprint(task.Index))["id"]
		},
	}

	for name, request := range requests {
		for _, later := range []struct {
			change string
			status int
			want   fsm.Retention
		}{
			{`{"retention":{"daily":7,"yearly":30}}`, 412, fsm.Retention{Daily: 7, Yearly: 30}},
			{`{"priority":3}`, 412, fsm.Retention{Daily: 7}},
			{`{"max_reads":3}`, 200, fsm.Retention{Daily: 1}},
		} {
			env := resttest.Golden(t)
			env.Must(t, "system:test", &command.CreateUser{
				ID:       "u-eve",
				Name:     "eve",
				Groups:   []string{fsm.Superusers},
				Password: resttest.AdminHash(),
			})
			approver := "Bearer " + env.SpeaksFor(t, "u-eve")
			env.Want(t, 200, "PATCH", "/v1/settings", `{"approval":{"required":true}}`)

			grant := fmt.Sprint("/v1/approvals/", request(t, env), "/grant")
			env.Want(t, 200, "PATCH", "/v1/tasks/files", later.change)
			env.Want(t, later.status, "POST", grant, "", "Authorization", approver)

			if task, _ := env.Current().Tasks.Named("files"); task.Retention != later.want {
				t.Errorf("%s, then %s: got the retention %v, want %v", name, later.change, task.Retention, later.want)
			}
		}
	}
}

func TestOneRefusalChangesNoTask(t *testing.T) {
	env := resttest.Populated(t)
	index := env.Current().Index

	env.Want(t, 422, "PATCH", "/v1/tasks",
		`{"items":[{"task":"files","change":{"priority":3}},{"task":"files","change":{"schedule":"none"}}]}`)
	if env.Current().Index != index {
		t.Error("got a write, want none")
	}
}
