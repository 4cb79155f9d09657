package rest

import (
	"context"
	"crypto/x509"
	"errors"
	"io"
	"net/http"
	"time"
)

// Meter measures calls that follow each other.
type Meter struct {
	MaxBytes int64         // of all responses together; 0 means no limit
	Timeout  time.Duration // of each call, in place of the client's
	OnRow    func(Object)  // sees each row of a list before its reader; may be nil

	Calls       int
	Bytes       int64
	Rows        int           // of lists
	Skipped     int           // rows that were not understood
	ClockOffset time.Duration // by which the server's clock is ahead

	// Of the last call:
	Path        string
	Status      int // 0 without a response
	Date        time.Time
	Certificate *x509.Certificate
}

// ErrMaxBytes means that the responses have exceeded [Meter.MaxBytes].
var ErrMaxBytes = errors.New("the responses are too long to be read now")

type meterKey struct{}

// Watch returns a context whose calls are measured.
func (m *Meter) Watch(ctx context.Context) context.Context {
	return context.WithValue(ctx, meterKey{}, m)
}

// MeterOf returns the meter of a context, or a new one.
func MeterOf(ctx context.Context) *Meter {
	if m, ok := ctx.Value(meterKey{}).(*Meter); ok {
		return m
	}
	return &Meter{}
}

// do sends a request, and measures its response.
func (m *Meter) do(client http.Client, req *http.Request) (*http.Response, error) {
	if m.Timeout > 0 {
		client.Timeout = m.Timeout
	}

	m.Calls++
	m.Path, m.Status = req.URL.Path, 0
	resp, err := client.Do(req)
	if err != nil {
		return nil, err
	}

	if at, err := http.ParseTime(resp.Header.Get("Date")); err == nil {
		m.Date, m.ClockOffset = at, time.Until(at)
	}
	if resp.TLS != nil {
		m.Certificate = resp.TLS.PeerCertificates[0]
	}

	m.Status = resp.StatusCode
	resp.Body = meteredBody{resp.Body, m}
	return resp, nil
}

type meteredBody struct {
	io.ReadCloser
	meter *Meter
}

func (b meteredBody) Read(p []byte) (int, error) {
	if b.meter.MaxBytes > 0 && b.meter.Bytes >= b.meter.MaxBytes {
		return 0, ErrMaxBytes
	}

	n, err := b.ReadCloser.Read(p)
	b.meter.Bytes += int64(n)
	return n, err
}
