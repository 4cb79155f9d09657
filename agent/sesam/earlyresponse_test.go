package sesam_test

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"testing"

	"bcm/agent/sesam/forward"
	"bcm/fsm"
)

// stoppedReader connects to a server that stops reading after the first part of a request.
type stoppedReader struct {
	at   string
	full chan struct{} // closed when the server stops reading
}

const firstPart = 64 << 10

func (s *stoppedReader) Dial(ctx context.Context, _, _ string, _ uint16) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.at)
	return &stoppedConn{Conn: conn, end: sync.OnceFunc(func() { close(s.full) })}, err
}

type stoppedConn struct {
	net.Conn
	n   int
	end func()
}

func (s *stoppedConn) Write(p []byte) (int, error) {
	if s.n += len(p); s.n > firstPart {
		s.end()
		// net/http's server waits for more of the request before it responds; closing tells it
		// that nothing follows.
		_ = s.Conn.(*net.TCPConn).CloseWrite()
		return 0, syscall.EPIPE
	}

	return s.Conn.Write(p)
}

// If a server refuses a large request and stops reading it, the client gets the response rather
// than the write error.
func TestResponseBeforeEndOfRequest(t *testing.T) {
	t.Parallel()

	way := &stoppedReader{full: make(chan struct{})}
	s := newFakeServer(t, letIn, demandingLogin(func(rw http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			<-way.full
			rw.WriteHeader(http.StatusRequestEntityTooLarge)
			_, _ = io.WriteString(rw, "too large")
		}
	}))

	way.at = s.Listener.Addr().String()
	sum := sha256.Sum256(s.Certificate().Raw)
	c := &forwardTest{
		server:    &server{t: t},
		Forwarder: forward.NewForwarder("m1", way),
		access: fsm.ServerAccess{
			ID:          "v1",
			Address:     s.URL,
			Via:         "n1",
			Fingerprint: hex.EncodeToString(sum[:]),
		},
	}

	body := io.MultiReader(strings.NewReader(strings.Repeat("x", 16*firstPart)))
	status, answer, err := c.ask(c.Transport(c.access), "POST", "/x", body)
	switch {
	case err != nil:
		t.Errorf("got %v, want no error", err)
	case status != http.StatusRequestEntityTooLarge:
		t.Errorf("status = %v, want %v", status, http.StatusRequestEntityTooLarge)
	case answer != "too large":
		t.Errorf("answer = %q, want %q", answer, "too large")
	}
}
