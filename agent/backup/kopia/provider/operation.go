package provider

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"bcm/agent"
	"bcm/agent/backup"
	"bcm/agent/backup/volume"
	"bcm/agent/storage/blob"
	"bcm/internal/panics"
)

// Operation is an operation on a repository. It is stored in the context, which kopia passes to
// the storage, so that a storage error can end the operation.
type Operation struct {
	lease     backup.Lease      // only for operations that may delete
	dropCache func(cause error) // see UseCache
	cancel    context.CancelCauseFunc

	indexGuard   indexGuard
	indexListing indexListing
	queue        deletionQueue
	uploads      uploads
	spoolDir     string

	mu            sync.Mutex
	stopFuncs     []func() // ask the parts of the operation to stop soon
	failure       error
	stopRequested bool
	youngBlobs    int64
	deletedBlobs  int64
}

type operationKey struct{}

// Start starts an operation. The returned context ends when the operation is aborted or the
// caller's context ends. In the latter case, parts that can be asked to stop get the grace
// period first. The caller must call the returned function at the end.
func Start(ctx context.Context, r backup.Repo, grace time.Duration) (*Operation, context.Context, func()) {
	o := &Operation{spoolDir: r.CacheDir}
	o.indexListing.isEnabled = ctx.Value(onlyAddsKey{}) != nil

	inner := blob.WithFence(context.WithoutCancel(ctx), blob.Fence(r.Fence))
	inner = volume.WithSet(blob.WithCopies(inner, r.Copies), r.Volumes, blob.Fence(r.Fence))
	inner, o.cancel = context.WithCancelCause(context.WithValue(inner, operationKey{}, o))
	done := make(chan struct{})
	var watcher sync.WaitGroup

	watcher.Go(func() {
		defer panics.Recover(o.cancel)

		select {
		case <-done:
			return
		case <-ctx.Done():
		}

		// After its order was withdrawn, an operation may not save anything.
		if o.requestStop() && !errors.Is(context.Cause(ctx), agent.ErrWithdrawn) {
			timer := time.NewTimer(grace)
			defer timer.Stop()
			select {
			case <-done:
				return
			case <-timer.C:
			}
		}

		o.cancel(fmt.Errorf("%w: %w", backup.ErrCanceled, context.Cause(ctx)))
	})

	return o, inner, func() {
		close(done)
		watcher.Wait()
		o.cancel(nil)
		_ = o.awaitUploads() // any that are left were just cancelled
	}
}

// OperationOf returns the operation of a context, or a dummy if there is none.
func OperationOf(ctx context.Context) *Operation {
	if o, ok := ctx.Value(operationKey{}).(*Operation); ok {
		return o
	}
	return &Operation{cancel: func(error) {}}
}

// OnStop adds a function that asks a part of the operation to stop soon. If the operation is
// stopping already, OnStop calls it at once.
func (o *Operation) OnStop(stop func()) {
	o.mu.Lock()
	o.stopFuncs = append(o.stopFuncs, stop)
	requested := o.stopRequested
	o.mu.Unlock()

	if requested {
		stop()
	}
}

// requestStop asks all parts to stop soon and reports whether there were any.
func (o *Operation) requestStop() bool {
	o.mu.Lock()
	o.stopRequested = true
	stops := o.stopFuncs
	o.mu.Unlock()

	for _, stop := range stops {
		stop()
	}

	return len(stops) > 0
}

// Stopping reports whether the operation was asked to stop.
func (o *Operation) Stopping() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.stopRequested
}

// Fail aborts the operation after a write error. Otherwise kopia would continue reading.
func (o *Operation) Fail(err error) {
	err = Classify(err)
	o.mu.Lock()
	if o.failure == nil {
		o.failure = err
	}

	o.mu.Unlock()
	o.requestStop()
	o.cancel(err)
}

// failIfPermanent aborts the operation if a read failed with an error that would occur again.
func (o *Operation) failIfPermanent(err error) {
	if err != nil && (blob.IsFinal(err) || errors.Is(err, blob.ErrUnavailable)) {
		o.Fail(err)
	}
}

// Err returns the error that ended the operation, or nil.
func (o *Operation) Err() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.failure
}

// UseLease allows the operation to delete blobs as long as the lease is valid. It returns an
// error if the lease was already lost.
func (o *Operation) UseLease(l backup.Lease) error {
	o.lease = l
	return o.mayDelete("")
}

// mayDelete returns an error unless the operation holds the lease. Marker blobs may be deleted
// without it.
func (o *Operation) mayDelete(name string) error {
	if blob.IsSessionMarker(name) && o.lease == nil {
		return nil
	}
	if o.lease == nil {
		return fmt.Errorf("%w: there is no lease", backup.ErrLeaseLost)
	}

	if err := o.lease.Check(); err != nil {
		err = fmt.Errorf("%w: %w", backup.ErrLeaseLost, err)
		o.Fail(err)
		return err
	}

	return nil
}

// countDeleted counts deleted blobs except markers.
func (o *Operation) countDeleted(name string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !blob.IsSessionMarker(name) {
		o.deletedBlobs++
	}
}

// countTooYoung counts blobs that were too young to be deleted.
func (o *Operation) countTooYoung() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.youngBlobs++
}

// Deletions returns the number of deleted blobs and of those that were too young.
func (o *Operation) Deletions() (deleted, young int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.deletedBlobs, o.youngBlobs
}

// UseCache tells the operation how to delete the cached data of its repository; nil if there is
// no cache.
func (o *Operation) UseCache(drop func(cause error)) { o.dropCache = drop }

// Retry calls read, and calls it again after deleting the cached data if that may have caused
// the error. kopia verifies the index of its cache, but not each read.
func Retry[T any](ctx context.Context, read func() (T, error)) (T, error) {
	value, err := read()
	if !errors.Is(err, backup.ErrCorrupt) {
		return value, err
	}

	if drop := OperationOf(ctx).dropCache; drop != nil {
		drop(err)
		return read()
	}

	return value, err
}
