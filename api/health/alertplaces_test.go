package health_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/api/health"
	"bcm/api/notificationapi"
	"bcm/api/notify"
	"bcm/api/resttest"
	"bcm/cmd/bcm/cli/clitest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// checkAllPlacesAgree compares the API's alerts with the commands, notifications, metrics and rules: as they
// are, and with the first one silenced.
func checkAllPlacesAgree(t *testing.T, env *resttest.Env, rules *ruleTests) {
	env.API.Notify = func(context.Context, notify.Target, notify.Message) error { return nil }
	receiver := env.Want(t, 201, "POST", "/v1/receivers",
		`{"name":"witness","type":"webhook","url":"https://witness.invalid","severity":"warning"}`)

	for range 2 {
		var all health.Alerts
		err := json.Unmarshal(env.Ask(t, "GET", "/v1/alerts", "").Body.Bytes(), &all)
		if err != nil || all.Total == 0 {
			t.Fatalf("got %d alerts and %v", all.Total, err)
		}

		counts := map[string]int{}
		loudIDs := map[string]bool{}
		loudKinds := map[string]bool{}
		for _, a := range all.Items {
			counts[fmt.Sprintln(a.Kind, a.Severity, a.Silence != nil)]++
			if a.Severity != "notice" && a.Silence == nil {
				loudIDs[a.ID] = true
				loudKinds[fmt.Sprintf("{kind=%q,severity=%q}", a.Kind, a.Severity)] = true
			}
		}

		scrape := env.Ask(t, "GET", "/metrics", "").Body.String()
		if got := exportedAlerts(scrape); !maps.Equal(got, counts) {
			t.Errorf("the metric has %v, want %v", got, counts)
		}
		if got := notifiedAlerts(t, env, fmt.Sprint(receiver["id"])); !maps.Equal(got, loudIDs) {
			t.Errorf("a receiver gets %v, want %v", got, loudIDs)
		}

		rules.add(t.Name(), scrape, loudKinds)
		if all.Items[0].Silence == nil {
			checkCommands(t, env, all.Items)
			env.Want(t, 200, "PUT", "/v1/alerts/"+url.PathEscape(all.Items[0].ID)+"/silence", `{}`)
		}
	}
}

func checkCommands(t *testing.T, env *resttest.Env, alerts []health.Alert) {
	w := clitest.New(t)
	w.Handler, w.Env["BCM_TOKEN"] = env.API.Handler(), env.Token

	for _, got := range []clitest.Result{w.Run("status", "--json"), w.Run("alert", "list", "--json")} {
		for _, a := range alerts {
			if !strings.Contains(got.Out, a.ID) || (a.Severity != "notice" && got.Code != 3) {
				t.Errorf("a command exits with %d, or lacks %s: %s", got.Code, a.ID, got.Err)
			}
		}
	}
}

// exportedAlerts counts the alerts in a scrape by kind, severity and silence.
func exportedAlerts(scrape string) map[string]int {
	series := regexp.MustCompile(`bcm_alerts\{kind="(\w+)",.*,severity="(\w+)",silenced="(\w+)"\} (\d+)`)
	counts := map[string]int{}
	for _, m := range series.FindAllStringSubmatch(scrape, -1) {
		n, _ := strconv.Atoi(m[4])
		counts[fmt.Sprintln(m[1], m[2], m[3])] += n
	}

	return counts
}

// queueRecorder notes the alerts that a notifier queues for a receiver, and leaves the state as it is.
type queueRecorder struct {
	notify.Cluster
	receiver string
	alerts   map[string]bool
}

func (r queueRecorder) Apply(_ context.Context, _ string, cmd fsm.Command) (fsm.Result, error) {
	if queue, ok := cmd.(*command.QueueNotifications); ok {
		for _, n := range queue.Items {
			for _, a := range n.Alerts {
				if n.Receiver == r.receiver {
					r.alerts[a.ID] = true
				}
			}
		}
	}

	return fsm.Result{}, nil
}

// notifiedAlerts returns the ids of the alerts that one round of the notifier has for a receiver.
func notifiedAlerts(t *testing.T, env *resttest.Env, receiver string) map[string]bool {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()

	recorder, rounds := queueRecorder{env, receiver, map[string]bool{}}, 0
	err := notify.New(notify.Config{
		Cluster: recorder,
		Alerts: func(v *fsm.View) ([]notify.Alert, error) {
			if rounds++; rounds > 1 {
				stop()
			}
			return notificationapi.CurrentAlerts(env.API, v)
		},
		Protection: func(*fsm.View) (p notify.Protection, _ error) { return p, nil },
		Monthly:    func(*fsm.View, string) (r notify.MonthlyReport, _ error) { return r, nil },
		Unseal:     env.API.Open,
		NewID:      pki.NewID,
		Send:       env.API.Notify,
		Timing:     notify.Timing{CheckEvery: time.Millisecond},
		Log:        hclog.NewNullLogger(),
	}).Run(ctx)
	if err != nil {
		t.Fatal(err)
	}

	return recorder.alerts
}

// ruleTests is a test for promtool. Each scrape is a grid of three managers with a job of its own.
type ruleTests struct{ series, firing []map[string]any }

// add expects the labels in firing for a scrape.
func (r *ruleTests) add(scene, scrape string, firing map[string]bool) {
	grid := fmt.Sprint(scene, " ", len(r.series))
	used := regexp.MustCompile(`(?m)^(bcm_alerts|bcm_raft_has_leader)(?:\{(.*)\})? (\d+)$`)

	for _, m := range used.FindAllStringSubmatch(scrape, -1) {
		for manager := range 3 {
			series := fmt.Sprintf(`%s{job=%q,scene=%q,instance="m%d",%s}`, m[1], grid, grid, manager, m[2])
			r.series = append(r.series, map[string]any{"series": series, "values": m[3] + "x5"})
		}
	}

	for labels := range firing {
		r.firing = append(r.firing, map[string]any{"labels": fmt.Sprintf("{scene=%q,%s", grid, labels[1:]), "value": 1})
	}
}

// run checks that the shipped rules fire once for each alert.
func (r *ruleTests) run(t *testing.T) {
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("SKIPPED: promtool was not found; install it to have the rules checked")
	}

	rules, err := filepath.Abs("../../deploy/prometheus/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}

	const firing = `max by (scene, kind, severity) (
		count by (scene, kind, severity, object) (ALERTS{alertname="BcmAlert", alertstate="firing"}))`

	data, err := json.Marshal(map[string]any{"rule_files": []string{rules}, "tests": []map[string]any{{
		"interval":         "1m",
		"input_series":     r.series,
		"promql_expr_test": []map[string]any{{"expr": firing, "eval_time": "4m", "exp_samples": r.firing}},
	}}})
	if err != nil {
		t.Fatal(err)
	}

	path := filepath.Join(t.TempDir(), "scenes.yml")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", path).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
