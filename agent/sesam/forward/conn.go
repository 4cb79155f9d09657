package forward

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"time"
)

// Limits for responses.
const (
	maxHeaderSize    = 1 << 20                // bytes of the response header
	cancelWatchDelay = 100 * time.Millisecond // responses that start sooner need no watch for a cancelled request
)

// directConn is a connection to a server. It serves one request at a time.
type directConn struct {
	*tls.Conn
	in        *bufio.Reader
	out       *bufio.Writer
	pool      *directTransport
	state     tls.ConnectionState
	idleSince time.Time // when it became idle; zero before its first request has ended

	// State of the current request:
	ctx             context.Context //nolint:containedctx // lives exactly as long as the request
	responseTimeout time.Duration   // limit for the start of the response
	stopCancelWatch func() bool     // stops the watch that closes the connection when ctx ends; nil if there is none
	readLimit       int64           // bytes that may still be received
}

func newDirectConn(conn *tls.Conn, pool *directTransport) *directConn {
	w := &directConn{Conn: conn, pool: pool, state: conn.ConnectionState()}
	w.in, w.out = bufio.NewReaderSize(w, pool.ReadBufferSize), bufio.NewWriter(w)
	return w
}

// roundTrip sends a request and reads the response header. The connection becomes idle when the
// body has been read to its end.
func (w *directConn) roundTrip(req *http.Request, timeout time.Duration) (*http.Response, error) {
	w.ctx = req.Context()
	w.responseTimeout = timeout
	w.stopCancelWatch = nil
	w.readLimit = maxHeaderSize
	if err := w.SetReadDeadline(time.Now().Add(cancelWatchDelay)); err != nil {
		return nil, fmt.Errorf("%w: %w", errNoResponse, err)
	}
	if err := req.Write(w.out); err != nil {
		return nil, err
	}
	if err := w.out.Flush(); err != nil {
		return nil, err
	}

	if _, err := w.in.Peek(1); isTimeout(err) {
		return nil, err
	} else if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoResponse, err)
	}

	resp, err := w.readHeader(req)
	if err != nil {
		return nil, err
	}
	// Some servers send this response before they close an idle connection.
	if resp.StatusCode == http.StatusRequestTimeout && !w.idleSince.IsZero() {
		return nil, fmt.Errorf("%w: it closed an idle connection", errNoResponse)
	}

	w.readLimit = math.MaxInt64
	if resp.ContentLength < 0 || resp.ContentLength > int64(w.in.Buffered()) {
		w.watchCancel(time.Time{})
	}

	resp.TLS = &w.state
	resp.Body = &responseBody{
		ReadCloser: resp.Body,
		directConn: w,
		closeAfter: resp.Close || resp.StatusCode == http.StatusSwitchingProtocols,
	}

	return resp, nil
}

// readHeader reads the response header, skipping interim responses.
func (w *directConn) readHeader(req *http.Request) (*http.Response, error) {
	for {
		resp, err := http.ReadResponse(w.in, req)
		if err != nil || resp.StatusCode >= http.StatusOK || resp.StatusCode == http.StatusSwitchingProtocols {
			return resp, err
		}
	}
}

// Read is called by the buffered reader.
func (w *directConn) Read(p []byte) (int, error) {
	if w.readLimit <= 0 {
		return 0, fmt.Errorf("the head of the answer is larger than %d bytes", maxHeaderSize)
	}

	n, err := w.Conn.Read(p[:min(int64(len(p)), w.readLimit)])
	if n == 0 && w.stopCancelWatch == nil && isTimeout(err) {
		w.watchCancel(time.Now().Add(w.responseTimeout))
		n, err = w.Conn.Read(p[:min(int64(len(p)), w.readLimit)])
	}

	w.readLimit -= int64(n)
	return n, err
}

// Write is called by the buffered writer. A large header takes several calls.
func (w *directConn) Write(p []byte) (int, error) {
	n, err := w.Conn.Write(p)
	if err != nil {
		err = fmt.Errorf("%w: %w", errNoResponse, err)
	}
	return n, err
}

func isTimeout(err error) bool {
	timeout, ok := errors.AsType[net.Error](err)
	return ok && timeout.Timeout()
}

// watchCancel sets the read deadline and makes sure that the connection is closed when the request
// is cancelled.
func (w *directConn) watchCancel(until time.Time) {
	if err := w.SetReadDeadline(until); err != nil {
		return // the connection is closed; the next read reports that
	}
	if w.stopCancelWatch == nil {
		w.stopCancelWatch = context.AfterFunc(w.ctx, w.abort)
	}
}

// discard closes the connection. The error doesn't matter, as the connection isn't used again.
func (w *directConn) discard() { _ = w.Close() }

// abort closes the connection without a TLS close_notify. A server might answer that by ending
// its response, and the truncated response would look complete.
func (w *directConn) abort() { _ = w.NetConn().Close() }

// release returns the connection to the pool if it can be used again.
func (w *directConn) release(last bool) {
	stopped := w.stopCancelWatch == nil || w.stopCancelWatch()
	if !stopped || last || w.in.Buffered() > 0 {
		w.discard()
		return
	}

	w.ctx = nil
	w.pool.putIdle(w)
}

// responseBody is the body of a response.
type responseBody struct {
	io.ReadCloser
	directConn *directConn // nil after the body was read or closed
	closeAfter bool        // the connection can't be used again
}

func (r *responseBody) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) && r.directConn != nil {
		r.directConn.release(r.closeAfter)
		r.directConn = nil
	}

	return n, err
}

// Close closes the connection unless the body was read to its end.
func (r *responseBody) Close() error {
	if r.directConn == nil {
		return nil
	}
	defer func() { r.directConn = nil }()
	if r.directConn.stopCancelWatch != nil {
		r.directConn.stopCancelWatch()
	}

	return r.directConn.Close()
}
