package main

import (
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// requestLog counts the requests and keeps the latest ones, so that tests can detect unwanted
// requests.
type requestLog struct {
	total     atomic.Int64
	bytesSent atomic.Int64 // in the bodies of responses
	mu        sync.Mutex
	entries   []loggedRequest
	next      int
}

type loggedRequest struct {
	At     time.Time `json:"at"`
	Method string    `json:"method"`
	Path   string    `json:"path"`
	User   string    `json:"user"`
	Status int       `json:"status"`
	Fault  string    `json:"fault"`
}

const requestLogLength = 2000

func newRequestLog() *requestLog {
	return &requestLog{entries: make([]loggedRequest, 0, requestLogLength)}
}

func (rec *requestLog) add(at time.Time, r *http.Request, user string, status int, fault string) {
	rec.total.Add(1)
	e := loggedRequest{
		At:     at,
		Method: r.Method,
		Path:   r.URL.Path,
		User:   user,
		Status: status,
		Fault:  fault,
	}

	rec.mu.Lock()
	defer rec.mu.Unlock()

	if len(rec.entries) < requestLogLength {
		rec.entries = append(rec.entries, e)
		return
	}

	rec.entries[rec.next] = e
	rec.next = (rec.next + 1) % requestLogLength
}

// list returns the latest requests, oldest first.
func (rec *requestLog) list() []loggedRequest {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	return append(append([]loggedRequest{}, rec.entries[rec.next:]...), rec.entries[:rec.next]...)
}

// countingWriter counts the bytes in the body of a response.
type countingWriter struct {
	http.ResponseWriter
	count *atomic.Int64
}

func (w countingWriter) Write(p []byte) (int, error) {
	n, err := w.ResponseWriter.Write(p)
	w.count.Add(int64(n))
	return n, err
}

// Unwrap lets [http.ResponseController] flush the response.
func (w countingWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
