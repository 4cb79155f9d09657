package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"bcm/fsm"
)

// await returns the result of a call to raft. Raft never answers calls that are still in one of
// its queues when it shuts down, so the wait ends with the shutdown.
func (n *Node) await(call raft.Future) error {
	answer := make(chan error, 1)
	go func() { answer <- call.Error() }()

	select {
	case err := <-answer:
		return err
	case <-n.stopped:
		return raft.ErrRaftShutdown
	}
}

// restAfter returns the pause after work that each change of the state causes. Dozens of loops do such work, and
// in a large and busy grid they would leave no time for the changes themselves.
func restAfter(begin time.Time, least time.Duration) time.Duration {
	const restPerWork, longest = 30, time.Second

	return min(max(restPerWork*time.Since(begin), least), longest)
}

// waitUntil returns when wake fires, the time until has come, or ctx ends. A zero time sets no
// deadline.
func waitUntil(ctx context.Context, wake <-chan struct{}, until time.Time) {
	var alarm <-chan time.Time
	if !until.IsZero() {
		t := time.NewTimer(time.Until(until))
		defer t.Stop()
		alarm = t.C
	}

	select {
	case <-wake:
	case <-alarm:
	case <-ctx.Done():
	}
}

// waitUntilStale is like waitUntil, but also returns when there is a newer state than v.
func waitUntilStale(ctx context.Context, v *fsm.View, wake <-chan struct{}, until time.Time) {
	t := time.NewTimer(time.Until(until))
	defer t.Stop()
	select {
	case <-v.Stale():
	case <-wake:
	case <-t.C:
	case <-ctx.Done():
	}
}

// callWithContext runs a call that takes no context, and waits for it at most until ctx ends.
func callWithContext(ctx context.Context, call func() error) error {
	done := make(chan error, 1)
	go func() { done <- call() }()

	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
