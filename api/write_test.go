package api_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bcm/api"
	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// A repeated request with the same request id has one effect and returns the same response,
// including secrets.
func TestRepeatedRequest(t *testing.T) {
	for _, c := range []struct{ name, method, path, body string }{
		{"user", "POST", "/v1/users", `{"name":"eve","password":"correct horse battery"}`},
		{"client", "POST", "/v1/clients", `{"name":"c9"}`},
		{"join token", "POST", "/v1/join-tokens", `{"roles":["backup-storage"]}`},
		{"API token", "POST", "/v1/api-tokens", `{"name":"x"}`},
		{"verification", "POST", "/v1/backups/b1/verify", ""},
		{"removal", "DELETE", "/v1/users/bob", ""},
		{"refusal", "DELETE", "/v1/clients/c1", ""},
		{"change", "PATCH", "/v1/nodes/n1", `{"mode":"draining"}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			env := resttest.Populated(t)
			first := env.Ask(t, c.method, c.path, c.body, problem.RequestHeader, "mine-1")
			rows := resttest.CountRows(env.State.Now())
			again := env.Ask(t, c.method, c.path, c.body, problem.RequestHeader, "mine-1")
			switch {
			case first.Code != again.Code:
				t.Errorf("first response: status %d, want %v: %s", first.Code, again.Code, first.Body)
			case first.Body.String() != again.Body.String():
				t.Errorf("the first response is %q, want the same as the second, %q",
					first.Body.String(), again.Body.String())
			case first.Header().Get("Location") != again.Header().Get("Location"):
				t.Errorf("first response: Location = %q, want %q",
					first.Header().Get("Location"), again.Header().Get("Location"))
			}

			if got := resttest.CountRows(env.State.Now()); got != rows {
				t.Errorf("the repeated request changed the state from %v to %v", rows, got)
			}
			if again.Header().Get(problem.RequestHeader) != "mine-1" {
				t.Errorf("the response has the request id %s", again.Header().Get(problem.RequestHeader))
			}
		})
	}
}

func TestReusedRequestID(t *testing.T) {
	env := resttest.Populated(t)
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"c8","labels":{"a":"1","b":"2"}}`, problem.RequestHeader, "mine")

	// The same request in another notation.
	env.Want(
		t,
		201,
		"POST",
		"/v1/clients",
		`{ "labels": {"b":"2", "a":"1"}, "name":"c8" }`,
		problem.RequestHeader,
		"mine",
	)
	for name, path := range map[string]string{"c9": "/v1/clients", "c8": "/v1/groups"} {
		p := resttest.ProblemIn(t, env.Ask(t, "POST", path, `{"name":"`+name+`"}`, problem.RequestHeader, "mine"))
		if p.Status != 422 || p.Code != fsm.Mismatch {
			t.Errorf("%s at %s: got %d %s %s, want status 422 and p.Code %q",
				name, path, p.Status, p.Code, p.Detail, fsm.Mismatch)
		}
	}

	// Request ids of different users are independent.
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"c9"}`, problem.RequestHeader, "mine",
		"Authorization", "Bearer "+env.SpeaksFor(t, "u-ada"))
	p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/me", "", problem.RequestHeader, "two words"))
	if p.Code != fsm.Invalid || strings.Contains(p.RequestID, " ") {
		t.Errorf("a request id with a space: got %+v, want Code %q and no %q in RequestID", p, fsm.Invalid, " ")
	}
}

// A token in a repeated response is valid.
func TestReplayedTokenIsValid(t *testing.T) {
	env := resttest.New(t)
	env.Want(t, 201, "POST", "/v1/api-tokens", `{"name":"x"}`, problem.RequestHeader, "mine")
	token := env.Want(t, 201, "POST", "/v1/api-tokens", `{"name":"x"}`, problem.RequestHeader, "mine")["token"].(string)
	me := env.Want(t, 200, "GET", "/v1/me", "", "Authorization", "Bearer "+token)
	if me["user"].(map[string]any)["name"] != "admin" {
		t.Errorf("the token belongs to %v", me["user"])
	}
}

func TestIfMatch(t *testing.T) {
	env := resttest.Populated(t)
	tag := env.Ask(t, "GET", "/v1/users/ada", "").Header().Get("ETag")
	env.Want(t, 200, "PATCH", "/v1/users/ada", `{"email":"a@b.c"}`, "If-Match", tag)

	for _, stale := range []string{tag, `"99999"`, "nonsense"} {
		for _, q := range [][3]string{{"PATCH", "/v1/users/ada", `{"email":""}`}, {"DELETE", "/v1/users/ada", ""}} {
			p := resttest.ProblemIn(t, env.Ask(t, q[0], q[1], q[2], "If-Match", stale))
			if p.Status != 412 || p.Code != fsm.Precondition {
				t.Errorf("%s with %s: got %d %s, want status 412 and p.Code %q",
					q[0], stale, p.Status, p.Detail, fsm.Precondition)
			}
		}
	}

	env.Want(t, 200, "PATCH", "/v1/users/ada", `{"email":""}`, "If-Match", "*")
	tag = env.Ask(t, "GET", "/v1/users/ada", "").Header().Get("ETag")
	env.Want(t, 204, "DELETE", "/v1/users/ada", "", "If-Match", tag)
}

// With ?index&wait, the response comes when there is a newer state or the wait is over.
func TestWaitForNewerIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := resttest.New(t)
		begin := time.Now()
		at := env.Ask(t, "GET", "/v1/users", "").Header().Get(rest.IndexHeader)
		got := env.Ask(t, "GET", "/v1/users?wait=30s&index="+at, "").Header().Get(rest.IndexHeader)
		if got != at || time.Since(begin) != 30*time.Second {
			t.Errorf("without a change: index %s after %v", got, time.Since(begin))
		}

		begin = time.Now()
		go func() {
			time.Sleep(time.Second)
			env.Must(t, "system:test", &command.CreateUser{ID: "u9", Name: "nine", Password: resttest.AdminHash()})
		}()

		rec := env.Ask(t, "GET", "/v1/users?wait=30s&index="+at, "")
		if !strings.Contains(rec.Body.String(), "nine") || time.Since(begin) != time.Second {
			t.Errorf("with a new user: %s after %v", rec.Body, time.Since(begin))
		}
	})
}

// freshnessSeen records the requested freshness of views.
type freshnessSeen struct {
	*resttest.SoloCluster
	asked []fsm.Freshness
}

func (f *freshnessSeen) View(ctx context.Context, fresh fsm.Freshness) (*fsm.View, error) {
	f.asked = append(f.asked, fresh)
	return f.SoloCluster.View(ctx, fresh)
}

// alone is a manager that can't reach the others.
type alone struct{ *resttest.SoloCluster }

func (a alone) View(ctx context.Context, f fsm.Freshness) (*fsm.View, error) {
	if f == fsm.Linearizable() {
		return nil, fsm.Errorf(fsm.Unavailable, "there is no leader")
	}
	return a.SoloCluster.View(ctx, f)
}

// A manager that has just started may not know a token yet, so it must not reject it as
// invalid.
func TestUnknownTokenWithoutALeader(t *testing.T) {
	env := resttest.New(t)
	api, err := api.New(rest.Config{Cluster: alone{env.SoloCluster}, Key: env.Key, Now: env.Clock})
	if err != nil {
		t.Fatal(err)
	}

	env.API = api
	if rec := env.Ask(t, "GET", "/v1/me", ""); rec.Code != 200 {
		t.Errorf("known token: got %d, want 200", rec.Code)
	}
	p := resttest.ProblemIn(t, env.Ask(t, "GET", "/v1/me", "", "Authorization", "Bearer bcmt_unknown"))
	if p.Status != 503 || p.Code != fsm.Unavailable {
		t.Errorf("unknown token: got %+v, want status 503 and Code %q", p, fsm.Unavailable)
	}
}

func TestConsistent(t *testing.T) {
	env := resttest.New(t)
	seen := &freshnessSeen{SoloCluster: env.SoloCluster}
	api, err := api.New(rest.Config{Cluster: seen, Key: env.Key, Now: env.Clock})
	if err != nil {
		t.Fatal(err)
	}

	env.API = api
	for query, want := range map[string]bool{
		"":                  false,
		"?consistent":       true,
		"?consistent=true":  true,
		"?consistent=false": false,
	} {
		seen.asked = nil
		env.Want(t, 200, "GET", "/v1/users"+query, "")
		if got := seen.asked[len(seen.asked)-1].IsLinearizable(); got != want {
			t.Errorf("%q: the view is linearizable: got %v, want %v", query, got, want)
		}
	}

	// Another manager may know a token that is unknown here. The number of such lookups for
	// unauthenticated clients is limited.
	seen.asked = nil
	for range 100 {
		env.Want(t, 401, "GET", "/v1/me", "", "Authorization", "Bearer bcmt_nobody")
	}

	linearizable := 0
	for _, f := range seen.asked {
		if f.IsLinearizable() {
			linearizable++
		}
	}

	if linearizable == 0 || linearizable > 20 {
		t.Errorf("100 unknown tokens were looked up %d times", linearizable)
	}
}

func TestRedirect(t *testing.T) {
	env := resttest.New(t)
	env.Want(t, 201, "POST", "/v1/clients?redirect", `{"name":"c1"}`) // this manager leads
	env.ClusterStatus.IsLeader = false
	env.ClusterStatus.LeaderAPI = "10.0.0.9:7443"
	env.Want(t, 201, "POST", "/v1/clients", `{"name":"c2"}`)
	env.Want(t, 201, "POST", "/v1/clients?redirect=false", `{"name":"c4"}`)
	rec := env.Ask(t, "POST", "/v1/clients?redirect", `{"name":"c3"}`)

	to := rec.Header().Get("Location")
	if rec.Code != 307 || to != "https://10.0.0.9:7443/v1/clients?redirect" {
		t.Errorf("got %d %s, want status 307 and to %q", rec.Code, to, "https://10.0.0.9:7443/v1/clients?redirect")
	}
	if _, ok := env.State.Now().Clients.Find("c3"); ok {
		t.Error("the redirected request was also carried out")
	}

	env.Want(t, 401, "POST", "/v1/clients?redirect", `{"name":"c3"}`, "Authorization", "")
	env.ClusterStatus.LeaderAPI = ""
	p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/clients?redirect", `{"name":"c3"}`))
	if p.Status != 503 || p.Code != fsm.Unavailable {
		t.Errorf("without a leader: got %d %s, want status 503 and p.Code %q", p.Status, p.Code, fsm.Unavailable)
	}
}

// Each error code has its HTTP status. Retryable errors have a Retry-After header.
func TestStatusOfErrors(t *testing.T) {
	env := resttest.New(t)
	for code, status := range map[fsm.Code]int{
		fsm.Invalid:        422,
		fsm.NotFound:       404,
		fsm.Conflict:       409,
		fsm.Precondition:   412,
		fsm.Denied:         403,
		fsm.Unauthorized:   401,
		fsm.Mismatch:       422,
		fsm.Unavailable:    503,
		fsm.NoRoom:         507,
		fsm.OutcomeUnknown: 504,
		fsm.Exhausted:      429,
		fsm.Internal:       500,
	} {
		env.Refuse = fsm.Errorf(code, "as the cluster says")
		rec := env.Ask(t, "POST", "/v1/clients", `{"name":"c1"}`)
		p := resttest.ProblemIn(t, rec)
		switch {
		case p.Status != status:
			t.Errorf("%s: status %d, want %v: %s", code, p.Status, status, p.Detail)
		case p.Code != code:
			t.Errorf("%s: p.Code = %q, want %q", code, p.Code, code)
		case p.Detail != "as the cluster says":
			t.Errorf("%s: p.Detail = %q, want %q", code, p.Detail, "as the cluster says")
		case p.Type != "urn:bcm:problem:"+string(code):
			t.Errorf("%s: p.Type = %q, want %q", code, p.Type, "urn:bcm:problem:"+string(code))
		}

		again := rec.Header().Get("Retry-After")
		if (again != "") != (status == 503 || status == 429 || status == 504) {
			t.Errorf("%s: Retry-After is %q", code, again)
		}
	}

	env.Refuse = context.DeadlineExceeded
	if p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/clients", `{"name":"c1"}`)); p.Status != 503 {
		t.Errorf("timeout: got %+v, want status 503", p)
	}

	env.Refuse = errString("disk secrets/4711 is on fire")
	p := resttest.ProblemIn(t, env.Ask(t, "POST", "/v1/clients", `{"name":"c1"}`))
	if p.Status != 500 || strings.Contains(p.Detail, "4711") {
		t.Errorf("internal error: got %+v, want status 500 and no %q in Detail", p, "4711")
	}
}

type errString string

func (e errString) Error() string { return string(e) }
