package api

import (
	"bytes"
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"

	"bcm/api/problem"
)

// ask sends a request as the administrator and returns the response. Headers are pairs of name
// and value; an empty Authorization sends no such header.
func (w *testEnv) ask(t testing.TB, method, path, body string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body))
	r.Header.Set("Authorization", "Bearer "+w.token)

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
	w.api.Handler().ServeHTTP(rec, r)
	return rec
}

// want sends a request, checks the status of the response, and returns its JSON body.
func (w *testEnv) want(t testing.TB, status int, method, path, body string, headers ...string) map[string]any {
	t.Helper()
	rec := w.ask(t, method, path, body, headers...)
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

// problemIn returns the JSON problem of an error response.
func problemIn(t testing.TB, rec *httptest.ResponseRecorder) problem.Problem {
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
