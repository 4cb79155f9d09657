package blob

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/stall"
	"bcm/internal/backoff"
)

// retry calls try until it succeeds, fails with a final error, or the storage has been
// unavailable for longer than Options.OutageTimeout. Each attempt uses the next URL.
func (c *Client) retry(ctx context.Context, operation string, try func(ctx context.Context, base string) error) error {
	began := time.Now()
	var failed time.Time // time of the first failure
	endWait := func() {}
	defer func() { endWait() }()

	for attempt := 0; ; attempt++ {
		if attempt == 1 {
			ctx = context.WithValue(ctx, retryKey{}, true)
		}

		err := try(ctx, c.urls[attempt%len(c.urls)])
		if err == nil || !isTemporary(err) {
			stall.Of(ctx).Moved()
			c.outageLog.available(c.opt.Log)
			if err != nil {
				err = fmt.Errorf("%s: %w", operation, err)
			}
			return err
		}

		if ctx.Err() != nil {
			return fmt.Errorf("%s: %w", operation, context.Cause(ctx))
		}

		c.outageLog.unavailable(c.opt.Log, operation, err)
		if c.retryFor > 0 && time.Since(began) > c.retryFor {
			return fmt.Errorf("%s: %w", operation, err)
		}

		endWait()
		endWait = stall.Of(ctx).Await(describeOutage(c.urls[attempt%len(c.urls)], err))

		if failed.IsZero() {
			failed = time.Now()
		} else if time.Since(failed) > c.opt.OutageTimeout {
			return fmt.Errorf("%s: %w for %v: %w", operation, ErrUnavailable, c.opt.OutageTimeout, err)
		}

		round := attempt/len(c.urls) + 1 // the pause grows once all URLs have failed
		pause := backoff.Delay(c.opt.MinBackoff, c.opt.MaxBackoff, round)
		if backoff.Sleep(ctx, pause/2+rand.N(pause/2+1)) != nil {
			return fmt.Errorf("%s: %w", operation, context.Cause(ctx))
		}
	}
}

type retryKey struct{}

// isRetry reports whether a request repeats one that has failed. Its bytes are no progress, because it
// may fail again.
func isRetry(ctx context.Context) bool { return ctx.Value(retryKey{}) != nil }

// describeOutage says why a storage can't be used, without the URL of the failed request.
func describeOutage(base string, err error) stall.Cause {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		err = failed.Err
	}

	address := strings.TrimPrefix(base, "https://")

	return stall.Cause{
		Text:    fmt.Sprintf("the storage at %s is unavailable: %v", address, err),
		Storage: address,
		Known:   true,
	}
}

// isTemporary reports whether to retry. Everything except a definite answer of the storage is
// temporary.
func isTemporary(err error) bool {
	for _, answer := range []error{
		ErrMissing, ErrExists, ErrRange, ErrForbidden, ErrNoRoom, ErrTooYoung, ErrInvalid, ErrDamaged,
	} {
		if errors.Is(err, answer) {
			return false
		}
	}

	return true
}

// exchange sends a request and cancels it if no bytes are transferred for Options.StallTimeout. It
// passes the response to read if it has the wanted status; otherwise it returns an error.
func (c *Client) exchange(req *http.Request, want int, read func(*http.Response) error) (err error) {
	ctx, cancel := context.WithCancelCause(req.Context())
	defer cancel(nil)

	watchdog := time.AfterFunc(c.opt.StallTimeout, func() {
		cancel(fmt.Errorf("%w: no data transferred for %v", ErrUnavailable, c.opt.StallTimeout))
	})
	defer watchdog.Stop()
	defer func() {
		cause := context.Cause(ctx)
		if err != nil && cause != nil {
			err = cause
		}
	}()

	monitor, address := stall.Of(ctx), req.URL.Host
	defer monitor.Await(stall.Cause{Text: "the storage at " + address + " does not answer", Storage: address})()

	onProgress := func() {
		watchdog.Reset(c.opt.StallTimeout)
		if !isRetry(ctx) {
			monitor.Moved()
		}
	}
	if req.Body != nil && req.Body != http.NoBody {
		req.Body = &progressReader{req.Body, onProgress}
	}

	resp, err := c.http.Do(req.WithContext(ctx))
	if err != nil {
		return err
	}

	onProgress()
	if date, err := http.ParseTime(resp.Header.Get("Date")); err == nil {
		c.skew.Store(int64(time.Until(date)))
	}

	resp.Body = &progressReader{resp.Body, onProgress}
	defer func() {
		// Reading the short rest of an error response allows the connection to be reused.
		_, drained := io.CopyN(io.Discard, resp.Body, 4<<10)
		_ = errors.Join(drained, resp.Body.Close())
	}()

	if resp.StatusCode != want {
		return responseError(resp)
	}

	return read(resp)
}

// progressReader calls onProgress whenever bytes are read.
type progressReader struct {
	io.ReadCloser
	onProgress func()
}

func (w *progressReader) Read(p []byte) (int, error) {
	n, err := w.ReadCloser.Read(p)
	if n > 0 {
		w.onProgress()
	}
	return n, err
}

// outageLog logs once when the storage becomes unavailable and once when it is back, however many
// calls are waiting.
type outageLog struct {
	mu        sync.Mutex
	downSince time.Time
}

func (l *outageLog) unavailable(log hclog.Logger, operation string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.downSince.IsZero() {
		l.downSince = time.Now()
		log.Warn("storage unavailable, waiting for it", "doing", operation, "error", err)
	}
}

func (l *outageLog) available(log hclog.Logger) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.downSince.IsZero() {
		log.Info("storage available again", "after", time.Since(l.downSince).Round(time.Millisecond))
		l.downSince = time.Time{}
	}
}
