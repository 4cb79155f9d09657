package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// The bodies of requests and answers are wrapped to limit their bandwidth, to count their bytes, and to detect
// a server that has stalled.

// watchdog cancels an attempt that makes no progress. The total time of a transfer has no limit.
type watchdog struct {
	ctx    context.Context
	cancel context.CancelCauseFunc
	timer  *time.Timer
	stall  time.Duration
}

// ErrStalled is the cause of an error if the server neither sent nor accepted data for too long.
var ErrStalled = errors.New("the server didn't respond")

func newWatchdog(parent context.Context, stall time.Duration) *watchdog {
	ctx, cancel := context.WithCancelCause(parent)

	return &watchdog{
		ctx:    ctx,
		cancel: cancel,
		timer:  time.AfterFunc(stall, func() { cancel(fmt.Errorf("%w for %v", ErrStalled, stall)) }),
		stall:  stall,
	}
}

// pause stops the timer while the delay is on this side: reading the data to upload, waiting for the bandwidth
// limit, or waiting for the caller to read.
func (w *watchdog) pause() { w.timer.Stop() }

func (w *watchdog) resume() { w.timer.Reset(w.stall) }

func (w *watchdog) stop() {
	w.timer.Stop()
	w.cancel(nil)
}

// explain returns [ErrStalled] instead of err if the watchdog has cancelled the transfer.
func (w *watchdog) explain(err error) error {
	if cause := context.Cause(w.ctx); errors.Is(cause, ErrStalled) {
		return cause
	}

	return err
}

// uploadBody is the body of a request. It limits the bandwidth and counts the bytes sent.
type uploadBody struct {
	source *io.SectionReader
	watch  *watchdog
	limit  *rate.Limiter

	mutex     sync.Mutex
	sent      int64
	sourceErr error
	finished  bool
}

func (b *uploadBody) Read(buffer []byte) (int, error) {
	n, err := b.readSource(portion(buffer, b.limit))
	if waitErr := waitFor(b.watch.ctx, b.limit, n); waitErr != nil {
		return 0, waitErr
	}

	b.mutex.Lock()
	defer b.mutex.Unlock()

	if !b.finished {
		b.watch.resume()
	}

	return n, err
}

func (b *uploadBody) readSource(buffer []byte) (int, error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()

	switch {
	case b.sent == b.source.Size():
		return 0, io.EOF
	case b.finished:
		return 0, io.ErrClosedPipe
	}

	b.watch.pause()

	n, err := b.source.Read(buffer)
	b.sent += int64(n)

	if err != nil && b.sent < b.source.Size() {
		b.sourceErr = fmt.Errorf("reading the data to upload, after %d of %d bytes: %w", b.sent, b.source.Size(), err)
		return n, b.sourceErr
	}

	return n, err
}

// finish stops all later reads of the source. If the server answers early, the HTTP transport may still be
// reading the body.
func (b *uploadBody) finish() (sent int64, sourceErr error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()

	b.finished = true

	return b.sent, b.sourceErr
}

// downloadBody is the body of an answer. It limits the bandwidth and counts the bytes received.
type downloadBody struct {
	source   io.ReadCloser
	watch    *watchdog
	limit    *rate.Limiter
	onClose  func(received int64)
	received int64
}

func (b *downloadBody) Read(buffer []byte) (int, error) {
	b.watch.resume()
	n, err := b.source.Read(portion(buffer, b.limit))
	b.watch.pause()

	b.received += int64(n)

	if err != nil && !errors.Is(err, io.EOF) {
		return n, b.watch.explain(err)
	}
	if waitErr := waitFor(b.watch.ctx, b.limit, n); waitErr != nil {
		return n, waitErr
	}

	return n, err
}

func (b *downloadBody) Close() error {
	defer b.watch.stop()

	b.onClose(b.received)
	b.received = 0

	return b.source.Close()
}
