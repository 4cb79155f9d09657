package api

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"bcm/api/backend"
	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestMetrics(t *testing.T) {
	w := newPopulatedEnv(t)
	w.want(t, 401, "GET", "/metrics", "", "Authorization", "")
	w.want(t, 404, "GET", "/v1/users/nobody", "")
	w.want(t, 201, "POST", "/v1/clients", `{"name":"c9"}`)

	first := w.ask(t, "GET", "/metrics", "").Body.String() // results are counted from the first scrape on
	for _, line := range []string{
		`bcm_backups_finished_total{status="failed"} 0`,
		`bcm_logins_total{outcome="refused"} 0`,
	} {
		if !strings.Contains(first, "\n"+line) { // otherwise Prometheus sees no increase when the first one fails
			t.Errorf("the first metrics lack %s", line)
		}
	}

	w.Must(t, "node:n1", &command.FinishBackup{
		ID:      "b2",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Failed, Error: "disk"},
	})

	page := w.ask(t, "GET", "/metrics", "").Body.String()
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
	families, err := w.api.Metrics.Registry.Gather()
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

// HEAD returns the same status and headers as GET. Monitoring tools use it.
func TestHead(t *testing.T) {
	w := newTestEnv(t)
	for path, status := range map[string]int{
		"/livez":           200,
		"/readyz":          200,
		"/metrics":         200,
		"/v1/users/admin":  200,
		"/v1/users/nobody": 404,
		"/v1/stream":       405,
		"/v1/login":        405,
	} {
		rec := w.ask(t, "HEAD", path, "")
		if rec.Code != status {
			t.Errorf("HEAD %s: %d, want %d", path, rec.Code, status)
		}
		if status >= 400 {
			continue // a stream would not end
		}
		if get := w.ask(t, "GET", path, ""); rec.Header().Get("ETag") != get.Header().Get("ETag") {
			t.Errorf("%s: HEAD returns the ETag %s, but GET returns %s",
				path, rec.Header().Get("ETag"), get.Header().Get("ETag"))
		}
	}
}

func TestHealth(t *testing.T) {
	w := newTestEnv(t)
	ask := func(path string, status int, says string) {
		t.Helper()
		rec := w.ask(t, "GET", path, "", "Authorization", "")
		if rec.Code != status || !strings.Contains(rec.Body.String(), says) {
			t.Errorf("%s: %d %q", path, rec.Code, rec.Body)
		}
	}

	ask("/livez", 200, "ok")
	ask("/readyz", 200, "ok")
	w.status.IsLeader = false
	w.status.LastContact = time.Minute
	ask("/readyz?verbose", 503, "[-]contact 1m0s")
	w.status.LastContact = -1
	ask("/readyz", 503, "verbose")
	w.status.LastContact, w.status.Leader = 0, ""
	ask("/readyz?verbose", 503, "[-]leader")
	ask("/livez", 200, "ok")

	if p := problemIn(t, w.ask(t, "GET", "/v1/status/leader", "")); p.Status != 503 {
		t.Errorf("without a leader: %+v", p)
	}
}

// The OpenAPI document lists all routes, and its HTML page loads nothing from other sites.
func TestDocuments(t *testing.T) {
	w := newTestEnv(t)
	rec := w.ask(t, "GET", "/openapi.json", "", "Authorization", "")
	var doc struct {
		OpenAPI string                               `json:"openapi"`
		Paths   map[string]map[string]map[string]any `json:"paths"`
	}

	err := json.Unmarshal(rec.Body.Bytes(), &doc)
	if err != nil || doc.OpenAPI != "3.1.0" {
		t.Fatalf("%v %s", err, doc.OpenAPI)
	}

	page := w.ask(t, "GET", "/docs", "", "Authorization", "").Body.String()
	for _, r := range w.api.Routes {
		op := doc.Paths[r.Path][strings.ToLower(r.DocumentedMethod())]
		if op["operationId"] != r.ID || op["x-right"] != string(r.Right) {
			t.Errorf("%s %s is documented as %v", r.Method, r.Path, op["operationId"])
		}
		if !strings.Contains(page, r.Method+" "+r.Path) {
			t.Errorf("the HTML page lacks %s %s", r.Method, r.Path)
		}
	}

	for _, foreign := range []string{"src=", "http://", "https://", "<script"} {
		if strings.Contains(page, foreign) {
			t.Errorf("the HTML page contains %s", foreign)
		}
	}
}

// All paths outside the API belong to the console, and those of the API never do.
func TestConsoleRoutes(t *testing.T) {
	w := newTestEnv(t)
	if rec := w.ask(t, "GET", "/nodes", ""); rec.Code != 404 {
		t.Errorf("without a console: %d", rec.Code)
	}

	cfg := w.api.Config
	cfg.Console = http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		rw.Header().Set("Content-Type", "text/html")
		_, _ = rw.Write([]byte("console " + r.URL.Path))
	})

	api, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}

	w.api = api
	for _, path := range []string{"/", "/nodes", "/backups/b1", "/v1x", "/livezz"} {
		rec := w.ask(t, "GET", path, "", "Authorization", "")
		if rec.Code != 200 || rec.Body.String() != "console "+path {
			t.Errorf("%s: %d %s", path, rec.Code, rec.Body)
		}
	}

	for _, path := range []string{"/v1", "/v1/", "/v1/nope", "/v1/users/"} {
		if p := problemIn(t, w.ask(t, "GET", path, "")); p.Status != 404 {
			t.Errorf("%s: %+v", path, p)
		}
	}
}

func TestResponseHeaders(t *testing.T) {
	w := newTestEnv(t)
	for _, path := range []string{"/v1/users", "/v1/nope", "/livez", "/v1/users?colour=red"} {
		h := w.ask(t, "GET", path, "").Header()
		if h.Get("X-Content-Type-Options") != "nosniff" ||
			h.Get("Strict-Transport-Security") == "" ||
			h.Get(rest.ServedByHeader) != "manager-1" ||
			h.Get(problem.RequestHeader) == "" ||
			h.Get("Access-Control-Allow-Origin") != "" {
			t.Errorf("%s: wrong headers: %v", path, h)
		}
	}

	r := httptest.NewRequestWithContext(t.Context(), "GET", "https://localhost:7443/livez", nil)
	rec := httptest.NewRecorder()
	w.api.Handler().ServeHTTP(rec, r)

	if rec.Header().Get("Strict-Transport-Security") != "" {
		t.Error("HSTS is set for localhost, which would force HTTPS on all its ports")
	}
}

func TestSnapshots(t *testing.T) {
	w := newPopulatedEnv(t)
	rec := w.ask(t, "GET", "/v1/cluster/snapshot", "")
	v, err := fsm.ReadSnapshot(rec.Body)
	if err != nil || v.Digest() != w.State.Now().Digest() {
		t.Errorf("the snapshot: %v", err)
	}

	large := strings.Repeat("x", 2*rest.MaxBody)
	w.want(t, 204, "POST", "/v1/cluster/snapshot", large, "Content-Type", rest.BinaryType)
	if string(w.restored) != large {
		t.Errorf("%d of %d bytes arrived", len(w.restored), len(large))
	}
}

// No response contains a secret from the state.
func TestResponsesContainNoSecrets(t *testing.T) {
	w := newGoldenEnv(t)
	secrets := []string{adminHash(), "argon2id", "open sesame"}
	for _, r := range w.api.Routes {
		if r.Method != "GET" || r.ID == "stream" || r.ID == "saveSnapshot" || r.ID == "openapi" || r.ID == "docs" {
			continue
		}

		path := strings.NewReplacer("{backup}", "b1", "{node}", "n1", "{user}", "ada", "{client}",
			"c1", "{task}", "files",
			"{group}", "g1", "{schedule}", "s1", "{repository}", "r1", "{job}", "j1",
			"{certificate}", "cert-n1").Replace(
			r.Path)

		text := w.ask(t, "GET", path, "").Body.String()
		for _, s := range secrets {
			if strings.Contains(text, s) {
				t.Errorf("GET %s shows %q", path, s)
			}
		}

		if strings.Contains(text, "PRIVATE KEY") {
			t.Errorf("GET %s shows a private key", path)
		}
	}
}

// A panic in a handler causes an internal error, and the manager keeps running.
func TestPanicReturnsInternalError(t *testing.T) {
	w := newPopulatedEnv(t)
	cfg := w.api.Config
	cfg.Files = nil
	cfg.Cluster = &falling{soloCluster: w.soloCluster}

	api, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}

	w.api = api
	p := problemIn(t, w.ask(t, "GET", "/v1/cluster", ""))
	if p.Status != 500 || strings.Contains(p.Detail, "fell") {
		t.Errorf("%+v", p)
	}
	if rec := w.ask(t, "GET", "/livez", ""); rec.Code != 200 {
		t.Errorf("a request after the panic: %d", rec.Code)
	}
}

// falling is a cluster whose status panics at times.
type falling struct {
	*soloCluster
	asked int
}

func (f *falling) Leadership() backend.Leadership {
	if f.asked++; f.asked == 1 {
		panic("it fell")
	}
	return f.soloCluster.Leadership()
}

// The audit trail records leadership transfers, removals of managers and restores of the
// state. If it can't, the error says so.
func TestClusterOperationsAreAudited(t *testing.T) {
	w := newPopulatedEnv(t)
	acts := [][3]string{
		{"POST", "/v1/cluster/transfer-leadership", "cluster.transfer"},
		{"DELETE", "/v1/cluster/members/manager-1", "cluster.remove"},
		{"POST", "/v1/cluster/snapshot", "cluster.restore"},
	}

	for _, a := range acts {
		if rec := w.ask(t, a[0], a[1], "", "Content-Type", ""); rec.Code >= 300 {
			t.Errorf("%s: %d %s", a[1], rec.Code, rec.Body)
		}
		if list := w.want(t, 200, "GET", "/v1/events?action="+a[2], ""); list["total"] != 1.0 {
			t.Errorf("%s: %v", a[2], list)
		}
	}

	w.refuse = fsm.Errorf(fsm.Unavailable, "no leader")
	for _, a := range acts {
		p := problemIn(t, w.ask(t, a[0], a[1], "", "Content-Type", ""))
		if p.Code != fsm.OutcomeUnknown || !strings.Contains(p.Detail, "could not be recorded") {
			t.Errorf("%s: %+v", a[1], p)
		}
	}
}
