package metrics_test

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// Managers export every metric that the dashboard uses.
func TestDashboard(t *testing.T) {
	data, err := os.ReadFile("../../deploy/grafana/bcm.json")
	if err != nil {
		t.Fatal(err)
	}

	var board struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
	}
	if err := json.Unmarshal(data, &board); err != nil {
		t.Fatal(err)
	}

	env := resttest.Golden(t)
	env.Want(t, 200, "PATCH", "/v1/nodes/sesam-1", `{"cluster_mode":"managed"}`)
	resttest.CopyInBucket(t, env, resttest.WithPrices)
	env.Ask(t, "GET", "/metrics", "") // results are counted from the first scrape on
	env.Must(t, "node:n1", &command.FinishBackup{
		ID:      "b2",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "disk"},
	})

	told := env.Ask(t, "GET", "/metrics", "").Body.String() + declared(env.API.Metrics.Registry)
	told += " bcm_node_asleep " // exists only while a client sleeps
	shown := 0
	for _, p := range board.Panels {
		for _, target := range p.Targets {
			for _, name := range regexp.MustCompile(`\bbcm_[a-z_]+`).FindAllString(target.Expr, -1) {
				shown++
				if !strings.Contains(told, " "+strings.TrimSuffix(name, "_bucket")+" ") {
					t.Errorf("panel %s: no manager exports %s", p.Title, name)
				}
			}
		}
	}

	if shown == 0 {
		t.Error("the dashboard uses no metrics")
	}
}

// declared returns the names of all registered metrics, separated by spaces, including those
// without a value.
func declared(from *prometheus.Registry) string {
	all := make(chan *prometheus.Desc)
	go func() {
		defer close(all)
		from.Describe(all)
	}()

	var names strings.Builder
	for d := range all {
		_, rest, _ := strings.Cut(d.String(), `fqName: "`)
		name, _, _ := strings.Cut(rest, `"`)
		names.WriteString(" " + name + " ")
	}

	return names.String()
}
