package revocation

import (
	"context"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"
)

// Interval is how often the right to an open request is checked. Waiting for changes of the state
// would not be enough, because tokens also expire.
const Interval = 250 * time.Millisecond

// Check returns an error if the request is no longer allowed. active reports whether the request
// has transferred data since the last check. A Check runs concurrently with the handler.
type Check func(active bool) error

// Watch checks the right to one request until the request ends. After a failed check it cancels the
// request's context, and reading the request and writing the response fail.
type Watch struct {
	request *http.Request
	inner   http.ResponseWriter
	control *http.ResponseController
	check   Check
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

// Start watches a request. The handler must use [Watch.Writer] and [Watch.Request] from then on,
// and call [Watch.End] before it returns. rw must hold back the status until the first write.
func Start(rw http.ResponseWriter, r *http.Request, check Check) *Watch {
	ctx, cancel := context.WithCancel(r.Context())
	w := &Watch{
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

	w.timer = time.AfterFunc(Interval, w.tick)

	return w
}

// Writer returns the writer for the response. It fails after the request was revoked.
func (w *Watch) Writer() http.ResponseWriter { return &writer{w.inner, w} }

// Request returns the request. Its context ends and its body fails after it was revoked.
func (w *Watch) Request() *http.Request { return w.request }

// StopAfterUpload ends the checks when the body has arrived. It is for requests that may take away
// their own right, and must then still be completed.
func (w *Watch) StopAfterUpload() {
	if b, ok := w.request.Body.(*body); ok {
		b.stopAtEnd = true
	}
}

func (w *Watch) tick() {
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
		w.timer.Reset(Interval)
	default:
		w.revoke(err)
	}
}

// revoke interrupts whatever the handler is waiting for. The caller holds the lock. Errors of
// deadlines are ignored, because only the recorders of tests don't support them.
func (w *Watch) revoke(reason error) {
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

func (w *Watch) stop() {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.stopped = true
	w.timer.Stop()
}

// End stops watching. If the request was revoked before its response began, End returns the reason,
// and the caller sends it as the response. A response that was cut short is aborted, so that the
// client can't take it for complete.
func (w *Watch) End() error {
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
func (w *Watch) resetHeader() {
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
func (w *Watch) abort() {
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
