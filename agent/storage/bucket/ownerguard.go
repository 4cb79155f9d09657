package bucket

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// Only the owner of a bucket may change it.
//
// The cluster elects one owner, and confirms that with every standing order. The owner writes the fence of its
// election to the object "owner", reads it regularly, and rewrites it once per claimInterval, normally an
// hour. A node that finds a greater fence there stops, because another node has been elected.
//
// Anybody with the bucket's access keys can write that object, too, and must not be able to stop the renewal
// of object locks for good. So a greater fence is overwritten and reported as tampering if
//
//   - no cluster can have issued it, because its recovery epoch lies in the future,
//   - it is of the node's own epoch, and the cluster goes on confirming this node, or
//   - it is of a later epoch, and nobody has rewritten it for three times claimInterval.

const (
	// confirmationLasts is how long an election stays valid after the cluster last confirmed it.
	confirmationLasts = 10 * time.Minute
	// retryAfter is the pause after a failure.
	retryAfter = 2 * time.Second
)

var (
	errNotElected  = errors.New("the cluster has not elected this node as the owner of the bucket")
	errUnconfirmed = errors.New("the cluster has not confirmed for ten minutes that this node owns the bucket")
	errTakingOver  = errors.New("this node is still taking over the bucket")
)

func takeOverError(cause error) error {
	return fmt.Errorf("this node could not take over the bucket: %w", cause)
}

// ownerConfig configures an [ownerGuard]. All fields are required.
type ownerConfig struct {
	Client *s3.Client
	Node   string // the node's name, for people who read the object
	// LockPeriod is the period of the object locks. A short one shortens claimInterval, so that a forged fence
	// is overwritten before the locks end.
	LockPeriod time.Duration

	// Verify is called before the node writes a new fence, or overwrites an object that it can't read. An
	// error prevents the write.
	Verify func(context.Context, fsm.Fence) error
	// TakeOver is called after the node has written a new fence. Uploads and deletions wait until it has
	// succeeded.
	TakeOver func(context.Context, fsm.Fence) error
	// Failed is called after each attempt to read or write the claim that has failed.
	Failed   func(context.Context)
	Tampered func(key, what string)
	Log      hclog.Logger
}

// ownerGuard tracks a node's right to change its bucket. Its methods are safe for concurrent use.
type ownerGuard struct {
	cfg  ownerConfig
	wake chan struct{}

	mu          sync.Mutex
	elected     *fsm.Fence // nil unless the cluster has elected this node
	confirmedAt time.Time
	claimed     bool          // the bucket has the elected fence
	tookOver    bool          // ownerConfig.TakeOver has succeeded since
	failure     error         // of the last attempt to claim the bucket and take over
	changed     chan struct{} // closed and replaced when any of the above changes

	// Only Run uses these.
	written     s3.Object // the version that this process wrote last
	rivalSeenAt time.Time // since when the object has had a greater fence
}

// newOwnerGuard returns the guard of a node that isn't elected yet.
func newOwnerGuard(cfg ownerConfig) *ownerGuard {
	return &ownerGuard{cfg: cfg, wake: make(chan struct{}, 1), changed: make(chan struct{})}
}

// Set sets or confirms the node's election; nil revokes it.
func (o *ownerGuard) Set(fence *fsm.Fence) {
	o.update(func() {
		same := fence != nil && o.elected != nil && *fence == *o.elected
		o.elected, o.confirmedAt = fence, time.Now()
		if same {
			return
		}

		o.claimed, o.tookOver = false, false
		o.failure = nil
		if fence != nil {
			select {
			case o.wake <- struct{}{}:
			default:
			}
		}
	})
}

// update changes the state under the mutex and wakes the callers of Wait.
func (o *ownerGuard) update(change func()) {
	o.mu.Lock()
	defer o.mu.Unlock()

	change()
	close(o.changed)
	o.changed = make(chan struct{})
}

// updateFor is like update, but does nothing if the election has changed meanwhile.
func (o *ownerGuard) updateFor(fence fsm.Fence, change func()) {
	o.update(func() {
		if o.elected != nil && *o.elected == fence {
			change()
		}
	})
}

// Election returns the fence of the node's election, even if it is no longer confirmed.
func (o *ownerGuard) Election() (fence fsm.Fence, elected bool) {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.elected == nil {
		return fsm.Fence{}, false
	}

	return *o.elected, true
}

// Claimed reports whether the election is confirmed, and the bucket has its fence.
func (o *ownerGuard) Claimed() bool {
	o.mu.Lock()
	defer o.mu.Unlock()

	return o.claimed && time.Since(o.confirmedAt) < confirmationLasts
}

// LacksRoom reports whether the election is confirmed and has no rival, but the bucket is too full for a claim.
func (o *ownerGuard) LacksRoom() bool { return errors.Is(o.Check(), s3.ErrFull) }

// Failure returns why the elected node could not take over the bucket, nil if it hasn't failed.
func (o *ownerGuard) Failure() error {
	o.mu.Lock()
	defer o.mu.Unlock()

	if o.tookOver || o.failure == nil {
		return nil
	}

	return takeOverError(o.failure)
}

// Check returns why the node may not store and delete blobs now, nil if it may.
func (o *ownerGuard) Check() error {
	_, err := o.check()
	return err
}

func (o *ownerGuard) check() (changed <-chan struct{}, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()

	switch {
	case o.elected == nil:
		err = errNotElected
	case time.Since(o.confirmedAt) >= confirmationLasts:
		err = errUnconfirmed
	case o.tookOver:
	case o.failure != nil:
		err = takeOverError(o.failure)
	default:
		err = errTakingOver
	}

	return o.changed, err
}

// Wait waits until [ownerGuard.Check] succeeds or ctx ends. It also returns if done reports
// true, which it calls after each attempt to take over.
func (o *ownerGuard) Wait(ctx context.Context, done func() bool) {
	for {
		changed, err := o.check()
		if err == nil || done() {
			return
		}

		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// Run claims the bucket whenever the node is elected, and watches the claim, until ctx ends.
func (o *ownerGuard) Run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()

	for failures := 0; ; {
		select {
		case <-timer.C:
		case <-o.wake:
		case <-ctx.Done():
			return
		}

		pause := min(time.Minute, o.claimInterval())

		err := o.step(ctx)
		if err == nil || ctx.Err() != nil {
			failures = 0
		} else {
			if failures++; failures == 1 {
				o.cfg.Log.Warn("could not confirm the ownership of the bucket", "error", err)
			}
			pause = min(pause, time.Duration(failures)*retryAfter)
			o.cfg.Failed(ctx)
		}

		timer.Reset(pause)
	}
}

// step makes sure that the bucket has the node's fence, and calls TakeOver if the node has newly claimed or
// reclaimed the bucket.
func (o *ownerGuard) step(ctx context.Context) (err error) {
	o.mu.Lock()
	elected, confirmedAt := o.elected, o.confirmedAt
	claimed, tookOver := o.claimed, o.tookOver
	o.mu.Unlock()

	if elected == nil || time.Since(confirmedAt) >= confirmationLasts {
		return nil
	}

	fence := *elected
	defer o.updateFor(fence, func() { o.failure = err })

	if !claimed {
		if err := o.cfg.Verify(ctx, fence); err != nil {
			return err
		}
	}

	// The requests give up quickly, so that users see the reason for a failure. Run repeats the step anyway.
	quick := s3.WithPatience(ctx, s3.Patience{RetryFor: retryAfter})
	interrupted, err := o.claim(quick, fence, confirmedAt)
	if interrupted {
		o.updateFor(fence, func() { o.claimed, o.tookOver = false, false })
	}
	if err != nil || tookOver && !interrupted {
		return err
	}

	o.updateFor(fence, func() { o.claimed = true })
	if err := o.cfg.TakeOver(ctx, fence); err != nil {
		return err
	}

	o.updateFor(fence, func() { o.tookOver = o.claimed })
	o.cfg.Log.Info("this node owns the bucket", "epoch", fence.Epoch, "index", fence.Index)

	return nil
}
