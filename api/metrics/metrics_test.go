package metrics_test

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestMetrics(t *testing.T) {
	env := resttest.Populated(t)
	env.Want(t, 401, "GET", "/metrics", "", "Authorization", "")
	env.Want(t, 404, "GET", "/v1/users/nobody", "")
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"c9"}`)

	first := env.Ask(t, "GET", "/metrics", "").Body.String() // results are counted from the first scrape on
	for _, line := range []string{
		`bcm_backups_finished_total{status="failed"} 0`,
		`bcm_logins_total{outcome="refused"} 0`,
	} {
		if !strings.Contains(first, "\n"+line) { // otherwise Prometheus sees no increase when the first one fails
			t.Errorf("the first metrics lack %s", line)
		}
	}

	env.Must(t, "node:n1", &command.FinishBackup{
		ID:      "b2",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "disk"},
	})

	page := env.Ask(t, "GET", "/metrics", "").Body.String()
	for _, line := range []string{
		`bcm_build_info{`,
		`bcm_raft_is_leader 1`,
		`bcm_raft_term 3`,
		`bcm_raft_failure_tolerance 0`,
		`bcm_raft_member_differs{manager=`,
		`bcm_raft_last_contact_seconds 0.012`,
		`bcm_nodes{role="backup-manager",status="online"} 1`,
		`bcm_nodes{role="backup-manager",status="offline"} 0`,
		`bcm_backups{status="succeeded"} 1`,
		`bcm_backups{status="failed"} 1`,
		`bcm_backup_last_success_timestamp_seconds{client="c1",task="files"} 1.772366400019e+09`,
		`bcm_backups_finished_total{status="failed"} 1`,
		`bcm_certificate_not_after_timestamp_seconds{kind="member",node="backup-1"}`,
		`bcm_storage_used_bytes{node="storage-1"} 0`,
		`bcm_http_requests_total{code="404",method="GET",route="/v1/users/:user"} 1`,
		`bcm_http_request_duration_seconds_bucket{`,
		`bcm_applies_total{code="ok",kind="client.create"} 1`,
		`bcm_raft_commit_duration_seconds_count 1`,
	} {
		if !strings.Contains(page, "\n"+line) {
			t.Errorf("the metrics lack %s", line)
		}
	}

	if !strings.Contains(page, "\n"+`bcm_backups_finished_total{status="succeeded"} 0`) {
		t.Error("backups that finished before the first scrape are counted")
	}
	families, err := env.API.Metrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}

	problems, err := promlint.NewWithMetricFamilies(families).Lint()
	if err != nil {
		t.Fatal(err)
	}

	for _, p := range problems {
		t.Errorf("%s: %s", p.Metric, p.Text)
	}
}
