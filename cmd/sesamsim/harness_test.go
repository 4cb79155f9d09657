package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"bcm/internal/test/sesamsim/api"
)

// runAsServer makes the test binary run as the program itself, for tests that need a process.
const runAsServer = "SESAMSIM_TEST_RUN"

// reloadAt makes the test binary run as a command that sends a reload request to the URL in
// this variable.
const reloadAt = "SESAMSIM_TEST_RELOAD"

// endsAtOnce disables the race detector's wait of one second at the end of each process.
const endsAtOnce = "GORACE=atexit_sleep_ms=0"

func TestMain(m *testing.M) {
	if os.Getenv(runAsServer) != "" {
		main()
		return
	}

	if url := os.Getenv(reloadAt); url != "" {
		resp, err := trustAny().Post(url, "application/json", nil) //nolint:noctx // the whole process is one request
		if err != nil || resp.Body.Close() != nil || resp.StatusCode != http.StatusOK {
			os.Exit(1)
		}
		os.Exit(0)
	}

	os.Exit(m.Run())
}

// Names that the tests use often.
const (
	v1, v2        = api.V1, api.V2
	sessionHeader = "X-SEP-Session"
)

// clock is a clock controlled by the test.
type clock struct {
	mu sync.Mutex
	at time.Time
}

func (c *clock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.at
}

func (c *clock) advance(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.at = c.at.Add(d)
}

// testEnv is a running server and a client with credentials.
type testEnv struct {
	*testing.T
	*server
	clock *clock
	auth  func(*http.Request)
	http  *http.Client
	base  string
	api   string // precedes relative paths instead of v2
}

// defaults returns the options of an empty command line, with a free port.
func defaults(t testing.TB, args ...string) options {
	t.Helper()
	var o options
	var c cobra.Command
	o.flags(&c)

	if err := c.ParseFlags(append([]string{"--listen=127.0.0.1:0", "--control"}, args...)); err != nil {
		t.Fatal(err)
	}
	if err := o.complete(); err != nil {
		t.Fatal(err)
	}

	return o
}

func trustAny() *http.Client {
	tr := &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
	} //nolint:gosec // the test server is self-signed

	return &http.Client{
		Transport:     tr,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// newTestEnv starts a server. The client uses https and Basic authentication.
func newTestEnv(t *testing.T, args ...string) *testEnv {
	t.Helper()
	c := &clock{at: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)}
	s, err := newServer(defaults(t, args...), c.now, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}

	s.serve()
	env := &testEnv{
		T:      t,
		server: s,
		clock:  c,
		http:   trustAny(),
		base:   s.url(),
	}

	env.auth = basic("Administrator", "sesam")
	t.Cleanup(env.end)
	return env
}

func (env *testEnv) end() {
	env.http.CloseIdleConnections()
	if err := env.close(); err != nil {
		env.Error(err)
	}
}

func basic(name, password string) func(*http.Request) {
	return func(r *http.Request) { r.SetBasicAuth(name, password) }
}

func header(name, value string) func(*http.Request) {
	return func(r *http.Request) { r.Header.Set(name, value) }
}

// as returns the same server with other credentials; nil for none.
func (env *testEnv) as(auth func(*http.Request)) *testEnv {
	c := *env
	c.auth = auth
	return &c
}

// inGUI returns the same server as its own GUI sees it, which takes requests in any form.
func (env *testEnv) inGUI() *testEnv {
	c := *env
	c.api = adminAPI
	return &c
}

// response is a response.
type response struct {
	*testing.T
	status int
	header http.Header
	text   string
	what   string
}

// do sends a request. Paths without a leading slash are relative to v2.
func (env *testEnv) do(method, path, body string, with ...func(*http.Request)) response {
	env.Helper()
	a, err := env.try(method, path, body, with...)
	if err != nil {
		env.Fatal(err)
	}

	return a
}

func (env *testEnv) try(method, path, body string, with ...func(*http.Request)) (response, error) {
	if !strings.HasPrefix(path, "/") {
		path = cmp.Or(env.api, v2) + path
	}
	r, err := http.NewRequestWithContext(context.Background(), method, env.base+path, bytes.NewReader([]byte(body)))
	if err != nil {
		return response{}, err
	}
	if env.auth != nil {
		env.auth(r)
	}

	for _, w := range with {
		w(r)
	}

	resp, err := env.http.Do(r)
	if err != nil {
		return response{}, err
	}
	defer resp.Body.Close()

	b, err := io.ReadAll(resp.Body)
	return response{env.T, resp.StatusCode, resp.Header, string(b), method + " " + path + " " + body}, err
}

func (env *testEnv) get(path string) response {
	env.Helper()
	return env.do("GET", path, "")
}

func (env *testEnv) post(path, body string) response {
	env.Helper()
	return env.do("POST", path, body)
}

// json decodes the body. Any status but 200 fails the test.
func (a response) json() any {
	a.Helper()
	if a.status != http.StatusOK {
		a.Fatalf("%s: status %d: got %s, want a.status %v", a.what, a.status, a.text, http.StatusOK)
	}
	return decode(a.T, a.text)
}

func decode(t *testing.T, s string) any {
	t.Helper()
	var v any
	if err := json.Unmarshal([]byte(s), &v); err != nil {
		t.Fatalf("%q: %v", s, err)
	}

	return v
}

func (a response) object() map[string]any {
	a.Helper()
	m, ok := a.json().(map[string]any)
	if !ok {
		a.Fatalf("%s: not an object: %s", a.what, a.text)
	}

	return m
}

// column returns one member of each object in a list.
func (a response) column(name string) []any {
	a.Helper()
	l, ok := a.json().([]any)
	if !ok {
		a.Fatalf("%s: not a list: %s", a.what, a.text)
	}

	out := []any{}
	for _, v := range l {
		out = append(out, v.(map[string]any)[name])
	}

	return out
}

// wantJSON compares the whole response with JSON.
func (a response) wantJSON(want string) {
	a.Helper()
	if got := a.json(); !reflect.DeepEqual(got, decode(a.T, want)) {
		a.Errorf("%s: got %s, want %s", a.what, a.text, want)
	}
}

// wantMembers compares some members of an object with JSON.
func (a response) wantMembers(want string) {
	a.Helper()
	got := a.object()
	for k, w := range decode(a.T, want).(map[string]any) {
		if !reflect.DeepEqual(got[k], w) {
			a.Errorf("%s: %s is %v, want %v", a.what, k, got[k], w)
		}
	}
}

// wantColumn compares one member of each object in a list with JSON.
func (a response) wantColumn(name, want string) {
	a.Helper()
	if got := a.column(name); !reflect.DeepEqual(got, decode(a.T, want)) {
		a.Errorf("%s: %s are %v, want %s", a.what, name, got, want)
	}
}

// wantError checks the status and key of an error, and that the body has the five members that
// known clients need.
func (a response) wantError(status int, key string) {
	a.Helper()
	if a.status != status {
		a.Errorf("%s: status %d, want %d: %s", a.what, a.status, status, a.text)
	}
	if e := checkErrorBody(a.T, a.what, a.text); e["error"] != key {
		a.Errorf("%s: error %v, want %s", a.what, e["error"], key)
	}
}

// checkErrorBody checks the members of an error body.
func checkErrorBody(t *testing.T, what, body string) map[string]any {
	t.Helper()
	e, ok := decode(t, body).(map[string]any)
	if !ok || len(e) != 5 {
		t.Fatalf("%s: an error must have exactly five members: %s", what, body)
	}

	for _, k := range []string{"error", "message", "type", "url"} {
		s, ok := e[k].(string)
		if !ok || s == "" {
			t.Errorf("%s: %s must be a string: %s", what, k, body)
		}
	}

	_, ok = e["parameter"].([]any)
	if !ok && e["parameter"] != nil {
		t.Errorf("%s: parameter must be a list or null: %s", what, body)
	}

	return e
}

func nullLogger() hclog.Logger { return hclog.NewNullLogger() }

// requestFor returns a request by the superuser as the server receives it.
func requestFor(method, path, body string) (*http.Request, error) {
	r, err := http.NewRequestWithContext(context.Background(), method, "https://sesam"+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}

	r.SetBasicAuth("Administrator", "sesam")
	return r, nil
}
