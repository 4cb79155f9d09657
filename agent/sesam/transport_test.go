package sesam_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"bcm/agent/sesam/forward"
	"bcm/fsm"
	"bcm/pki"
)

// countingServer is a server that counts its connections.
type countingServer struct {
	*httptest.Server
	conns atomic.Int64
	by    http.RoundTripper
}

func startCountingServer(t *testing.T, handler http.HandlerFunc) *countingServer {
	t.Helper()
	s := new(countingServer)
	s.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/clients") {
			s.conns.Add(-1) // the login check has a connection of its own
		}
		demandingLogin(handler)(w, r)
	}))
	s.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			s.conns.Add(1)
		}
	}

	s.StartTLS()
	t.Cleanup(s.Close)
	c := forward.NewForwarder("m1", nil)
	t.Cleanup(func() { c.Close(context.Background()) })
	s.by = c.Transport(fsm.ServerAccess{ID: "v1", Address: s.URL, Fingerprint: pki.Fingerprint(s.Certificate())})

	return s
}

func (s *countingServer) get(ctx context.Context, method, path string) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, s.URL+path, nil)
	if err != nil {
		return nil, err
	}
	return s.by.RoundTrip(req)
}

// whole sends a request and reads the complete response.
func (s *countingServer) whole(t *testing.T, method, path string) (int, string) {
	t.Helper()
	resp, err := s.get(t.Context(), method, path)
	if err != nil {
		t.Fatalf("%s %s: %v", method, path, err)
	}
	defer resp.Body.Close()

	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatalf("%s %s: %v", method, path, err)
	}

	return resp.StatusCode, string(body)
}

// After any kind of response the connection serves the next request, and each request gets its
// own response.
func TestConnectionsAreReused(t *testing.T) {
	t.Parallel()

	long := strings.Repeat("long", 64<<10)
	s := startCountingServer(t, func(rw http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/long":
			_, _ = io.WriteString(rw, long)
		case "/parts":
			for _, part := range []string{"a", "b", "c"} {
				_, _ = io.WriteString(rw, part)
				_ = http.NewResponseController(rw).Flush()
			}
		case "/none":
			rw.WriteHeader(http.StatusNoContent)
		case "/hints":
			rw.WriteHeader(http.StatusEarlyHints)
			_, _ = io.WriteString(rw, "after hints")
		default:
			_, _ = io.WriteString(rw, r.URL.Path)
		}
	})

	for range 2 {
		for path, want := range map[string]string{
			"/a":     "/a",
			"/long":  long,
			"/parts": "abc",
			"/hints": "after hints",
			"/b":     "/b",
		} {
			status, body := s.whole(t, "GET", path)
			if status != 200 || body != want {
				t.Errorf("%s: got %d %.20q, want status 200 and body %q", path, status, body, want)
			}
		}

		status, body := s.whole(t, "GET", "/none")
		if status != 204 || body != "" {
			t.Errorf("got %d %q, want status 204 and no body", status, body)
		}
		status, body = s.whole(t, "HEAD", "/a")
		if status != 200 || body != "" {
			t.Errorf("got %d %q, want status 200 and no body", status, body)
		}
	}

	if n := s.conns.Load(); n != 1 {
		t.Errorf("%d connections", n)
	}
}

// If an idle connection was closed, the request is repeated. If the server closes a new
// connection without a response, the request fails.
func TestClosedConnections(t *testing.T) {
	t.Parallel()

	var rude atomic.Bool
	s := startCountingServer(t, func(rw http.ResponseWriter, _ *http.Request) {
		if rude.Load() {
			panic(http.ErrAbortHandler)
		}
		_, _ = io.WriteString(rw, "ok")
	})

	s.Config.ErrorLog = nil
	for size := range 4 {
		req, err := http.NewRequestWithContext(t.Context(), "GET", s.URL, nil)
		if err != nil {
			t.Fatal(err)
		}

		req.Header.Set("Cookie", strings.Repeat("x", size<<15)) // sent in one or several writes
		resp, err := s.by.RoundTrip(req)
		if err != nil {
			t.Fatalf("a header of %d bytes: %v", size<<15, err)
		}

		body, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil || string(body) != "ok" {
			t.Errorf("a header of %d bytes: got %q %v, want no error and body ok", size<<15, body, err)
		}

		s.CloseClientConnections()
	}

	rude.Store(true)
	before := s.conns.Load()
	_, err := s.get(t.Context(), "GET", "/")
	if err == nil || !strings.Contains(err.Error(), "without an answer") {
		t.Errorf("got %v, want an error and %q in the error", err, "without an answer")
	}
	if n := s.conns.Load() - before; n != 1 {
		t.Errorf("%d connections for a server that closes them", n)
	}
}

// Some servers send status 408 before they close an idle connection. That isn't the response to
// the next request. On a new connection it is.
func TestRequestTimeoutOnIdleConnection(t *testing.T) {
	t.Parallel()

	idle := make(chan struct{})
	said := make(chan error)
	end := make(chan struct{})
	s := startCountingServer(t, func(rw http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/first" {
			rw.WriteHeader(http.StatusRequestTimeout)
			return
		}

		conn, _, err := http.NewResponseController(rw).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer conn.Close()

		_, err = io.WriteString(conn, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")
		<-idle
		_, more := io.WriteString(conn,
			"HTTP/1.1 408 Request Timeout\r\nContent-Length: 8\r\nConnection: close\r\n\r\nfarewell")
		said <- errors.Join(err, more)
		<-end
	})
	defer close(end)

	status, body := s.whole(t, "GET", "/first")
	if status != 200 || body != "ok" {
		t.Errorf("got %d %q, want status 200 and body ok", status, body)
	}

	close(idle)
	if err := <-said; err != nil {
		t.Fatal(err)
	}
	status, body = s.whole(t, "GET", "/second")
	switch {
	case status != http.StatusRequestTimeout:
		t.Errorf("status = %v, want %v", status, http.StatusRequestTimeout)
	case body != "":
		t.Errorf("body = %q, want none", body)
	case s.conns.Load() != 2:
		t.Errorf("s.conns = %v, want 2", s.conns.Load())
	}
}

// Cancelling a request returns at once and cancels it on the server, before the response and in
// the middle of it.
func TestCancelledRequests(t *testing.T) {
	t.Parallel()

	come := make(chan context.CancelFunc, 1)
	ended := make(chan string, 1)
	s := startCountingServer(t, func(rw http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/middle" {
			_, _ = io.WriteString(rw, "begun")
			_ = http.NewResponseController(rw).Flush()
		}

		(<-come)()
		<-r.Context().Done()
		ended <- r.URL.Path
	})

	for _, path := range []string{"/before", "/middle"} {
		ctx, cancel := context.WithCancel(t.Context())
		come <- cancel
		resp, err := s.get(ctx, "GET", path)
		if err == nil {
			_, err = io.ReadAll(resp.Body)
			resp.Body.Close()
		}

		if err == nil {
			t.Errorf("%s: there was a response", path)
		}
		if at := <-ended; at != path {
			t.Errorf("%s was cancelled instead of %s", at, path)
		}
	}
}

// A response header without an end is refused before it fills the memory.
func TestHugeHeaderIsRefused(t *testing.T) {
	t.Parallel()
	s := startCountingServer(t, func(rw http.ResponseWriter, _ *http.Request) {
		conn, _, err := http.NewResponseController(rw).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer conn.Close()

		_, err = io.WriteString(conn, "HTTP/1.1 200 OK\r\n")
		for i := 0; err == nil; i++ {
			_, err = fmt.Fprintf(conn, "X-%d: %s\r\n", i, strings.Repeat("x", 1000))
		}
	})

	_, err := s.get(t.Context(), "GET", "/")
	if err == nil || !strings.Contains(err.Error(), "too large") && !strings.Contains(err.Error(), "larger than") {
		t.Errorf("%v", err)
	}
}

// Concurrent requests get their own responses, even if some are cancelled.
func TestResponsesAreNotMixedUp(t *testing.T) {
	t.Parallel()

	s := startCountingServer(t, func(rw http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(rw, r.URL.Path) })
	var all sync.WaitGroup
	for i := range 16 {
		all.Go(func() {
			for n := range 100 {
				path := fmt.Sprintf("/%d/%d", i, n)
				ctx, cancel := context.WithCancel(t.Context())
				if n%5 == 0 {
					go cancel()
				}

				resp, err := s.get(ctx, "GET", path)
				if err == nil {
					var body []byte
					body, err = io.ReadAll(resp.Body)
					if err == nil && string(body) != path {
						t.Errorf("%s got the response of %s", path, body)
					}

					resp.Body.Close()
				}

				if err != nil && ctx.Err() == nil && !errors.Is(err, context.Canceled) {
					t.Errorf("%s: %v", path, err)
				}

				cancel()
			}
		})
	}

	all.Wait()
}
