package rest

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
)

// response holds back the status until the first write or flush. Until then, an error can still
// replace the answer that a handler has prepared.
type response struct {
	http.ResponseWriter
	status     int
	headerSent bool
	bodyBegun  bool
}

var errBodyBegun = errors.New("the connection can't be taken over after the response body has begun")

// WriteHeader sets the status, unless it has been sent.
func (r *response) WriteHeader(status int) {
	if status > 0 && !r.headerSent {
		r.status = status
	}
}

// sendHeader sends the status and the headers, unless they have been sent.
func (r *response) sendHeader() {
	if !r.headerSent {
		r.headerSent = true
		r.ResponseWriter.WriteHeader(r.status)
	}
}

// Write implements [io.Writer].
func (r *response) Write(p []byte) (int, error) {
	r.sendHeader()

	n, err := r.ResponseWriter.Write(p)
	if n > 0 {
		r.bodyBegun = true
	}

	return n, err
}

// Flush implements [http.Flusher].
func (r *response) Flush() {
	r.sendHeader()
	_ = http.NewResponseController(r.ResponseWriter).Flush() // the next write reports the error
}

// Hijack implements [http.Hijacker].
func (r *response) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	if r.bodyBegun {
		return nil, nil, errBodyBegun
	}

	conn, buffers, err := http.NewResponseController(r.ResponseWriter).Hijack()
	if err == nil {
		r.headerSent = true
	}

	return conn, buffers, err
}

// Unwrap lets an [http.ResponseController] set deadlines.
func (r *response) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// SetHeader sets a header of the response.
func (c *Call) SetHeader(name, value string) { c.Writer.Header().Set(name, value) }

// SendText answers with a status and plain text.
func (c *Call) SendText(status int, text string) {
	c.SetHeader("Content-Type", "text/plain; charset=utf-8")
	c.Writer.WriteHeader(status)
	_, _ = io.WriteString(c.Writer, text) // it fails only if the client has disconnected
}
