package maintenance

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// firstRetry is the time after a loss at which the bucket is asked again.
const firstRetry = 2 * time.Second

// doubts remembers the namespaces for which the index may be wrong, until they are compared with the bucket.
type doubts struct {
	mu               sync.Mutex
	suspectedEmptyAt time.Time            // of the last sign that the bucket was emptied
	comparedAt       map[string]time.Time // start of the last comparison, by namespace; "" for the whole bucket
	lostAt           map[string]time.Time // of the last loss, for the namespaces with lost blobs
}

// SuspectEmptied takes note of a sign that the bucket was emptied. Each namespace is compared before it is
// listed again.
func (w *Worker) SuspectEmptied() {
	w.doubts.mu.Lock()
	defer w.doubts.mu.Unlock()

	w.doubts.suspectedEmptyAt = time.Now()
}

func (d *doubts) noteLoss(ns string) {
	d.mu.Lock()
	defer d.mu.Unlock()

	d.lostAt[ns] = time.Now()
}

func (d *doubts) noteComparison(ns string, began time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()

	d.comparedAt[ns] = began
}

// isDoubted reports whether a namespace wasn't compared since the last loss in it, or since the last
// sign that the bucket was emptied.
func (d *doubts) isDoubted(ns string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	compared := d.lastComparison(ns)

	return d.suspectedEmptyAt.After(compared) || d.lostAt[ns].After(compared)
}

// lastComparison returns when the last comparison of a namespace began. The caller holds the mutex.
func (d *doubts) lastComparison(ns string) time.Time {
	if d.comparedAt[ns].After(d.comparedAt[""]) {
		return d.comparedAt[ns]
	}

	return d.comparedAt[""]
}

// Confirm makes sure that the index can answer a listing of a namespace. It compares the index with the
// bucket if there is a doubt, or if the namespace has lost blobs and fits into one request.
//
// If mustExist is set, the owner always compares, at one request for each page of objects.
func (w *Worker) Confirm(ctx context.Context, ns string, mustExist bool) error {
	totals := w.index.Totals(ns)
	count := totals.Blobs + totals.Deleted + totals.Lost
	due := mustExist && w.mayChange() || w.doubts.isDoubted(ns) || totals.Lost > 0 && count < objectsPerPage
	if count == 0 || !due {
		return nil
	}

	return w.compareNamespace(s3.WithAccount(ctx, ns), ns)
}

func (w *Worker) compareNamespace(ctx context.Context, ns string) error {
	// Only the owner can tell tampering from the work of another owner.
	notOwner := !w.mayChange()
	c := &comparison{worker: w, namespace: ns}
	c.catchUp, c.readOnly = notOwner, notOwner

	return c.run(ctx)
}

// retryLost compares the namespaces with lost blobs, because a bucket may wrongly report an object
// as missing for a while. The pauses grow with the age of the loss.
func (w *Worker) retryLost(ctx context.Context) (err error) {
	for _, ns := range w.dueRetries() {
		err = errors.Join(err, w.compareNamespace(s3.WithAccount(ctx, ns), ns))
	}

	return err
}

func (w *Worker) dueRetries() (due []string) {
	w.doubts.mu.Lock()
	defer w.doubts.mu.Unlock()

	for ns, lostAt := range w.doubts.lostAt {
		compared := w.doubts.lastComparison(ns)

		switch {
		case w.index.Totals(ns).Lost == 0 && compared.After(lostAt):
			delete(w.doubts.lostAt, ns)
		case time.Since(compared) >= max(firstRetry, compared.Sub(lostAt)/2):
			due = append(due, ns)
		}
	}

	return due
}

// Recover asks the bucket again for a lost blob that may reappear, because somebody needs it.
// It returns the blob as the index has it afterwards.
func (w *Worker) Recover(ctx context.Context, o index.Object) (index.Object, error) {
	if !mayReappear(o) {
		return o, nil
	}

	err := w.update(ctx, o, func(current index.Object) (err error) {
		o, err = w.RecoverHoldingName(ctx, current)
		return err
	})

	return o, err
}

// RecoverHoldingName is like [Worker.Recover], for callers that hold the mutex of the blob's name.
func (w *Worker) RecoverHoldingName(ctx context.Context, o index.Object) (index.Object, error) {
	switch {
	case !mayReappear(o):
		return o, nil
	case o.IsUndescribed():
		return w.describeAgain(ctx, o)
	}

	result, err := w.download(ctx, o, noThrottle)
	if err != nil {
		return o, fmt.Errorf("asking for a lost blob: %w", err)
	}

	return w.record(ctx, o, result)
}

// mayReappear reports whether a blob is lost only because the bucket has reported it as missing, or
// hasn't returned its metadata. A later request may succeed.
func mayReappear(o index.Object) bool {
	return !o.IsDeleted() && (o.Lost == missing || o.IsUndescribed())
}
