package api_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"bcm/api/hiding"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// wantOnlyWritersToSee reads everything as each user. Users with data:write must find the text in some operations.
func wantOnlyWritersToSee(t *testing.T, env *resttest.HiddenEnv, text string, operations ...string) {
	t.Helper()

	reads, _ := walk(t, env)
	reads = append(reads,
		goldenRequest{"listEvents", "GET", "/v1/events?kind=tasks", ""},
		goldenRequest{"listEvents", "GET", "/v1/events?kind=backups", ""},
		goldenRequest{"getBackupLog", "GET", "/v1/backups/dumped/log?all", ""},
		goldenRequest{"listBackupWarnings", "GET", "/v1/backups/dumped/warnings", ""},
		goldenRequest{"getReport", "GET", "/v1/report?month=" + env.Clock().Format("2006-01"), ""})

	var revealing []string
	for _, q := range reads {
		for user, authorization := range env.Outsiders {
			got := env.Ask(t, q.method, q.path, "", "Authorization", authorization).Body.String()
			switch {
			case !strings.Contains(got, text):
			case user == "olga" || user == "eve":
				revealing = append(revealing, q.id)
			default:
				t.Errorf("%s as %s: got %s in %s", q.path, user, text, got)
			}
		}
	}

	for _, id := range operations {
		if !slices.Contains(revealing, id) {
			t.Errorf("%s: got no %s with data:write, so the test proves nothing", id, text)
		}
	}
}

func TestOnlyWritersSeeTheOutputOfCommands(t *testing.T) {
	const password = "s3cr3t"
	output := fsm.QuoteOutput("+ dump › -p" + password)

	env := resttest.WithOutsiders(t)
	env.Want(t, 201, "POST", "/v1/tasks", `{"name":"dump","client":"c1","source":{"command":["dump"],"name":"sql"}}`)
	env.StartBackup(t, "dumped", "dump")
	env.Must(t, "node:n1", &command.ReportCleanup{ID: "dumped", Attempt: 1, Error: output})
	env.Must(t, "node:n1", &command.FinishBackup{ID: "dumped", Attempt: 1, Outcome: fsm.Outcome{
		Status:   fsm.Failed,
		Error:    output + " (exit status 1)",
		Log:      []string{"dump: " + output},
		Warnings: []string{"after the backup: " + fsm.QuoteOutput(strings.Repeat(password, fsm.MaxWarningBytes))},
	}})

	env.StartJob(t, "checked", &command.CreateJob{Kind: fsm.DrillJob})
	env.Must(t, "node:n1", &command.FinishJob{ID: "checked", Attempt: 1, Outcome: fsm.Outcome{
		Status: fsm.Failed,
		Error:  "the check failed: " + output + " (exit status 1)",
	}})

	wantOnlyWritersToSee(t, env, password, "listJobs",
		"listBackups", "getBackup", "getBackupLog", "listBackupWarnings", "listAlerts", "listProtection", "listEvents")

	for _, list := range []string{"/v1/events?q=", "/v1/nodes/n1/events?q="} {
		got := env.Ask(t, "GET", list+password, "", "Authorization", env.Outsiders["audi"]).Body.String()
		if !strings.Contains(got, `"total":0`) {
			t.Errorf("%s%s: got %s, want no match", list, password, got)
		}
	}

	for _, list := range []string{"/v1/backups?q=", "/v1/jobs?q=", "/v1/drills?q="} {
		for q, want := range map[string]string{password: `"total":0`, "exit+status": `"total":1`} {
			got := env.Ask(t, "GET", list+q, "", "Authorization", env.Outsiders["audi"]).Body.String()
			if !strings.Contains(got, want) {
				t.Errorf("%s%s: got %s, want %s", list, q, got, want)
			}
		}
	}
}

func TestOnlyWritersSeeCommands(t *testing.T) {
	const password = "s3cr3t"

	env := resttest.WithOutsiders(t)
	env.Want(t, 201, "POST", "/v1/tasks", `{"name":"dump","client":"c1","retention":{"daily":9},`+
		`"source":{"command":["dump -p1; schedule: s3cr3t"],"shell":true,"name":"dump.sql"},`+
		`"pre":["lock","s3cr3t"],"post":["unlock","s3cr3t"],"drill_check":"check s3cr3t"}`)
	env.Want(t, 200, "PATCH", "/v1/tasks/dump", `{"pre":["lock","s3cr3t-2"],"retention":{"daily":10}}`)
	env.Want(t, 202, "PATCH", "/v1/tasks/dump", `{"drill_check":"other s3cr3t"}`)
	env.Must(t, "user:admin", &command.CreateBackup{ID: "dumped", Task: "dump"})

	wantOnlyWritersToSee(t, env, password,
		"listTasks", "getTask", "exportConfig", "listEvents", "getEvent", "listApprovals")

	auditor := []string{"Authorization", env.Outsiders["audi"]}
	for q, want := range map[string]string{password: `"total":0`, "10+daily": `"total":1`} {
		if got := env.Ask(t, "GET", "/v1/events?q="+q, "", auditor...).Body.String(); !strings.Contains(got, want) {
			t.Errorf("search for %s: got %s, want %s", q, got, want)
		}
	}

	export := env.Ask(t, "GET", "/v1/config", "", auditor...).Body.String()
	applied := env.Ask(t, "POST", "/v1/config/apply", fmt.Sprintf(`{"yaml":%s}`, resttest.JSONOf(t, export)))
	if applied.Code < 400 || !strings.Contains(applied.Body.String(), hiding.HiddenCommand) {
		t.Errorf("got %d %s for an auditor's export, want a refusal of its hidden commands", applied.Code, applied.Body)
	}
}

func TestMetricsKeepHiddenClientsUnderPseudonyms(t *testing.T) {
	env := resttest.WithHiddenObjects(t)
	series := regexp.MustCompile(`(?m)^\w+\{.*\}`)
	scrape := func(authorization string) []string {
		got := env.Ask(t, "GET", "/metrics", "", "Authorization", authorization).Body.String()
		return series.FindAllString(got, -1)
	}

	scrape("Bearer " + env.Token) // the first request adds series about itself
	all, seen := scrape("Bearer "+env.Token), scrape(env.Outsiders["audi"])
	if len(slices.Compact(slices.Sorted(slices.Values(seen)))) != len(all) {
		t.Errorf("got %d series for an auditor, want all %d, each once", len(seen), len(all))
	}

	for i, line := range all {
		if isHidden := strings.Contains(line, resttest.Hush); isHidden == (seen[i] == line) {
			t.Errorf("got %s for %s, want a pseudonym for each hidden name, and for no other", seen[i], line)
		}
	}
}
