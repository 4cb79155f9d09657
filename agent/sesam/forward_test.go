package sesam_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"bcm/agent/sesam/forward"
	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/pki"
)

// forwardTest is a server with a Forwarder and access settings.
type forwardTest struct {
	*server
	*forward.Forwarder
	access fsm.ServerAccess
}

func newForwardTest(t *testing.T, args ...string) *forwardTest {
	t.Helper()
	s := startServer(t, args...)
	cert, err := rest.Probe(t.Context(), s.URL)
	if err != nil {
		t.Fatal(err)
	}

	c := &forwardTest{
		server:    s,
		Forwarder: forward.NewForwarder("m1", nil),
		access: fsm.ServerAccess{
			ID:          "v1",
			Name:        "v1",
			Address:     s.URL,
			Account:     "Administrator",
			Password:    "sesam",
			Fingerprint: cert.Fingerprint,
		},
	}
	t.Cleanup(func() { c.Close(context.Background()) })

	return c
}

// ask sends a request through the Forwarder.
func (c *forwardTest) ask(by http.RoundTripper, method, path string, body io.Reader) (int, string, error) {
	c.t.Helper()
	req, err := http.NewRequestWithContext(c.t.Context(), method, c.access.Address+path, body)
	if err != nil {
		c.t.Fatal(err)
	}

	resp, err := by.RoundTrip(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()

	data, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(data), err
}

func (c *forwardTest) control(method, what string, in any) (out map[string]any) {
	c.t.Helper()
	c.call(method, "/sesamsim/v1/"+what, in, &out)
	return out
}

func TestForwardWithAccount(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"5.1", "5.2"} {
		t.Run(release, func(t *testing.T) {
			c := newForwardTest(t, "--release", release)
			status, _, err := c.ask(c.Transport(c.access), "GET", "/sep/api/v2/clients", nil)
			if err != nil || status != http.StatusUnauthorized {
				t.Errorf("without a session: got %d %v, want no error and status %v",
					status, err, http.StatusUnauthorized)
			}

			status, body, err := c.ask(c.SessionTransport(c.access), "GET", "/sep/api/v2/clients", nil)
			switch {
			case err != nil:
				t.Fatalf("got %v, want no error", err)
			case status != 200:
				t.Fatalf("status = %v, want 200", status)
			case !strings.HasPrefix(body, "["):
				t.Fatalf("body = %q, want it to begin with %q", body, "[")
			}

			for range 5 {
				_, _, _ = c.ask(c.SessionTransport(c.access), "GET", "/sep/api/v2/clients", nil)
			}

			if n := c.control("GET", "status", nil)["sessions"]; n != 1.0 {
				t.Errorf("%v sessions", n)
			}

			c.control("POST", "sessions/expire", map[string]any{"user": "Administrator"})
			status, body, err = c.ask(c.SessionTransport(c.access), "POST", "/sep/api/v2/clients/create",
				strings.NewReader(`{"name":"after-the-end"}`))
			switch {
			case err != nil:
				t.Errorf("after the session expired: got %v, want no error", err)
			case status >= 300:
				t.Errorf("after the session expired: status = %v, want less than 300", status)
			case !strings.Contains(body, "after-the-end"):
				t.Errorf("after the session expired: body = %q, want it to contain after-the-end", body)
			}

			c.control("POST", "sessions/expire", map[string]any{"user": "Administrator"})
			status, body, err = c.ask(c.SessionTransport(c.access), "POST", "/sep/api/v2/clients/create",
				io.MultiReader(strings.NewReader(`{"name":"of-no-known-length"}`)))
			switch {
			case err != nil:
				t.Errorf("a body that can't be repeated, after the session expired: got %v, want no error", err)
			case status >= 300:
				t.Errorf("a body that can't be repeated, after the session expired: status = %v, want less than 300",
					status)
			case !strings.Contains(body, "of-no-known-length"):
				t.Errorf("a body that can't be repeated, after the session expired: body = %q, want the echo",
					body)
			}

			c.Close(t.Context())
			if n := c.control("GET", "status", nil)["sessions"]; n != 0.0 {
				t.Errorf("%v sessions were left open", n)
			}
		})
	}
}

// logins counts the login attempts.
func (c *forwardTest) logins() int {
	var all []struct{ Path string }
	c.call("GET", "/sesamsim/v1/requests", nil, &all)
	n := 0
	for _, r := range all {
		if strings.HasSuffix(r.Path, "auth/login") {
			n++
		}
	}

	return n
}

func TestForwardWithRefusedAccount(t *testing.T) {
	t.Parallel()

	c := newForwardTest(t)
	wrong := c.access
	wrong.Password = "wrong"
	for range 3 {
		if _, _, err := c.ask(c.SessionTransport(wrong), "GET", "/sep/api/v2/clients",
			nil); !errors.Is(err, rest.ErrLogin) {
			t.Errorf("a wrong password: got %v, want %v", err, rest.ErrLogin)
		}
		once := io.MultiReader(strings.NewReader("{}")) // without a length, so it can't be repeated
		if _, _, err := c.ask(c.SessionTransport(wrong), "POST", "/sep/api/v2/clients/find",
			once); !errors.Is(err, rest.ErrLogin) {
			t.Errorf("a wrong password and a body that can't be repeated: got %v, want %v", err, rest.ErrLogin)
		}
	}

	if n := c.logins(); n != 1 {
		t.Errorf("%d logins", n)
	}
	status, _, err := c.ask(c.SessionTransport(c.access), "GET", "/sep/api/v2/clients", nil)
	if err != nil || status != 200 {
		t.Errorf("with the right password: got %d %v, want no error and status 200", status, err)
	}
}

// When the access settings change, the old session is closed, but not before its requests have
// ended.
func TestReplacedSessionIsClosed(t *testing.T) {
	t.Parallel()

	waits := make(chan struct{})
	goOn := make(chan struct{})
	left := make(chan struct{})
	s := newFakeServer(t, letIn, func(rw http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/slow":
			close(waits)
			<-goOn
		case "/sep/api/v2/auth/logout":
			select {
			case <-goOn:
			default:
				t.Error("the session was closed while a request was in progress")
			}
			close(left)
		}

		_, _ = io.WriteString(rw, "[]")
	})

	c := &forwardTest{
		server:    &server{t: t},
		Forwarder: forward.NewForwarder("m1", nil),
		access: fsm.ServerAccess{
			ID:          "v1",
			Address:     s.URL,
			Account:     "a",
			Password:    "old",
			Fingerprint: pki.Fingerprint(s.Certificate()),
		},
	}

	var slow sync.WaitGroup
	slow.Go(func() {
		status, _, err := c.ask(c.SessionTransport(c.access), "GET", "/slow", nil)
		if err != nil || status != 200 {
			t.Errorf("the earlier request: got %d %v, want no error and status 200", status, err)
		}
	})

	<-waits
	other := c.access
	other.Password, other.Said = "new", 1
	status, _, err := c.ask(c.SessionTransport(other), "GET", "/x", nil)
	if err != nil || status != 200 {
		t.Errorf("in the new session: got %d %v, want no error and status 200", status, err)
	}

	close(goOn)
	slow.Wait()

	select {
	case <-left:
	case <-time.After(time.Minute):
		t.Error("the old session was not closed")
	}
}

// A server that rejects every session isn't asked again and again.
func TestRejectedSession(t *testing.T) {
	t.Parallel()

	asked := 0
	s := httptest.NewTLSServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if asked++; strings.HasSuffix(r.URL.Path, "/auth/login") {
			_, _ = io.WriteString(rw, `"session"`)
			return
		}
		rw.WriteHeader(http.StatusUnauthorized)
	}))
	defer s.Close()

	cert, err := rest.Probe(t.Context(), s.URL)
	if err != nil {
		t.Fatal(err)
	}

	asked = 0 // don't count the request of Probe
	c := &forwardTest{
		server:    &server{t: t},
		Forwarder: forward.NewForwarder("m1", nil),
		access: fsm.ServerAccess{
			ID:          "v1",
			Address:     s.URL,
			Account:     "a",
			Password:    "p",
			Fingerprint: cert.Fingerprint,
		},
	}

	_, _, err = c.ask(c.SessionTransport(c.access), "POST", "/sep/api/v2/x", bytes.NewReader([]byte("{}")))
	if !errors.Is(err, rest.ErrLogin) || asked != 4 {
		t.Errorf("%v after %d requests", err, asked)
	}
}

// Requests go only to a server with the trusted certificate.
func TestForwardOnlyToTrustedServer(t *testing.T) {
	t.Parallel()

	asked := false
	s := httptest.NewTLSServer(demandingLogin(func(http.ResponseWriter, *http.Request) { asked = true }))
	defer s.Close()

	c := &forwardTest{
		server:    &server{t: t},
		Forwarder: forward.NewForwarder("m1", nil),
		access: fsm.ServerAccess{
			ID:          "v1",
			Address:     s.URL,
			Account:     "a",
			Password:    "p",
			Fingerprint: strings.Repeat("0", 64),
		},
	}

	for name, by := range map[string]http.RoundTripper{
		"unchanged":         c.Transport(c.access),
		"under the account": c.SessionTransport(c.access),
	} {
		_, _, err := c.ask(by, "GET", "/x", nil)
		if !errors.Is(err, rest.ErrFingerprint) || asked {
			t.Errorf("another certificate, %s: %v", name, err)
		}
	}
}
