package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/test/testenv"
)

// Timeouts, long enough for a busy machine.
const (
	StartTimeout = 2 * time.Minute  // for a program to start
	stopTimeout  = 30 * time.Second // for a program to stop
	CallTimeout  = 15 * time.Second // for a request
)

// Retry repeats check with a pause until it returns nil. After the limit it returns the last error.
func Retry(ctx context.Context, limit, pause time.Duration, check func() error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		err := check()
		if err == nil {
			return nil
		}
		if cause := backoff.Sleep(ctx, pause); cause != nil {
			return fmt.Errorf("%w: %w", cause, err)
		}
	}
}

// Await is [Retry] for things that are starting.
func Await(ctx context.Context, check func() error) error {
	return Retry(ctx, StartTimeout, 50*time.Millisecond, check)
}

// AwaitReady is like [Await], but gives up when the process ends. Its error contains the log.
func (p *Process) AwaitReady(ctx context.Context, check func() error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	err := Await(ctx, func() error {
		if !p.alive() {
			cancel()
			return errors.New("the process has ended")
		}
		return check()
	})
	if err != nil {
		return p.withLog(err)
	}

	return nil
}

// ReserveAddress returns an address on this host for a program that needs a fixed port. The kernel
// gives the port to no other program until ctx ends.
func ReserveAddress(ctx context.Context) (string, error) {
	address, release, err := testenv.HoldPort("127.0.0.1")
	if err != nil {
		return "", err
	}

	context.AfterFunc(ctx, release)

	return address.String(), nil
}

// ForEachParallel calls fn for 0 to n-1 with some parallelism and returns the first error.
func ForEachParallel(n int, fn func(i int) error) error {
	var wg sync.WaitGroup
	var mu sync.Mutex
	var first error
	next := make(chan int)
	for range 16 {
		wg.Go(func() {
			for i := range next {
				if err := fn(i); err != nil {
					mu.Lock()
					first = cmp.Or(first, err)
					mu.Unlock()
				}
			}
		})
	}

	for i := range n {
		next <- i
	}

	close(next)
	wg.Wait()
	return first
}
