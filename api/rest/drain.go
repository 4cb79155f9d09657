package rest

import (
	"errors"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// These limit how long the rest of a request is read after the answer.
const (
	DrainTimeout      = time.Second
	drainTimeoutHTTP2 = 100 * time.Millisecond // the client has the answer already
)

// drain reads the rest of a request body after the answer. A client whose connection is closed
// while it is still sending may never read the answer. drain flushes the answer first, which
// suppresses the 100 Continue response: the client need not send a body that nobody wants.
func drain(control *http.ResponseController, body io.Reader, timeout time.Duration) {
	if control.Flush() == nil && control.SetReadDeadline(time.Now().Add(timeout)) == nil {
		_, _ = io.Copy(io.Discard, body) // the request ends here in any case
	}
}

// trackedBody records whether the body was read to its end.
type trackedBody struct {
	io.ReadCloser
	reading sync.Mutex // a transport may still be reading while drain does
	ended   atomic.Bool
}

func (b *trackedBody) Read(p []byte) (int, error) {
	b.reading.Lock()
	defer b.reading.Unlock()

	n, err := b.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) {
		b.ended.Store(true)
	}

	return n, err
}

// withDrain drains requests that h answers before it has read their body. With HTTP/2, net/http
// resets such a stream, and curl, for example, then reports an error instead of the answer. With
// HTTP/1, net/http drains by itself, except when it closes the connection after the answer.
func withDrain(h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength == 0 {
			h(w, r)
			return
		}

		body := &trackedBody{ReadCloser: r.Body}
		own := r.WithContext(r.Context()) // net/http needs the original body in r
		own.Body = body
		h(w, own)

		switch {
		case body.ended.Load():
		case r.ProtoMajor > 1:
			drain(http.NewResponseController(w), body, drainTimeoutHTTP2)
		case r.Close || w.Header().Get("Connection") == "close":
			drain(http.NewResponseController(w), body, DrainTimeout)
		}
	}
}
