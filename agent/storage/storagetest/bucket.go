package storagetest

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/bucket"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
	"bcm/internal/test/testenv/s3server"
)

// BucketOptions returns the options of a store in a bucket, whose blobs may be deleted at any age.
func BucketOptions(b s3server.Bucket, lock fsm.LockMode) bucket.Options {
	opt := bucket.Options{
		S3:      b.Config("bcm/"),
		Cluster: cluster,
		Node:    ID,
		Lock:    lock,
		MinAge:  time.Nanosecond,
	}
	opt.S3.Patience = s3.Patience{RetryFor: time.Minute, Stall: 30 * time.Second} // for checks on a busy machine

	return opt
}

// StartOnBucket is like [Start], for a storage that owns a bucket.
func StartOnBucket(t testing.TB, opt bucket.Options) *Storage {
	t.Helper()
	return start(t, ID, newCA(t), onBucket(opt))
}

// StartAnotherOnBucket is like [Storage.StartAnother], for a storage that owns a bucket.
func (s *Storage) StartAnotherOnBucket(id string, opt bucket.Options) *Storage {
	s.t.Helper()
	return start(s.t, id, s.ca, onBucket(opt))
}

func onBucket(opt bucket.Options) func(*Storage) {
	return func(s *Storage) {
		b := OpenBucket(s.t, s.Dir, opt)
		b.Elect(fsm.Fence{Index: 1})
		s.Backend = b
	}
}

// Bucket is a store in a bucket whose background work runs until it is closed or the test ends.
type Bucket struct {
	*bucket.Store

	ownership atomic.Pointer[fsm.BucketOwnership]
	close     func() error
}

// OpenBucket opens a store that isn't the owner yet.
func OpenBucket(t testing.TB, dir string, opt bucket.Options) *Bucket {
	t.Helper()
	store, err := bucket.Open(t.Context(), dir, opt, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}

	b := &Bucket{Store: store}
	ctx, cancel := context.WithCancel(context.Background())

	var running sync.WaitGroup
	running.Go(func() { _ = store.Maintain(ctx) })
	running.Go(func() { b.confirm(ctx) })

	b.close = sync.OnceValue(func() error {
		cancel()
		running.Wait()

		return store.Close()
	})

	t.Cleanup(func() {
		if err := b.Close(); err != nil {
			t.Errorf("closing the store: got %v, want no error", err)
		}
	})

	return b
}

// confirm repeats the election, as the cluster's standing orders do.
func (b *Bucket) confirm(ctx context.Context) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()

	for {
		select {
		case <-tick.C:
			b.SetOwnership(b.ownership.Load())
		case <-ctx.Done():
			return
		}
	}
}

// Elect makes the store the owner of its bucket. It doesn't wait until the store has taken over.
func (b *Bucket) Elect(fence fsm.Fence) {
	b.ownership.Store(&fsm.BucketOwnership{StoreID: b.Report().StoreID, Fence: fence})
	b.SetOwnership(b.ownership.Load())
}

// Close ends the background work and closes the store. Further calls do nothing.
func (b *Bucket) Close() error { return b.close() }
