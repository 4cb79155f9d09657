package maintenance

import (
	"context"

	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// storeKey is the object that identifies the store. It has an object lock, like a blob.
const storeKey = "store"

// examineStore reports attempts to hide or replace the object that identifies the store.
func (c *comparison) examineStore(ctx context.Context) error {
	h, err := c.worker.historyOf(ctx, storeKey)
	if err != nil {
		return err
	}

	for _, listed := range h.versions {
		if listed.Size != h.versions[0].Size || listed.ETag != h.versions[0].ETag {
			c.reportVersion(listed, overwritten)
		}
	}

	c.unhide(ctx, h)

	return nil
}

// renewStore renews the lock of the object that identifies the store.
func (w *Worker) renewStore(ctx context.Context) error {
	id, now := fingerprint(storeKey), w.client.Now()
	if earlier, _ := w.renewal.delayOf(id); now.Before(earlier.retryAt) {
		return nil
	}

	err := w.extendStore(ctx)
	lock := w.renewal.store.Lock
	retryAt, mustEndFirst := w.nextAttempt(lock)
	next := renewalDelay{retryAt: retryAt, failure: err}

	switch {
	case err != nil:
		next.retryAt = now.Add(w.retryInterval())
		w.renewal.store = s3.Object{}
	case lock.Mode == fsm.NoLock:
		next.retryAt = now.Add(w.cfg.Period / 4) // the bucket has no such object
	case !mustEndFirst:
		next.retryAt = lock.Until.Add(-w.cfg.Period / 2)
	}

	w.renewal.noteDelay(id, next)

	return err
}

func (w *Worker) extendStore(ctx context.Context) (err error) {
	store := &w.renewal.store

	if store.Key == "" {
		h, err := w.historyOf(ctx, storeKey)
		if err != nil || len(h.versions) == 0 {
			return err
		}

		*store = h.versions[0]
		store.Lock, _ = w.client.GetLock(ctx, storeKey, store.VersionID) // an unknown lock is renewed
	}

	if store.Lock.Until.Sub(w.client.Now()) <= w.cfg.Period/2 {
		store.Lock, err = w.extend(ctx, storeKey, store.VersionID, store.Lock.Mode)
	}

	return err
}
