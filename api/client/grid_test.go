package client

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"bcm/fsm/errcode"
	"bcm/internal/test/testenv"
)

// gridOf returns a client of test servers, one for each handler.
func gridOf(t *testing.T, token string, handlers ...http.HandlerFunc) *Grid {
	t.Helper()
	c := Config{Token: token}
	for _, h := range handlers {
		s := httptest.NewTLSServer(h)
		t.Cleanup(s.Close)
		c.Addresses = append(c.Addresses, s.URL)
		c.CA = append(c.CA, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})...)
	}

	g, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.Close)

	return g
}

// refuses returns a handler that answers with a JSON problem.
func refuses(status int, code errcode.Code, asked *atomic.Int32) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		asked.Add(1)
		w.Header().Set("Content-Type", "application/problem+json")
		w.Header().Set("Retry-After", "2")
		w.WriteHeader(status)

		_ = json.NewEncoder(w).Encode(
			map[string]any{"code": code, "detail": "as it was", "request_id": "r1", "status": status,
				"errors": []errcode.FieldError{{Field: "name", Message: "is taken"}}},
		)
	}
}

// hangsUp returns a handler that closes the connection without a complete response.
func hangsUp(asked *atomic.Int32) http.HandlerFunc {
	return func(http.ResponseWriter, *http.Request) {
		asked.Add(1)
		panic(http.ErrAbortHandler)
	}
}

func TestErrorResponse(t *testing.T) {
	var first, second atomic.Int32
	g := gridOf(t, "", refuses(409, errcode.Conflict, &first), refuses(409, errcode.Conflict, &second))
	_, err := g.CreateUserWithResponse(t.Context(), nil, CreateUserJSONRequestBody{Name: "ada", Password: "x"})
	e, ok := errors.AsType[*errcode.Error](err)
	want := &errcode.Error{
		Code:    errcode.Conflict,
		Message: "as it was",
		Fields:  []errcode.FieldError{{Field: "name", Message: "is taken"}},
	}
	if !ok || !reflect.DeepEqual(e, want) {
		t.Errorf("%+v", err)
	}

	r, ok := errors.AsType[*Refusal](err)
	if !ok || r.Status != 409 || r.RequestID != "r1" || r.RetryAfter.Seconds() != 2 {
		t.Errorf("%+v", r)
	}
	if first.Load() != 1 || second.Load() != 0 {
		t.Error("an error response was retried at another manager")
	}
}

func TestErrorResponseWithoutJSON(t *testing.T) {
	g := gridOf(t, "", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "<html>proxy</html>", http.StatusBadGateway)
	})
	_, err := g.GetMeWithResponse(t.Context(), nil)
	if errcode.Of(err) != errcode.Internal || !strings.Contains(err.Error(), "502") {
		t.Errorf("%v", err)
	}
}

// The client skips managers that are down or can't decide, and then prefers the one that
// answered. All attempts of a change have the same request id.
func TestFailOver(t *testing.T) {
	for name, make := range map[string]func(*atomic.Int32) http.HandlerFunc{
		"hangs up":    hangsUp,
		"unavailable": func(n *atomic.Int32) http.HandlerFunc { return refuses(503, errcode.Unavailable, n) },
	} {
		t.Run(name, func(t *testing.T) {
			var bad, good atomic.Int32
			var bodies, ids, tokens []string
			g := gridOf(t, "secret", make(&bad), func(w http.ResponseWriter, r *http.Request) {
				good.Add(1)
				body, _ := io.ReadAll(r.Body)
				bodies = append(bodies, string(body))
				ids = append(ids, r.Header.Get("Bcm-Request-Id"))
				tokens = append(tokens, r.Header.Get("Authorization"))
				w.Header().Set("Content-Type", "application/json")
				w.WriteHeader(http.StatusCreated)
				_, _ = io.WriteString(w, `{"id":"u1","name":"ada","groups":[],"index":7}`)
			})

			for range 2 {
				out, err := g.CreateUserWithResponse(t.Context(), nil, CreateUserJSONRequestBody{
					Name:     "ada",
					Password: "x",
				})
				if err != nil || out.JSON201 == nil || out.JSON201.Id != "u1" {
					t.Fatalf("%+v %v", out, err)
				}
			}

			if bad.Load() != 1 || good.Load() != 2 {
				t.Errorf("the failing manager was called %d times, want 1; the working one %d times, want 2",
					bad.Load(), good.Load())
			}

			if !strings.Contains(bodies[0], `"ada"`) ||
				bodies[0] != bodies[1] ||
				ids[0] == "" ||
				ids[0] == ids[1] ||
				tokens[0] != "Bearer secret" {
				t.Errorf("bodies %v, ids %v, tokens %v", bodies, ids, tokens)
			}
		})
	}
}

func TestRetriesShareRequestID(t *testing.T) {
	ids := make(chan string, 3)
	note := func(_ http.ResponseWriter, r *http.Request) {
		ids <- r.Header.Get("Bcm-Request-Id")
		panic(http.ErrAbortHandler)
	}

	g := gridOf(t, "", note, note, note)
	if _, err := g.Call(t.Context(), http.MethodPost, "/v1/backups", nil, map[string]string{"task": "t1"}); err == nil {
		t.Fatal("no manager answered, but the call succeeded")
	}

	a := <-ids
	b := <-ids
	c := <-ids
	if a == "" || a != b || b != c {
		t.Errorf("the attempts have the request ids %q, %q and %q, want the same one three times", a, b, c)
	}
}

// A request body that can be read only once is not sent again.
func TestStreamedBodyIsNotRetried(t *testing.T) {
	var first, second atomic.Int32
	g := gridOf(t, "", hangsUp(&first), hangsUp(&second))
	body := io.MultiReader(strings.NewReader("once"))
	if _, err := g.Call(t.Context(), http.MethodPost, "/v1/cluster/snapshot", nil, body); err == nil {
		t.Fatal("no manager answered, but the call succeeded")
	}
	if second.Load() != 0 {
		t.Error("a partly read body was sent to another manager")
	}
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	var stolen atomic.Bool
	thief := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { stolen.Store(true) }))
	t.Cleanup(thief.Close)
	g := gridOf(t, "secret", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, thief.URL, http.StatusTemporaryRedirect)
	})
	if resp, err := g.Call(t.Context(), http.MethodGet, "/v1/me", nil, nil); err == nil {
		_ = resp.Body.Close()
	}
	if stolen.Load() {
		t.Error("the client followed a redirect")
	}
}

func TestAddresses(t *testing.T) {
	for address, want := range map[string]string{
		"manager:7443":             "https://manager:7443",
		" https://10.0.0.1:7443/ ": "https://10.0.0.1:7443",
		"http://[::1]:80":          "http://[::1]:80",
		"":                         "",
		"https://":                 "",
		"ftp://x":                  "",
		"https://x/backup/":        "https://x/backup",
		"https://x/v1":             "",
		"https://x?y":              "",
		"https://a b":              "",
	} {
		u, err := parseAddress(address)
		if err == nil {
			if got := u.String(); got != want {
				t.Errorf("%q is parsed as %q", address, got)
			}
		} else if want != "" || !errors.Is(err, ErrNoAddress) {
			t.Errorf("%q: %v", address, err)
		}
	}

	if _, err := New(Config{}); !errors.Is(err, ErrNoAddress) {
		t.Errorf("without an address: %v", err)
	}
	if _, err := New(Config{Addresses: []string{"x"}, CA: []byte("nonsense")}); err == nil {
		t.Error("an invalid CA was accepted")
	}
}

// The generated file is up to date with the OpenAPI document.
func TestGeneratedCodeIsUpToDate(t *testing.T) {
	testenv.Long(t, "it builds and runs the generator")

	config, err := os.ReadFile("oapi-codegen.yaml")
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	out := filepath.Join(dir, "client.gen.go")
	elsewhere := filepath.Join(dir, "oapi-codegen.yaml")
	moved := strings.Replace(string(config), "output: client.gen.go", "output: "+out, 1)
	if err := os.WriteFile(elsewhere, []byte(moved), 0o644); err != nil {
		t.Fatal(err)
	}

	cmd := exec.CommandContext(t.Context(), "go", "tool", "oapi-codegen", "-config", elsewhere, "openapi.json")
	if text, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	made, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}

	kept, err := os.ReadFile("client.gen.go")
	if err != nil {
		t.Fatal(err)
	}
	if string(made) != string(kept) {
		t.Error("client.gen.go is out of date with openapi.json; run go generate ./api/client")
	}
}

func TestOnlyManagerGetsTimeForItsHandshake(t *testing.T) {
	for addresses, want := range map[string]time.Duration{"a:1": answerTimeout, "a:1 b:1": dialTimeout} {
		g, err := New(Config{Addresses: strings.Fields(addresses), Timeout: time.Hour})
		if err != nil {
			t.Fatal(err)
		}

		if got := g.sender.http.Transport.(*http.Transport).TLSHandshakeTimeout; got != want {
			t.Errorf("%s: got %v, want %v", addresses, got, want)
		}
	}
}
