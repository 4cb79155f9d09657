package apitest

import (
	"io"
	"log"
	"net/http/httptest"
	"time"
)

// discardLogger returns a logger for HTTP servers whose errors belong to the test.
func discardLogger() *log.Logger { return log.New(io.Discard, "", 0) }

// Recorder is a response recorder that supports deadlines and records them.
type Recorder struct {
	*httptest.ResponseRecorder
	Reads, Writes []time.Time
}

// NewRecorder returns a recorder without an answer.
func NewRecorder() *Recorder { return &Recorder{ResponseRecorder: httptest.NewRecorder()} }

// SetReadDeadline records a deadline.
func (r *Recorder) SetReadDeadline(at time.Time) error {
	r.Reads = append(r.Reads, at)
	return nil
}

// SetWriteDeadline records a deadline.
func (r *Recorder) SetWriteDeadline(at time.Time) error {
	r.Writes = append(r.Writes, at)
	return nil
}

// Pattern is an endless stream of test data that does not repeat itself soon.
type Pattern struct{ n uint32 }

// Read fills b.
func (p *Pattern) Read(b []byte) (int, error) {
	for i := range b {
		p.n++
		b[i] = byte(p.n ^ p.n>>9)
	}
	return len(b), nil
}
