package configapi_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"bcm/api/configapi"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// handWritten has the beginning of an entry of each section, and then its optional fields. A | separates choices.
var handWritten = [][]string{
	{
		"groups:\n- name: Desk", "description: Help desk", "rank: 5",
		"rights: [data:read, backups:read]|rights: [data:read, data:read]", "external: [b, a]", "enabled: false",
		"require_factor: true", "clients: [b, a]|clients: [a]|clients: []|clients:",
		"client_labels: {team: shop}|client_labels: {}", "all_clients: true|all_clients: false", "download: false",
	},
	{
		"schedules:\n- name: late", `cron: "@daily"|cron: 0 2 * * *`,
		`calendar: [{weekdays: [fri, mon], at: ["02:30"]}]|calendar: [mon-fri 18:00]|calendar: daily 2:30`,
		"zone: Europe/Berlin", "window: 120m|window: 0s", "jitter: 90s", "missed: skip", "enabled: false",
	},
	{
		"clients:\n- name: web\n  shares_repository_with: a",
		"address: web.example.org", "labels: [team=shop]|labels: {env: no}", "copies: 2",
		"parallel: 2", "placement: {spread: site}|placement: {managers: {sites: [y, x]}}|" +
			"placement: {storages: {labels: {disk: ssd}}}",
	},
	{
		"tasks:\n- name: pages\n  client: a", "labels: {team: shop}|labels: {env: no}",
		"source: {paths: [/srv/, /etc]}|source: {paths: [/srv], exclude: ['*.tmp'], one_file_system: true}|" +
			"source: {command: [date], name: out}|source: {command: [date], shell: true, name: out}",
		"schedule: often", "enabled: false", "retention: {daily: 7}|retention: {last: 010}", "level: full",
		"priority: 3", "max_runtime: 1d", "max_age: 26h|max_age: 0s",
		"retry: {attempts: 3}|retry: {pause: 2m}|retry: {attempts: 2, pause: 60s}",
		"bandwidth: [{rate: 1048576}]|bandwidth: [10MiB, 1 MB/s 8:00-18:00]",
		"readers: auto|readers: 2|readers: 1", "max_reads: 2", "pre: [sync]", "post: [sync]", "command_timeout: 5m",
		"command_user: nobody",
	},
	{"access_lists:\n- object: clients/a", "users: [admin]", "groups: [Operators, Auditors]"},
	{
		"receivers:\n- name: ops\n  type: email", "to: [b@example.org, a@example.org]", "severity: critical",
		"alerts: [node_offline, backup_overdue]", "weekdays: [fri, mon]|weekdays: [Mon-Fri]",
		"hours: 08:00-18:00", "report_at: 07:00",
		"monthly_report: true", "zone: Europe/Berlin", "enabled: false",
	},
}

func smallGrid(t *testing.T) *resttest.Env {
	env := resttest.New(t)
	apply(t, env, configapi.ApplyInput{
		YAML: "clients: [{name: a}, {name: b}]\nschedules: [{name: often, cron: '@hourly'}]",
	})

	return env
}

// A file has the same result on a new grid as after any other file, and a second run changes nothing.
func TestHandWrittenFileAloneDecides(t *testing.T) {
	for seed, lines := range handWritten {
		t.Run(strings.Split(lines[0], ":")[0], func(t *testing.T) {
			used, r := smallGrid(t), rand.New(rand.NewPCG(uint64(seed), 0))
			fresh, accepted := smallGrid(t), 0
			reset := configapi.ApplyInput{YAML: export(t, fresh), Prune: true}

			for range 60 {
				in := configapi.ApplyInput{YAML: lines[0]}
				for _, field := range lines[1:] {
					if choices := strings.Split(field, "|"); r.IntN(2) == 0 {
						in.YAML += "\n  " + choices[r.IntN(len(choices))]
					}
				}

				apply(t, fresh, reset)
				body := resttest.JSONOf(t, in)
				want := fresh.Ask(t, "POST", "/v1/config/apply", body)
				preview := used.Ask(t, "POST", "/v1/config/apply",
					resttest.JSONOf(t, configapi.ApplyInput{YAML: in.YAML, Confirmation: dryRun}))
				before := export(t, used)
				got := used.Ask(t, "POST", "/v1/config/apply", body)
				if got.Code != want.Code {
					t.Fatalf("%s\ngot %s\nwant as on a new grid %s", in.YAML, got.Body, want.Body)
				}
				if got.Code != 200 {
					continue
				}

				accepted++
				wantPreviewed(t, preview.Body.String(), before, export(t, used))
				if got, want := export(t, used), export(t, fresh); got != want {
					t.Fatalf("%s\ngot\n%s\nwant as on a new grid\n%s", in.YAML, got, want)
				}
				if plan := apply(t, used, in); len(plan.Changes) > 0 {
					t.Fatalf("%s\ngot %+v in a second run, want no changes", in.YAML, plan.Changes)
				}
			}

			if accepted < 10 {
				t.Errorf("got %d valid files, want at least 10", accepted)
			}
		})
	}
}

func TestSelectionOfClientsLimitsGroup(t *testing.T) {
	env := smallGrid(t)
	for fields, want := range map[string]bool{
		"clients: [a]":                   false,
		"client_labels: {team: shop}":    false,
		"clients: []":                    false,
		"clients: ":                      false,
		"<<: {clients: [a]}":             false,
		"clients: [], all_clients: true": true,
		"download: false":                true,
	} {
		apply(t, env, configapi.ApplyInput{YAML: "groups: [{name: Desk, rights: [data:read], " + fields + "}]"})
		if got := env.Want(t, 200, "GET", "/v1/groups/Desk", "")["all_clients"]; got != want {
			t.Errorf("%s: got all_clients=%v, want %v", fields, got, want)
		}
	}
}

func TestTextThatYAMLWouldDropNeedsQuotes(t *testing.T) {
	const start = "tasks:\r\n- name: mac\n  client: a\n  source:\n    paths: [/Büro]\n    exclude:\n    - "
	env := smallGrid(t)

	for _, text := range []string{
		"!Library/Mail", "!Library/My Mail", "! Library", "!", "!!old", "!*.pdf", "!Büro", "#recycle", "&foo",
		"&foo bar", "~", "null", "|", ">", "*.tmp", "@eaDir", "[ab]", "a: b",
	} {
		in := configapi.ApplyInput{YAML: start + text + "\n"}
		got := fmt.Sprint(env.Want(t, 422, "POST", "/v1/config/apply", resttest.JSONOf(t, in))["detail"])
		if !strings.Contains(got, "put it in quotes") || !strings.Contains(got, "line ") {
			t.Errorf("%s: got %q, want the line and advice on quotes", text, got)
		}
		if text == "!" { // it is no pattern
			continue
		}

		apply(t, env, configapi.ApplyInput{YAML: start + "'" + text + "'\n    - &x a!\n    - *x\n    - !!str 1"})
		task, _ := env.Current().Tasks.Named("mac")
		if want := []string{text, "a!", "a!", "1"}; !slices.Equal(task.Source.Exclude, want) {
			t.Errorf("got the excludes %q, want %q", task.Source.Exclude, want)
		}
	}
}

// wantPreviewed checks that the preview of an update has exactly the fields in which two exports differ.
func wantPreviewed(t *testing.T, preview, before, after string) {
	t.Helper()
	var plan configapi.Plan
	var old, now object
	err := errors.Join(json.Unmarshal([]byte(preview), &plan),
		yaml.Unmarshal([]byte(before), &old), yaml.Unmarshal([]byte(after), &now))
	if err != nil || (len(plan.Changes) == 0) != (before == after) {
		t.Fatalf("got the preview %s and %v for the step from\n%s\nto\n%s", preview, err, before, after)
	}

	for _, c := range plan.Changes {
		entry := func(file object) object {
			all := file[strings.ReplaceAll(c.Kind, " ", "_")+"s"].([]any)
			i := slices.IndexFunc(all, func(o any) bool { return at(o, "name") == c.Name || at(o, "object") == c.Name })
			return all[i].(object)
		}
		if c.Action != "update" {
			continue
		}

		a, b := entry(old), entry(now)
		for _, key := range slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b)) {
			shown := slices.ContainsFunc(c.Fields, func(f rest.FieldChange) bool {
				return strings.HasPrefix(f.Field+".", key+".")
			})
			if shown == reflect.DeepEqual(a[key], b[key]) {
				t.Errorf("%s goes from %v to %v, but the preview has %v", key, a[key], b[key], c.Fields)
			}
		}
	}
}

func TestPreviewNamesConsequencesAndAllMistakes(t *testing.T) {
	env := gridWithEverything(t)
	env.Must(t, "node:n1", &command.FinishBackup{ID: "b2", Attempt: 1, Outcome: fsm.Outcome{Status: fsm.Failed}})
	env.Want(t, 200, "PATCH", "/v1/groups/Desk", `{"client_labels":{"team":"shop"}}`)
	env.Want(t, 200, "PATCH", "/v1/clients/spare", `{"labels":{"team":"shop"}}`)
	env.Want(t, 200, "PATCH", "/v1/users/ada", `{"groups":["Desk"],"enabled":true}`)
	env.Want(t, 200, "PATCH", "/v1/tasks/job", `{"secrets":{"KEY":"`+secret+`"}}`)

	for _, c := range []struct {
		file  string
		prune bool
		want  string
	}{
		{"groups: [{name: Desk, rights: [data:read]}]", false, "gives ada access to the clients c1"},
		{"groups: [{name: Desk, rights: [backups:run], clients: []}]", false, "gives ada the rights backups:run"},
		{"groups: [{name: Desk, external: [staff]}]", false, "all members of staff"},
		{"clients: [{name: c1, labels: [team=shop]}]", false, "gives ada access to the clients c1"},
		{"clients: [{name: pc, own_agent: true, quota: 1GiB}]", false, "1GiB.*bcm client enroll pc"},
		{"access_lists: []", true, "gives ada access to clients/spare"},
		{"tasks: []", true, "without a retention.*its secret KEY is lost"},
		{"tasks: [{name: y, client: spare, source: {paths: [/srv/a]}}]", false, "/srv/a overlaps .* client c1"},
		{"tasks: [{name: y, client: spare, source: {paths: [/a], as: [/srv]}}]", false, "/srv overlaps .* client c1"},
		{"clients: [{name: spare, folders: [/]}]", false, "/ overlaps a folder of client c1"},
		{"tasks:", true, `tasks: \[\]`},
		{
			"clients: [{name: x, copies: 99}]\ntasks: [{name: y, client: x, source: {paths: [/a]}}]\n" +
				"access_lists: [{object: clients/c1, users: [u, v]}]\nreceivers: [{name: z, type: webhook}]",
			false, `(?s)3 mistakes.*line 1.*line 3.*"u", "v".*line 4`,
		},
	} {
		in := configapi.ApplyInput{YAML: c.file, Prune: c.prune, Confirmation: dryRun}
		got := fmt.Sprint(decode(t, env.Ask(t, "POST", "/v1/config/apply", resttest.JSONOf(t, in)).Body.String()))
		if !regexp.MustCompile(c.want).MatchString(got + got) { // the keys are sorted
			t.Errorf("%s: got %s, want %s", c.file, got, c.want)
		}
	}
}
