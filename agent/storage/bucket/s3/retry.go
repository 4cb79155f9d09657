package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"bcm/agent/stall"
	"bcm/internal/backoff"
)

const (
	firstPause   = 100 * time.Millisecond
	longestPause = 20 * time.Second
	// unreadablePatience limits the attempts to read an object that may be damaged.
	unreadablePatience = time.Minute
)

func (c *Client) patience(ctx context.Context) Patience {
	own, _ := ctx.Value(patienceKey{}).(Patience)

	return Patience{
		RetryFor: cmp.Or(own.RetryFor, c.config.Patience.RetryFor, defaultRetryFor),
		Stall:    cmp.Or(own.Stall, c.config.Patience.Stall, defaultStall),
	}
}

// retry calls attempt until it succeeds, fails for good, or has failed for too long. If the context
// ends, the error wraps both the context's error and the last failure.
func (c *Client) retry(ctx context.Context, attempt func() error) error {
	var (
		pauses  = backoff.New(firstPause, longestPause)
		since   time.Time
		repeats time.Time // since when each failure has been ErrUnreadable
		last    error
		endWait = func() {}
	)
	defer func() { endWait() }()

	for {
		err := attempt()

		switch {
		case err != nil && ctx.Err() != nil:
			return interrupted(ctx, last)
		case !errors.Is(err, ErrUnavailable):
			return err
		case last == nil:
			since = time.Now()
		}

		if !errors.Is(last, ErrUnreadable) {
			repeats = time.Now()
		}

		last = err

		remaining := c.patience(ctx).RetryFor - time.Since(since)
		if errors.Is(err, ErrUnreadable) {
			remaining = min(remaining, unreadablePatience-time.Since(repeats))
		}
		if remaining <= 0 {
			return err
		}

		pause := pauses.Next()
		pause -= rand.N(pause / 2) // requests that failed together must not return together

		endWait()
		endWait = stall.Of(ctx).Await(stall.Cause{Text: err.Error()})

		if backoff.Sleep(ctx, min(pause, remaining)) != nil {
			return interrupted(ctx, last)
		}
	}
}

func interrupted(ctx context.Context, last error) error {
	if last == nil {
		return ctx.Err()
	}

	return fmt.Errorf("%w; %w", last, ctx.Err())
}
