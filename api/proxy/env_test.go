package proxy

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"bcm/api/apitest"
	"bcm/api/problem"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// testEnv is a proxy in front of the server sesam-1, with the id v1.
type testEnv struct {
	*apitest.Cluster
	key      pki.Key
	proxy    *Proxy
	servers  *apitest.Servers
	registry *prometheus.Registry
	closed   chan struct{}
	leader   string // where to redirect; "" while this manager leads
}

// newTestEnv returns an environment with one fake server, which uses handler.
func newTestEnv(t testing.TB, handler http.HandlerFunc) (*testEnv, *httptest.Server) {
	t.Helper()
	env := &testEnv{
		Cluster:  apitest.NewCluster(),
		key:      pki.Key{1, 2, 3},
		servers:  new(apitest.Servers),
		registry: prometheus.NewRegistry(),
		closed:   make(chan struct{}),
	}

	env.Init(t, env.key)
	var err error
	env.proxy, err = New(Config{
		Cluster:  env.Cluster,
		Servers:  env.servers,
		Redirect: env.redirect,
		Name:     "manager-1",
		Key:      env.key,
		Cookie:   "__Host-bcm",
		Metrics:  env.registry,
		Closed:   env.closed,
		Now:      env.Clock,
		Log:      hclog.NewNullLogger(),
	})
	if err != nil {
		t.Fatal(err)
	}

	return env, env.AddSesam(t, env.key, "v1", "sesam-1", handler)
}

func (env *testEnv) redirect(rw http.ResponseWriter, r *http.Request) (bool, error) {
	if env.leader == "" {
		return false, nil
	}
	http.Redirect(rw, r, "https://"+env.leader+r.URL.Path, http.StatusTemporaryRedirect)
	return true, nil
}

// user is a user whom the manager lets in by name alone.
type user struct {
	name   string
	access fsm.AccessRights
}

func (u user) Name() string             { return u.name }
func (u user) Access() fsm.AccessRights { return u.access }

func (u user) Recheck(v *fsm.View) (fsm.AccessRights, error) {
	known, ok := v.Users.Find(u.name)
	if !ok {
		return fsm.AccessRights{}, fsm.Errorf(fsm.Unauthorized, "no user %s", u.name)
	}
	return v.Access(known), nil
}

// paths lead to sesam-1 for the server's own clients, and for users.
var paths = []string{"/sesam/sesam-1", "/v1/nodes/sesam-1/proxy"}

// ServeHTTP plays the API. All users are admin.
func (env *testEnv) ServeHTTP(rw http.ResponseWriter, r *http.Request) {
	switch {
	case strings.HasPrefix(r.URL.Path, Root):
		env.proxy.ServeHTTP(rw, r)
	case strings.HasPrefix(r.URL.Path, "/v1/"):
		v := env.State.Now()
		admin := user{name: "admin"}
		admin.access, _ = admin.Recheck(v)
		q, err := env.proxy.Prepare(rw, r, "/v1/nodes/{node}/proxy/{path}", "192.0.2.1", v, admin)
		if err == nil {
			err = q.Send(func(fsm.Command) error { return nil })
		}
		if err != nil {
			problem.Write(env.proxy.Log, rw, err)
		}
	}
}

// ask sends a request. Headers come in pairs of name and value.
func (env *testEnv) ask(t testing.TB, method, path, body string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body))
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}

	rec := httptest.NewRecorder()
	env.ServeHTTP(rec, r)
	return rec
}

// refusal reads the problem in an answer.
func refusal(t testing.TB, rec *httptest.ResponseRecorder) (p problem.Problem) {
	t.Helper()
	err := json.Unmarshal(rec.Body.Bytes(), &p)
	switch {
	case err != nil:
		t.Errorf("no problem: got %v, want no error", err)
	case p.Status != rec.Code:
		t.Errorf("no problem: status %d, want %v: %s", p.Status, rec.Code, p.Detail)
	case rec.Header().Get("Content-Type") != problem.MediaType:
		t.Errorf("no problem: Content-Type = %q, want %q", rec.Header().Get("Content-Type"), problem.MediaType)
	}

	return p
}

// serve serves HTTPS until the test ends.
func (env *testEnv) serve(t testing.TB) (*httptest.Server, *http.Client) {
	t.Helper()
	return apitest.Front(t, &http.Server{Handler: env}) //nolint:gosec // a test's own
}

// counted fails the test unless the metrics have all those lines.
func (env *testEnv) counted(t testing.TB, lines ...string) {
	t.Helper()
	rec := httptest.NewRecorder()
	promhttp.HandlerFor(env.registry, promhttp.HandlerOpts{}).ServeHTTP(rec,
		httptest.NewRequest("GET", "/metrics", nil))

	for _, line := range lines {
		if !strings.Contains(rec.Body.String(), "\nbcm_proxy_"+line) {
			t.Errorf("not counted: got %s, want %q in the body", line, "\nbcm_proxy_"+line)
		}
	}
}

// update changes the server.
func (env *testEnv) update(t testing.TB, change *command.UpdateServer) {
	t.Helper()
	change.ID = "v1"
	env.Must(t, "user:admin", change)
}
