package api_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"bcm/api"
	"bcm/api/backend"
	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/api/resttest"
)

// HEAD returns the same status and headers as GET. Monitoring tools use it.
func TestHead(t *testing.T) {
	env := resttest.New(t)
	for path, status := range map[string]int{
		"/livez":           200,
		"/readyz":          200,
		"/metrics":         200,
		"/v1/users/admin":  200,
		"/v1/users/nobody": 404,
		"/v1/stream":       405,
		"/v1/login":        405,
	} {
		rec := env.Ask(t, "HEAD", path, "")
		if rec.Code != status {
			t.Errorf("HEAD %s: %d, want %d", path, rec.Code, status)
		}
		if status >= 400 {
			continue // a stream would not end
		}
		if get := env.Ask(t, "GET", path, ""); rec.Header().Get("ETag") != get.Header().Get("ETag") {
			t.Errorf("%s: HEAD returns the ETag %s, but GET returns %s",
				path, rec.Header().Get("ETag"), get.Header().Get("ETag"))
		}
	}
}

// The OpenAPI document lists all routes, and its HTML page loads nothing from other sites.
func TestDocuments(t *testing.T) {
	env := resttest.New(t)
	rec := env.Ask(t, "GET", "/openapi.json", "", "Authorization", "")
	var doc struct {
		OpenAPI string                               `json:"openapi"`
		Paths   map[string]map[string]map[string]any `json:"paths"`
	}

	err := json.Unmarshal(rec.Body.Bytes(), &doc)
	if err != nil || doc.OpenAPI != "3.1.0" {
		t.Fatalf("got %v %s, want no error and doc.OpenAPI 3.1.0", err, doc.OpenAPI)
	}

	page := env.Ask(t, "GET", "/docs", "", "Authorization", "").Body.String()
	for _, r := range env.API.Routes {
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
	env := resttest.New(t)
	if rec := env.Ask(t, "GET", "/nodes", ""); rec.Code != 404 {
		t.Errorf("without a console: got %d, want 404", rec.Code)
	}

	cfg := env.API.Config
	cfg.Console = http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		rw.Header().Set("Content-Type", "text/html")
		_, _ = rw.Write([]byte("console " + r.URL.Path))
	})

	api, err := api.New(cfg)
	if err != nil {
		t.Fatal(err)
	}

	env.API = api
	for _, path := range []string{"/", "/nodes", "/backups/b1", "/v1x", "/livezz"} {
		rec := env.Ask(t, "GET", path, "", "Authorization", "")
		if rec.Code != 200 || rec.Body.String() != "console "+path {
			t.Errorf("%s: got %d %s, want status 200 and the body %q", path, rec.Code, rec.Body, "console "+path)
		}
	}

	for _, path := range []string{"/v1", "/v1/", "/v1/nope", "/v1/users/"} {
		if p := resttest.ProblemIn(t, env.Ask(t, "GET", path, "")); p.Status != 404 {
			t.Errorf("%s: got %+v, want status 404", path, p)
		}
	}
}

func TestResponseHeaders(t *testing.T) {
	env := resttest.New(t)
	for _, path := range []string{"/v1/users", "/v1/nope", "/livez", "/v1/users?colour=red"} {
		h := env.Ask(t, "GET", path, "").Header()
		switch {
		case h.Get("X-Content-Type-Options") != "nosniff":
			t.Errorf("%s: X-Content-Type-Options = %q, want nosniff", path, h.Get("X-Content-Type-Options"))
		case h.Get("Strict-Transport-Security") == "":
			t.Errorf("%s: Strict-Transport-Security is empty, want a value", path)
		case h.Get(rest.ServedByHeader) != "manager-1":
			t.Errorf("%s: h.Get(rest.ServedByHeader) = %q, want manager-1", path, h.Get(rest.ServedByHeader))
		case h.Get(problem.RequestHeader) == "":
			t.Errorf("%s: h.Get(problem.RequestHeader) is empty, want a value", path)
		case h.Get("Access-Control-Allow-Origin") != "":
			t.Errorf("%s: Access-Control-Allow-Origin = %q, want none", path, h.Get("Access-Control-Allow-Origin"))
		}
	}

	r := httptest.NewRequestWithContext(t.Context(), "GET", "https://localhost:7443/livez", nil)
	rec := httptest.NewRecorder()
	env.API.Handler().ServeHTTP(rec, r)

	if rec.Header().Get("Strict-Transport-Security") != "" {
		t.Error("HSTS is set for localhost, which would force HTTPS on all its ports")
	}
}

// No response contains a secret from the state.
func TestResponsesContainNoSecrets(t *testing.T) {
	env := resttest.Golden(t)
	secrets := []string{resttest.AdminHash(), "argon2id", "open sesame"}
	for _, r := range env.API.Routes {
		if r.Method != "GET" || r.ID == "stream" || r.ID == "saveSnapshot" || r.ID == "openapi" || r.ID == "docs" {
			continue
		}

		path := strings.NewReplacer("{backup}", "b1", "{node}", "n1", "{user}", "ada", "{client}",
			"c1", "{task}", "files",
			"{group}", "g1", "{schedule}", "s1", "{repository}", "r1", "{job}", "j1",
			"{certificate}", "cert-n1").Replace(
			r.Path)

		text := env.Ask(t, "GET", path, "").Body.String()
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
	env := resttest.Populated(t)
	cfg := env.API.Config
	cfg.Files = nil
	cfg.Cluster = &falling{SoloCluster: env.SoloCluster}

	api, err := api.New(cfg)
	if err != nil {
		t.Fatal(err)
	}

	env.API = api
	p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/cluster", ""))
	if p.Status != 500 || strings.Contains(p.Detail, "fell") {
		t.Errorf("got %+v, want status 500 and no %q in Detail", p, "fell")
	}
	if rec := env.Ask(t, "GET", "/livez", ""); rec.Code != 200 {
		t.Errorf("a request after the panic: got %d, want 200", rec.Code)
	}
}

// falling is a cluster whose status panics at times.
type falling struct {
	*resttest.SoloCluster
	asked int
}

func (f *falling) Leadership() backend.Leadership {
	if f.asked++; f.asked == 1 {
		panic("it fell")
	}
	return f.SoloCluster.Leadership()
}
