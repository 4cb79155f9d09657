package sesam_test

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"bcm/agent/sesam/forward"
	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/pki"
)

// pipes are in-memory connections, so that the test's virtual clock applies.
type pipes struct {
	made   chan net.Conn
	closed chan struct{}
}

func (p *pipes) Dial(context.Context, string, string, uint16) (net.Conn, error) {
	near, far := net.Pipe()
	p.made <- far
	return near, nil
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case conn := <-p.made:
		return conn, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error {
	close(p.closed)
	return nil
}
func (p *pipes) Addr() net.Addr { return &net.TCPAddr{} }

// A response must start within a minute but may take any time to end. An idle connection is
// closed after a minute.
func TestResponseTimeouts(t *testing.T) {
	t.Parallel()
	shown := httptest.NewTLSServer(nil) // only its certificate is used
	shown.Close()
	synctest.Test(t, func(t *testing.T) {
		var open atomic.Int64
		p := &pipes{make(chan net.Conn), make(chan struct{})}
		s := &http.Server{
			Handler: demandingLogin(func(rw http.ResponseWriter, r *http.Request) {
				wait, err := time.ParseDuration(r.URL.Query().Get("first"))
				if err != nil {
					t.Error(err)
				}

				time.Sleep(wait)
				_, _ = io.WriteString(rw, "a")
				_ = http.NewResponseController(rw).Flush()

				if r.URL.Query().Has("second") {
					time.Sleep(time.Hour)
				}

				_, _ = io.WriteString(rw, "b")
			}),
			ConnState: func(_ net.Conn, state http.ConnState) {
				switch state {
				case http.StateNew:
					open.Add(1)
				case http.StateClosed:
					open.Add(-1)
				}
			},
			ReadHeaderTimeout: time.Hour,
		}

		config := shown.TLS.Clone()

		// a pipe has no buffer, and the client doesn't read tickets while it writes the request
		config.SessionTicketsDisabled = true
		go func() { _ = s.Serve(tls.NewListener(p, config)) }()
		defer s.Close()

		c := forward.NewForwarder("m1", p)
		defer c.Close(t.Context())

		by := c.Transport(fsm.ServerAccess{
			ID:          "v1",
			Address:     "https://v1:443",
			Via:         "n1",
			Fingerprint: pki.Fingerprint(shown.Certificate()),
		})

		ask := func(query string) (string, error) {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://v1:443/?"+query, nil)
			if err != nil {
				t.Fatal(err)
			}
			resp, err := by.RoundTrip(req)
			if err != nil {
				return "", err
			}
			defer resp.Body.Close()

			body, err := io.ReadAll(resp.Body)
			return string(body), err
		}

		for _, query := range []string{"first=0s", "first=99ms", "first=101ms", "first=59s", "first=59s&second"} {
			body, err := ask(query)
			if err != nil || body != "ab" {
				t.Errorf("%s: got %q %v, want no error and body ab", query, body, err)
			}
		}

		begin := time.Now()
		_, err := ask("first=2h")
		late, ok := errors.AsType[net.Error](err)
		switch {
		case !ok:
			t.Errorf("a response that does not start: got %v, want a net.Error", err)
		case !late.Timeout():
			t.Error("a response that does not start: late.Timeout() = false, want true")
		case time.Since(begin) > 61*time.Second:
			t.Errorf("a response that does not start: time.Since(begin) = %v, want at most %v",
				time.Since(begin), 61*time.Second)
		}

		body, err := ask("first=0s")
		if err != nil || body != "ab" {
			t.Errorf("after the timeout: got %q %v, want no error and body ab", body, err)
		}

		time.Sleep(3 * time.Hour)
		synctest.Wait()
		if n := open.Load(); n != 0 {
			t.Errorf("%d idle connections are open", n)
		}
	})
}

// unreachableHost connects to a host that doesn't answer.
type unreachableHost struct{}

func (unreachableHost) Dial(ctx context.Context, _, _ string, _ uint16) (net.Conn, error) {
	select {
	case <-time.After(3 * time.Second):
		return nil, errors.New("no answer")
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Concurrent requests to a server that doesn't answer fail together, not one after the other,
// and none waits beyond its own deadline.
func TestConcurrentLogins(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := forward.NewForwarder("m1", unreachableHost{})
		defer c.Close(t.Context())

		by := c.SessionTransport(fsm.ServerAccess{ID: "v1", Address: "https://v1:443", Via: "n1"})
		begin := time.Now()
		var all sync.WaitGroup
		for i := range 20 {
			all.Go(func() {
				ctx, cancel := context.WithTimeout(
					t.Context(),
					map[bool]time.Duration{true: time.Second, false: time.Minute}[i%2 == 0],
				)
				defer cancel()

				req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://v1:443/", nil)
				if err != nil {
					t.Error(err)
					return
				}

				resp, err := by.RoundTrip(req)
				if err == nil {
					resp.Body.Close()
				}
				took := time.Since(begin)
				switch {
				case !errors.Is(err, rest.ErrUnreachable):
					t.Errorf("request %d: got %v, want %v", i, err, rest.ErrUnreachable)
				case i%2 == 0 && took > time.Second:
					t.Errorf("request %d took %v, want at most 1s", i, took)
				case took > 5*time.Second:
					t.Errorf("request %d took %v, want at most 5s", i, took)
				}
			})
		}

		all.Wait()
	})
}
