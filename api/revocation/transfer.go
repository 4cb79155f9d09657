package revocation

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
)

// writer passes a response on until the request is revoked.
type writer struct {
	http.ResponseWriter
	watch *Watch
}

// guardWrite calls write, unless the request has been revoked.
func (w *Watch) guardWrite(write func() error) error {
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
	watch     *Watch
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
func (w *Watch) countRead(change int) error {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.reads += change
	w.transferred = true

	return w.reason
}
