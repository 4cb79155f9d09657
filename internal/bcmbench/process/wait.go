package process

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/testenv"
)

// Timeouts, long enough for a busy machine.
const (
	StartTimeout = 2 * time.Minute  // for a program to start
	StopTimeout  = 30 * time.Second // for a program to stop
	CallTimeout  = 15 * time.Second // for a request
)

// RetryUntilSuccess repeats check until it returns nil. After the limit it returns the last error.
func RetryUntilSuccess(ctx context.Context, limit time.Duration, check func() error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		err := check()
		if err == nil {
			return nil
		}
		if backoff.Sleep(ctx, 500*time.Millisecond) != nil {
			return fmt.Errorf("after %v: %w", limit, err)
		}
	}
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
