package forward

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"slices"
	"sync"
	"time"
)

// directTransport sends GET and HEAD requests, and reads and writes the connection in the
// caller's goroutine. http.Transport passes each request and response between goroutines, which
// costs a fifth of the time of a small request. Requests with a body and upgrades use the embedded
// http.Transport, which also has the settings for connections.
type directTransport struct {
	*http.Transport

	mu             sync.Mutex
	idle           []*directConn // most recently used last
	pruneScheduled bool
	closed         bool // keeps no connections any more
}

// errNoResponse says that a connection ended before an answer began.
var errNoResponse = errors.New("the server closed the connection without an answer")

// RoundTrip sends one request. Like http.Transport, it repeats the request if a pooled
// connection turns out to be closed. It skips interim responses.
func (s *directTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	readOnly := req.Method == http.MethodGet || req.Method == http.MethodHead
	hasBody := req.Body != nil && req.Body != http.NoBody
	if !readOnly || hasBody || req.Header["Upgrade"] != nil {
		return s.Transport.RoundTrip(req)
	}

	for {
		w := s.takeIdle()
		pooled := w != nil
		if !pooled {
			var err error
			if w, err = s.open(req.Context(), req.URL.Host, req.URL.Hostname()); err != nil {
				return nil, err
			}
		}

		trace := httptrace.ContextClientTrace(req.Context())
		if trace != nil && trace.GotConn != nil {
			trace.GotConn(httptrace.GotConnInfo{Conn: w.Conn, Reused: pooled})
		}

		resp, err := w.roundTrip(req, s.ResponseHeaderTimeout)
		if err == nil {
			return resp, nil
		}

		w.discard()
		if !pooled || !errors.Is(err, errNoResponse) || req.Context().Err() != nil {
			return nil, err
		}
	}
}

// open connects to a server.
func (s *directTransport) open(ctx context.Context, address, host string) (*directConn, error) {
	if _, _, err := net.SplitHostPort(address); err != nil {
		address = net.JoinHostPort(host, "443")
	}

	conn, err := s.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}

	config := s.TLSClientConfig.Clone()
	config.ServerName = host
	secure := tls.Client(conn, config)
	ctx, cancel := context.WithTimeout(ctx, s.TLSHandshakeTimeout)
	defer cancel()

	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("TLS: %w", err), conn.Close())
	}

	return newDirectConn(secure, s), nil
}

// takeIdle removes a connection from the pool, nil if there is none.
func (s *directTransport) takeIdle() *directConn {
	s.mu.Lock()
	defer s.mu.Unlock()

	last := len(s.idle) - 1
	if last < 0 {
		return nil
	}

	w := s.idle[last]
	s.idle = slices.Delete(s.idle, last, last+1)
	return w
}

// putIdle returns an idle connection to the pool.
func (s *directTransport) putIdle(w *directConn) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.closed || len(s.idle) >= s.MaxIdleConnsPerHost {
		w.discard()
		return
	}

	w.idleSince = time.Now()
	s.idle = append(s.idle, w)
	if !s.pruneScheduled {
		s.pruneScheduled = true
		time.AfterFunc(s.IdleConnTimeout, s.prune)
	}
}

// prune closes connections that have been idle for too long.
func (s *directTransport) prune() {
	s.mu.Lock()
	defer s.mu.Unlock()

	expired := slices.IndexFunc(s.idle, func(w *directConn) bool {
		return time.Since(w.idleSince) < s.IdleConnTimeout
	})
	if expired < 0 {
		expired = len(s.idle)
	}

	for _, w := range s.idle[:expired] {
		w.discard()
	}

	s.idle = slices.Delete(s.idle, 0, expired)
	s.pruneScheduled = len(s.idle) > 0
	if s.pruneScheduled {
		time.AfterFunc(s.IdleConnTimeout-time.Since(s.idle[0].idleSince), s.prune)
	}
}

// shutdown closes idle connections, and all others once they become idle.
func (s *directTransport) shutdown() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()

	s.closeIdle()
}

func (s *directTransport) closeIdle() {
	s.CloseIdleConnections()
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, w := range s.idle {
		w.discard()
	}

	s.idle = nil
}
