package rest

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
)

// An open request ends when its user loses the right to it.
//
// A [RevocationWatch] sits between the handler and the connection, so handlers need no checks of their own.
// It also ends a request that is blocked because the client has stopped reading or sending.

// writer passes a response on until the request is revoked.
type writer struct {
	http.ResponseWriter
	watch *RevocationWatch
}

// guardWrite calls write, unless the request has been revoked.
func (w *RevocationWatch) guardWrite(write func() error) error {
	w.mu.Lock()
	if w.reason != nil {
		defer w.mu.Unlock()
		w.truncated = true

		return w.reason
	}

	w.responseStarted, w.transferred = true, true
	w.writes++
	w.mu.Unlock()

	defer func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.writes--
	}()

	return write()
}

func (w *writer) Write(p []byte) (n int, err error) {
	err = w.watch.guardWrite(func() (err error) {
		n, err = w.ResponseWriter.Write(p)
		return err
	})

	return n, err
}

func (w *writer) Flush() { _ = w.FlushError() }

// FlushError lets [http.ResponseController.Flush] report that the request was revoked.
func (w *writer) FlushError() error { return w.watch.guardWrite(w.watch.control.Flush) }

// Hijack hands over the connection. The watch closes it when the request is revoked.
func (w *writer) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	w.watch.mu.Lock()
	defer w.watch.mu.Unlock()

	if w.watch.reason != nil {
		return nil, nil, w.watch.reason
	}

	conn, buffers, err := w.watch.control.Hijack()
	if err == nil {
		w.watch.hijacked = conn
	}

	return conn, buffers, err
}

// Unwrap lets an [http.ResponseController] set deadlines.
func (w *writer) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// body passes the body of a request on until the request is revoked.
type body struct {
	io.ReadCloser
	watch     *RevocationWatch
	remaining int64 // bytes; negative if the length is unknown
	stopAtEnd bool  // the checks end with the body
}

func (b *body) Read(p []byte) (int, error) {
	w := b.watch
	if err := w.countRead(1); err != nil {
		return 0, err
	}

	n, err := b.ReadCloser.Read(p)
	b.remaining -= int64(n)
	if b.stopAtEnd && (b.remaining == 0 || errors.Is(err, io.EOF)) {
		w.stop()
	}

	if revoked := w.countRead(-1); revoked != nil {
		return 0, revoked
	}

	return n, err
}

// countRead records the start (1) or the end (-1) of a read. It returns an error if the request has
// been revoked.
func (w *RevocationWatch) countRead(change int) error {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.reads += change
	w.transferred = true

	return w.reason
}

// revocationInterval is how often the right to an open request is checked. Waiting for changes of the state
// would not be enough, because tokens also expire.
const revocationInterval = 250 * time.Millisecond

// revocationCheck returns an error if the request is no longer allowed. active reports whether the request
// has transferred data since the last check. A Check runs concurrently with the handler.
type revocationCheck func(active bool) error

// RevocationWatch checks the right to one request until the request ends. After a failed check it cancels the
// request's context, and reading the request and writing the response fail.
type RevocationWatch struct {
	request *http.Request
	inner   http.ResponseWriter
	control *http.ResponseController
	check   revocationCheck
	cancel  context.CancelFunc

	mu              sync.Mutex
	timer           *time.Timer
	stopped         bool
	reason          error // why the request was revoked
	transferred     bool
	reads           int  // in progress
	writes          int  // in progress
	responseStarted bool // a part of the response has been passed on
	truncated       bool // a part of the response has been held back
	hijacked        net.Conn
}

// watchRevocation watches a request. The handler must use the watch's Writer and Request from then on,
// and call [RevocationWatch.End] before it returns. rw must hold back the status until the first write.
func watchRevocation(rw http.ResponseWriter, r *http.Request, check revocationCheck) *RevocationWatch {
	ctx, cancel := context.WithCancel(r.Context())
	w := &RevocationWatch{
		request: r.WithContext(ctx),
		inner:   rw,
		control: http.NewResponseController(rw),
		check:   check,
		cancel:  cancel,
	}

	if r.ContentLength != 0 {
		w.request.Body = &body{
			ReadCloser: r.Body,
			watch:      w,
			remaining:  r.ContentLength,
		}
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	w.timer = time.AfterFunc(revocationInterval, w.tick)

	return w
}

// Writer returns the writer for the response. It fails after the request was revoked.
func (w *RevocationWatch) Writer() http.ResponseWriter { return &writer{w.inner, w} }

// Request returns the request. Its context ends and its body fails after it was revoked.
func (w *RevocationWatch) Request() *http.Request { return w.request }

// StopAfterUpload ends the checks when the body has arrived. It is for requests that may take away
// their own right, and must then still be completed.
func (w *RevocationWatch) StopAfterUpload() {
	if b, ok := w.request.Body.(*body); ok {
		b.stopAtEnd = true
	}
}

func (w *RevocationWatch) tick() {
	w.mu.Lock()
	active := w.transferred
	w.transferred = false
	w.mu.Unlock()

	err := w.check(active)

	w.mu.Lock()
	defer w.mu.Unlock()

	switch {
	case w.stopped: // the connection may already serve another request
	case err == nil:
		w.timer.Reset(revocationInterval)
	default:
		w.revoke(err)
	}
}

// revoke interrupts whatever the handler is waiting for. The caller holds the lock. Errors of
// deadlines are ignored, because only the recorders of tests don't support them.
func (w *RevocationWatch) revoke(reason error) {
	w.reason = reason
	w.cancel()

	if w.hijacked != nil {
		resetConn(w.hijacked)
		return
	}

	if w.reads > 0 {
		_ = w.control.SetReadDeadline(expiredDeadline())
	}

	if w.writes > 0 {
		w.truncated = true
		_ = w.control.SetWriteDeadline(expiredDeadline())
	}
}

func expiredDeadline() time.Time { return time.Unix(1, 0) }

func (w *RevocationWatch) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.stopped = true
	w.timer.Stop()
}

// End stops watching. If the request was revoked before its response began, End returns the reason,
// and the caller sends it as the response. A response that was cut short is aborted, so that the
// client can't take it for complete.
func (w *RevocationWatch) End() error {
	w.stop()
	w.cancel()

	w.mu.Lock()
	defer w.mu.Unlock()

	switch {
	case w.reason == nil || w.hijacked != nil:
	case !w.responseStarted:
		w.resetHeader()
		return w.reason
	case w.truncated:
		w.abort()
	}

	return nil
}

// resetHeader removes the headers that describe the response that the handler wanted to send.
func (w *RevocationWatch) resetHeader() {
	h := w.inner.Header()
	for name := range h {
		if strings.HasPrefix(name, "Content-") && name != "Content-Security-Policy" {
			delete(h, name)
		}
	}

	h.Del("ETag")
	h.Del("Retry-After")

	if w.request.ContentLength != 0 {
		h.Set("Connection", "close") // an interrupted read leaves the connection unusable
	}
}

// abort resets the stream of HTTP/2, or the connection of HTTP/1.
func (w *RevocationWatch) abort() {
	_ = w.control.SetWriteDeadline(expiredDeadline())

	// The API's writer refuses to give up a connection after the response has begun.
	wrapper, ok := w.inner.(interface{ Unwrap() http.ResponseWriter })
	if !ok {
		return
	}
	if conn, _, err := http.NewResponseController(wrapper.Unwrap()).Hijack(); err == nil {
		resetConn(conn)
	}
}

// resetConn closes a connection and discards its unsent data. After a normal close, the kernel
// would still deliver several megabytes to a slow reader.
func resetConn(conn net.Conn) {
	if secure, ok := conn.(interface{ NetConn() net.Conn }); ok {
		conn = secure.NetConn()
	}
	if tcp, ok := conn.(interface{ SetLinger(seconds int) error }); ok {
		_ = tcp.SetLinger(0)
	}

	_ = conn.Close()
}
