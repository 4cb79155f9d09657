package proxy

import (
	"errors"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const (
	idleTimeout    = 2 * time.Minute // for each read from the client and each write to it
	bufferSize     = 64 << 10
	httpBufferSize = 2 << 10 // bytes that net/http buffers before it writes to the connection
)

// streamBody is a request body of any size, for which only each single read has a timeout.
type streamBody struct {
	source     io.Reader
	control    *http.ResponseController
	closed     atomic.Bool
	bytesRead  atomic.Int64
	failed     atomic.Bool
	incomplete atomic.Bool // the client may still send more of the body

	transfer       *transfer // nil unless the request is for a server
	keepsBeginning bool

	mu       sync.Mutex
	released bool
	kept     []byte
}

// beginning returns the first bytes that were read, if the body keeps them.
func (b *streamBody) beginning() []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.kept
}

// setDeadline bounds the next read. After release it does nothing: the connection may
// already serve the next request. It ignores errors, because the server of a test may not
// support deadlines.
func (b *streamBody) setDeadline(at time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.released {
		_ = b.control.SetReadDeadline(at)
	}
}

// release must be called before the handler returns. A transport may go on reading the body
// after that, and setting a deadline on a finished HTTP/2 response panics.
func (b *streamBody) release() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.released = true
}

func (b *streamBody) Read(p []byte) (int, error) {
	if b.closed.Load() {
		return 0, http.ErrBodyReadAfterClose
	}

	b.setDeadline(time.Now().Add(idleTimeout))
	n, err := b.source.Read(p)
	b.setDeadline(time.Time{}) // the client may pause while the server processes this part
	b.bytesRead.Add(int64(n))
	b.transfer.moved()
	if b.keepsBeginning {
		b.mu.Lock()
		b.kept = append(b.kept, p[:min(n, maxAuditedBody-len(b.kept))]...)
		b.mu.Unlock()
	}

	ended := errors.Is(err, io.EOF)
	b.failed.Store(err != nil && !ended)

	if ended {
		b.incomplete.Store(false)
	}

	return n, err
}

// Close leaves the client's body open. Closing that would wait for its rest without a timeout, and
// hold the answer back. The HTTP server closes it after the answer.
func (b *streamBody) Close() error {
	b.closed.Store(true)
	return nil
}

// streamWriter is a response of any size, for which only each single write has a timeout.
type streamWriter struct {
	http.ResponseWriter
	control      *http.ResponseController
	body         *streamBody
	bytesWritten int64
}

// WriteHeader begins the response. If the client is still sending its request, the connection
// is closed after the response: in full-duplex mode net/http does not skip the rest of the
// body, and would read it as the next request.
func (w *streamWriter) WriteHeader(status int) {
	if status >= http.StatusOK && w.body.incomplete.Load() {
		w.Header().Set("Connection", "close")
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *streamWriter) Write(p []byte) (int, error) {
	w.body.transfer.moved()
	if w.bytesWritten+int64(len(p)) <= httpBufferSize { // can't block, and setting deadlines costs time
		n, err := w.ResponseWriter.Write(p)
		w.bytesWritten += int64(n)
		return n, err
	}

	_ = w.control.SetWriteDeadline(time.Now().Add(idleTimeout))
	n, err := w.ResponseWriter.Write(p)
	_ = w.control.SetWriteDeadline(time.Time{}) // the server may pause before the next part
	w.bytesWritten += int64(n)

	return n, err
}

// Unwrap lets an [http.ResponseController] flush or hijack the connection.
func (w *streamWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// startStreaming replaces the HTTP server's timeouts for a whole request by timeouts for each read
// and write. It also enables full duplex: otherwise net/http discards a part of the request body as
// soon as the response begins.
func startStreaming(to http.ResponseWriter, r *http.Request, t *transfer) (*streamWriter, *http.Request, *streamBody) {
	control := http.NewResponseController(to)
	body := &streamBody{source: r.Body, control: control, transfer: t}
	w := &streamWriter{
		ResponseWriter: to,
		control:        control,
		body:           body,
	}

	if r.ContentLength == 0 {
		body.setDeadline(time.Time{})
		return w, r, body
	}

	_ = control.EnableFullDuplex() // fails with HTTP/2, which is always full duplex
	body.incomplete.Store(r.ProtoMajor == 1)
	r = r.WithContext(r.Context())
	r.Body = body

	return w, r, body
}

// bufferPool reuses the buffers for copying. It implements [httputil.BufferPool].
type bufferPool struct{ sync.Pool }

func (p *bufferPool) Get() []byte {
	if b, ok := p.Pool.Get().(*[bufferSize]byte); ok {
		return b[:]
	}
	return make([]byte, bufferSize)
}

func (p *bufferPool) Put(b []byte) { p.Pool.Put((*[bufferSize]byte)(b)) }
