package api_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptrace"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api/backend"
	"bcm/api/openapi"
	"bcm/api/proxy"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
)

// otherManager answers all requests with a status.
type otherManager struct{ status int }

func (m *otherManager) RoundTrip(r *http.Request) (*http.Response, error) {
	if m.status == 0 {
		return nil, errors.New("no route to host")
	}

	return &http.Response{
		StatusCode: m.status,
		Header:     http.Header{"Passed-On-By": {r.Header.Get(proxy.DetourHeader)}},
		Body:       io.NopCloser(strings.NewReader("")),
	}, nil
}

func cutOff(t *testing.T, status int) *resttest.Env {
	env := resttest.New(t)
	env.ClusterStatus.Leadership = backend.Leadership{Relay: "m1", LastContact: time.Minute}
	env.API.Managers = func(string) http.RoundTripper { return &otherManager{status} }

	return env
}

// The token is valid in the old state, and revoked in the cluster's.
func TestCutOffManagerAnswersNoUserItself(t *testing.T) {
	env := cutOff(t, http.StatusUnauthorized)
	ofThisManager := []string{"followLog", "getProfile", "testProvider"}

	for _, r := range env.API.Routes {
		if r.Right == openapi.Anyone && !strings.HasPrefix(r.Path, "/v1/login") {
			continue
		}

		want := http.StatusUnauthorized
		if slices.Contains(ofThisManager, r.ID) {
			want = http.StatusServiceUnavailable
		}

		path := strings.NewReplacer("{", "", "}", "").Replace(r.Path)
		if rec := env.Ask(t, r.Methods()[0], path, "", fsm.ServeByHeader, env.API.Name); rec.Code != want {
			t.Errorf("%s: got status %d, want %d", r.ID, rec.Code, want)
		}
	}
}

func TestCutOffManager(t *testing.T) {
	for _, c := range []struct {
		path, header string
		other, want  int
		isPassedOn   bool
	}{
		{"/v1/clients", "", 200, 200, true},
		{"/v1/clients", "", 0, 503, false},
		{"/v1/clients", proxy.DetourHeader, 200, 503, false},
		{"/v1/clients", proxy.ForwardedHeader, 200, 503, false},
		{"/metrics", "", 200, 200, false},
		{"/metrics", "", 0, 503, false},
		{"/readyz", "", 200, 503, false},
		{"/livez", "", 0, 200, false},
	} {
		headers := []string{}
		if c.header != "" {
			headers = append(headers, c.header, "manager-9")
		}

		rec := cutOff(t, c.other).Ask(t, "GET", c.path, "", headers...)
		isPassedOn := rec.Header().Get("Passed-On-By") != ""
		if rec.Code != c.want || isPassedOn != c.isPassedOn {
			t.Errorf("%+v: got status %d and %v", c, rec.Code, rec.Header())
		}
	}
}

func TestEveryOldAnswerSaysSo(t *testing.T) {
	env := resttest.New(t)
	env.ClusterStatus.Leadership = backend.Leadership{LastContact: time.Minute}

	for _, request := range [][]string{
		{"/v1/clients"},
		{"/v1/clients/nobody"},
		{"/v1/clients?nonsense"},
		{"/v1/clients", "Authorization", "Bearer wrong"},
	} {
		h := env.Ask(t, "GET", request[0], "", request[1:]...).Header()
		if !slices.Equal(h.Values(rest.LeaderHeader), []string{""}) || h.Get("Bcm-Last-Contact") != "1m0s" {
			t.Errorf("%v: got %v, want an empty leader and the age", request, h)
		}
	}
}

func TestRevocationNamesManagersThatLackIt(t *testing.T) {
	env := resttest.New(t)
	env.Want(t, 201, "POST", "/v1/users", `{"name":"gone","password":"quiet-Harbour-42-lantern"}`)
	env.ClusterStatus.Members = append(env.ClusterStatus.Members,
		backend.Member{Name: "behind"}, backend.Member{Name: "current", Healthy: true, LastIndex: 1 << 40})

	for _, c := range []struct {
		method, body string
		notices      int
	}{
		{"PATCH", `{"full_name":"G"}`, 0},
		{"PATCH", `{"enabled":false}`, 1},
		{"DELETE", "", 1},
	} {
		got := env.Ask(t, c.method, "/v1/users/gone", c.body).Header().Values("Bcm-Notice")
		if len(got) != c.notices || c.notices > 0 && !strings.HasPrefix(got[0], "manager behind doesn't have") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

// The manager restarts twice before it has a leader again, and the backup is gone by then.
func TestLateDownloadsReachTheAuditTrail(t *testing.T) { synctest.Test(t, testLateDownloads) }

func testLateDownloads(t *testing.T) {
	env := resttest.New(t)
	cfg := env.API.Config
	cfg.LateDownloadsFile = filepath.Join(t.TempDir(), "downloads.json")

	for _, what := range []string{"/a", "/b as zip", "/a"} {
		env.Rebuild(t, cfg)
		env.API.RecordLater(rest.LateDownload{User: "gone", Backup: "b9", What: what})
	}

	for range 2 {
		env.Rebuild(t, cfg)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		env.API.RecordLateDownloads(ctx)
		cancel()
	}

	var got []string
	for e := range env.Current().Events.All() {
		if e.Action == fsm.DownloadAction && strings.HasPrefix(e.Detail, "read by gone at ") {
			got = append(got, e.Detail[strings.Index(e.Detail, "/"):])
		}
	}

	if want := []string{"/a", "/b as zip"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDamagedLateDownloadsAreKept(t *testing.T) {
	env := resttest.New(t)
	cfg := env.API.Config
	cfg.LateDownloadsFile = filepath.Join(t.TempDir(), "downloads.json")

	const torn = `{"waiting":[{"user":"first"`
	if err := os.WriteFile(cfg.LateDownloadsFile, []byte(torn), 0o600); err != nil {
		t.Fatal(err)
	}

	env.Rebuild(t, cfg)
	env.API.RecordLater(rest.LateDownload{User: "second", Backup: "b9", What: "/a"})

	for suffix, want := range map[string]string{".unread": torn, "": "second"} {
		got, err := os.ReadFile(cfg.LateDownloadsFile + suffix)
		if !strings.Contains(string(got), want) {
			t.Errorf("got %q and %v, want %q in it", got, err, want)
		}
	}
}

// silentManager takes requests, and never answers.
type silentManager struct{}

func (silentManager) RoundTrip(r *http.Request) (*http.Response, error) {
	if trace := httptrace.ContextClientTrace(r.Context()); trace != nil {
		trace.WroteHeaders()
	}

	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestRequestEndsWhenTheOtherManagerFallsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := cutOff(t, 0)
		env.API.Managers = func(string) http.RoundTripper { return silentManager{} }

		for request, want := range map[string]fsm.Code{
			"GET /v1/clients":              fsm.Unavailable,
			"POST /v1/clients":             fsm.OutcomeUnknown,
			"GET /sesam/s1/sep/api/v2/xyz": fsm.Unavailable,
		} {
			began := time.Now()
			method, path, _ := strings.Cut(request, " ")
			got := resttest.ProblemIn(t, env.Ask(t, method, path, ""))
			if got.Code != want || time.Since(began) > 5*time.Second {
				t.Errorf("%s: got %+v after %v, want %s", request, got, time.Since(began), want)
			}
		}
	})
}
