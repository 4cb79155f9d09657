package resttest

import (
	"bytes"
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// Ask sends a request as the administrator and returns the response. Headers are pairs of name
// and value; an empty Authorization sends no such header.
func (env *Env) Ask(t testing.TB, method, path, body string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body))
	r.Header.Set("Authorization", "Bearer "+env.Token)

	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}

	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
		if headers[i+1] == "" {
			r.Header.Del(headers[i])
		}
	}

	rec := httptest.NewRecorder()
	env.API.Handler().ServeHTTP(rec, r)
	return rec
}

// Want sends a request, checks the status of the response, and returns its JSON body.
func (env *Env) Want(t testing.TB, status int, method, path, body string, headers ...string) map[string]any {
	t.Helper()
	rec := env.Ask(t, method, path, body, headers...)
	if rec.Code != status {
		t.Fatalf("%s %s: status %d, want %d: %s", method, path, rec.Code, status, rec.Body)
	}

	var out map[string]any
	data := bytes.TrimSpace(rec.Body.Bytes())
	if len(data) > 0 && json.Unmarshal(data, &out) != nil {
		t.Fatalf("%s %s: the response is not JSON: %s", method, path, data)
	}

	return out
}

// ProblemIn returns the JSON problem of an error response.
func ProblemIn(t testing.TB, rec *httptest.ResponseRecorder) problem.Problem {
	t.Helper()
	var p problem.Problem
	if kind := rec.Header().Get("Content-Type"); kind != problem.MediaType {
		t.Errorf("the error response has the media type %q: %d %s", kind, rec.Code, rec.Body)
	}
	if err := json.Unmarshal(rec.Body.Bytes(), &p); err != nil {
		t.Fatalf("the response is not a JSON problem: %s", rec.Body)
	}

	if p.Status != rec.Code ||
		p.Title == "" ||
		p.Detail == "" ||
		p.RequestID == "" ||
		p.RequestID != rec.Header().Get(problem.RequestHeader) {
		t.Errorf("the JSON problem is incomplete: %s", rec.Body)
	}

	return p
}

// Page requests one page of a list and returns the ids of its rows.
func (env *Env) Page(t testing.TB, path string) (ids []string, total int, next string) {
	t.Helper()
	rec := env.Ask(t, "GET", path, "")
	var out rest.List[rest.Meta]
	err := json.Unmarshal(rec.Body.Bytes(), &out)
	if err != nil || rec.Code != 200 {
		t.Fatalf("GET %s: %d %s", path, rec.Code, rec.Body)
	}

	for _, m := range out.Items {
		ids = append(ids, m.ID)
	}

	return ids, out.Total, out.Next
}

// ApplyMany applies commands of the administrator in one log record, with 40 commands per second of
// the cluster's time.
func (env *Env) ApplyMany(t testing.TB, cmds []fsm.Command) {
	t.Helper()
	entries := make([]fsm.Entry, len(cmds))
	for i, cmd := range cmds {
		e, err := machine.NewEntry(t.Context(), "user:admin", cmd)
		if err != nil {
			t.Fatal(err)
		}

		e.At = table.At(env.Clock().Add(time.Duration(i/40) * time.Second))
		entries[i] = e
	}

	env.Replay(t, entries...)
}

// LoginBody returns the body of a request to log in.
func LoginBody(name, password string) string {
	return `{"name":"` + name + `","password":"` + password + `"}`
}

// Login logs a user in and returns the session token.
func (env *Env) Login(t testing.TB, name, password string) string {
	t.Helper()
	return env.Want(t, 200, "POST", "/v1/login", LoginBody(name, password), "Authorization", "")["token"].(string)
}
