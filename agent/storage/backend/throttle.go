package backend

import (
	"context"
	"io"

	"golang.org/x/time/rate"
)

// Throttle limits the rate of all readers that share it. The zero value sets no limit.
type Throttle struct{ limit *rate.Limiter }

// burst is the number of bytes that may pass at once.
const burst = 1 << 20

// NewThrottle returns a throttle of bytes per second; 0 means unlimited.
func NewThrottle(bytes int64) Throttle {
	if bytes <= 0 {
		return Throttle{}
	}
	return Throttle{rate.NewLimiter(rate.Limit(bytes), burst)}
}

// Reader returns a throttled reader that fails when ctx ends.
func (t Throttle) Reader(ctx context.Context, r io.Reader) io.Reader {
	return &throttledReader{ctx, t.limit, r}
}

type throttledReader struct {
	ctx   context.Context
	limit *rate.Limiter
	r     io.Reader
}

func (t *throttledReader) Read(p []byte) (int, error) {
	if t.ctx.Err() != nil {
		return 0, context.Cause(t.ctx)
	}

	n, err := t.r.Read(p[:min(len(p), burst)])
	if n > 0 && t.limit != nil {
		if wait := t.limit.WaitN(t.ctx, n); wait != nil {
			return n, wait
		}
	}

	return n, err
}
