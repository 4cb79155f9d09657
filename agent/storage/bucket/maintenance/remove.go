package maintenance

import (
	"context"
	"errors"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
)

// allRemovals stands for all objects in the set of postponed removals.
const allRemovals = 0

// errRefused is returned if the bucket keeps an object although no lock is known to protect it.
var errRefused = errors.New("the bucket refused to remove an object")

// removal is the state of the job that removes the objects of deleted blobs from the bucket.
type removal struct {
	pass sync.Mutex // held during a pass

	mu        sync.Mutex
	postponed map[uint64]time.Time // by fingerprint of the object
	locked    map[string]lockedSpace
	permits   backend.Permits
}

// lockedSpace is the space that the deleted blobs of a namespace take until their locks end.
type lockedSpace struct {
	bytes int64
	until time.Time

	// The sums are valid while the index has the same totals, and until a time of the bucket's clock.
	totals     index.Totals
	validUntil time.Time
}

// refusalInterval is how long a removal that the bucket has refused isn't tried again.
func (w *Worker) refusalInterval() time.Duration {
	return w.fractionOfLockPeriod(4, time.Second, 6*time.Hour)
}

// isExpired reports whether a deleted object has been kept for long enough, and its lock has ended.
func (w *Worker) isExpired(o index.Object) bool {
	kept := o.Discarded || w.cfg.Now().Sub(o.Deleted) >= w.cfg.KeepDeleted
	return o.IsDeleted() && kept && w.client.Now().After(o.LockedUntil)
}

// isRemovable reports whether an object may be destroyed. A discarded one needs no permit: it is damaged or a
// duplicate, or belongs to an old copy whose purge the cluster has permitted.
func (w *Worker) isRemovable(o index.Object) bool {
	w.removal.mu.Lock()
	permits := w.removal.permits
	w.removal.mu.Unlock()

	return w.isExpired(o) && (o.Discarded || permits.Allow(o.Namespace, o.Name, o.Deleted.UnixNano()))
}

// SetPermits replaces the permits.
func (w *Worker) SetPermits(p backend.Permits) {
	w.removal.mu.Lock()
	defer w.removal.mu.Unlock()

	w.removal.permits = p
}

// Expired returns the blobs of a namespace that lack only a permit to be removed.
func (w *Worker) Expired(ns string) (all backend.Expired, err error) {
	for o, err := range w.index.Deleted(ns) {
		if err != nil {
			return backend.Expired{}, err
		}
		if w.isExpired(o) && !o.Discarded {
			all.Add(ns, o.Name, o.Deleted.UnixNano())
		}
	}

	return all, nil
}

// Reap removes the expired objects that the permits allow, and returns their number.
// If the bucket refuses, that is no error, and Reap doesn't try
// again soon. On any other node than the owner, it does nothing.
func (w *Worker) Reap(ctx context.Context) (int, error) {
	w.removal.pass.Lock()
	defer w.removal.pass.Unlock()

	w.removal.forgetEnded()
	if !w.mayChange() || w.removal.isPostponed(allRemovals) {
		return 0, nil
	}

	var count atomic.Int64

	removals := w.newRequestGroup(ctx)
	err := w.startRemovals(removals, &count)
	failure := removals.wait()

	if removals.hasGivenUp() {
		w.removal.postpone(allRemovals, w.retryInterval())
	}
	if errors.Is(failure, errRefused) {
		w.log.Warn("deleted blobs stay in the bucket", "reason", failure)
		failure = nil
	}

	return int(count.Load()), errors.Join(err, failure)
}

func (w *Worker) startRemovals(removals *requestGroup, count *atomic.Int64) error {
	snapshotIsCurrent := sync.OnceValue(func() bool { return w.updateSnapshotForRemoval(removals.ctx) })

	for o, err := range w.index.Deleted("") {
		if err != nil {
			return err
		}
		if !w.isRemovable(o) || w.removal.isPostponed(fingerprintOf(o)) {
			continue
		}
		if w.saver.mayInclude(o) && !snapshotIsCurrent() {
			continue
		}

		started := removals.start(func(ctx context.Context) error {
			gone, err := w.remove(s3.WithAccount(ctx, o.Namespace), o)
			if gone {
				count.Add(1)
			}

			return err
		})
		if !started {
			break
		}
	}

	return nil
}

// remove removes one object, unless its blob was stored again meanwhile.
func (w *Worker) remove(ctx context.Context, o index.Object) (gone bool, err error) {
	unlock, err := w.index.Lock(ctx, o.Namespace, o.Name)
	if err != nil {
		return false, err
	}
	defer unlock()

	o, found, err := w.index.Find(o.Namespace, o.Name, o.Version)
	if err != nil || !found || !w.isRemovable(o) {
		return false, err
	}

	if o.IsMissing() {
		return w.removeMissing(ctx, o)
	}

	err = w.client.Delete(ctx, o.Key(), w.versionID(o))
	if err == nil {
		return true, w.index.Remove(o)
	}
	if isTemporary(ctx, err) {
		return false, errors.Join(err, w.forbidRevival(o))
	}

	lock, readErr := w.client.GetLock(ctx, o.Key(), w.versionID(o))
	if readErr == nil && lock.Until.After(o.LockedUntil) {
		return false, w.index.Put(withLock(o, lock))
	}

	if errors.Is(err, s3.ErrLocked) && w.client.Now().Sub(o.LockedUntil) < clockTolerance {
		w.removal.postpone(fingerprintOf(o), time.Second)
		return false, nil
	}

	w.removal.postpone(fingerprintOf(o), w.refusalInterval())

	return false, errors.Join(errRefused, err)
}

// removeMissing drops the index entry of a missing blob that was given up. It sends no DELETE, because
// the bucket may have been wrong. If the object turns out to be intact, the blob is in use again. The
// caller holds the mutex of the name.
func (w *Worker) removeMissing(ctx context.Context, o index.Object) (gone bool, err error) {
	listed, err := w.IsListed(ctx, o)
	if err != nil {
		return false, err
	}
	if !listed {
		return true, w.index.Remove(o)
	}

	result, err := w.download(ctx, o, noThrottle)
	if err != nil || result.damage == missing {
		w.removal.postpone(fingerprintOf(o), w.cfg.Now().Sub(o.Deleted)/2)
		return false, err
	}

	_, taken, err := w.index.Current(o.Namespace, o.Name)

	switch {
	case err != nil:
		return false, err
	case taken || result.damage != "":
		o.Lost = surplus // it can't be used, so a later pass removes it
	default:
		o.Lost, o.Deleted = "", time.Time{}
		o.Discarded = false
	}

	return false, w.index.Put(o)
}

// forbidRevival prevents the reuse of an object after a DELETE without an answer, which may still take
// effect.
func (w *Worker) forbidRevival(o index.Object) error {
	if o.Lost != "" {
		return nil
	}

	o.Lost = surplus

	return w.index.Put(o)
}

// LockedDeletedBytes returns the bytes of a namespace's deleted blobs that are still locked, and
// when the last of these locks ends.
func (w *Worker) LockedDeletedBytes(ns string) (bytes int64, until time.Time) {
	now, totals := w.client.Now(), w.index.Totals(ns)

	w.removal.mu.Lock()
	space := w.removal.locked[ns]
	w.removal.mu.Unlock()

	unchanged := space.totals.Deleted == totals.Deleted && space.totals.DeletedBytes == totals.DeletedBytes
	if unchanged && now.Before(space.validUntil) {
		return space.bytes, space.until
	}

	space = lockedSpace{totals: totals, validUntil: now.Add(w.fractionOfLockPeriod(60, 0, 5*time.Minute))}
	for o, err := range w.index.Deleted(ns) {
		if err != nil { // the removal reports a damaged index
			break
		}
		if !o.LockedUntil.After(now) {
			continue
		}

		space.bytes += o.Size
		if o.LockedUntil.After(space.until) {
			space.until = o.LockedUntil
		}
	}

	w.removal.mu.Lock()
	defer w.removal.mu.Unlock()

	if w.removal.locked == nil {
		w.removal.locked = map[string]lockedSpace{}
	}

	w.removal.locked[ns] = space

	return space.bytes, space.until
}

func (r *removal) postpone(id uint64, delay time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.postponed == nil {
		r.postponed = map[uint64]time.Time{}
	}

	r.postponed[id] = time.Now().Add(delay)
}

func (r *removal) isPostponed(id uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	return time.Now().Before(r.postponed[id])
}

func (r *removal) forgetEnded() {
	r.mu.Lock()
	defer r.mu.Unlock()

	now := time.Now()
	maps.DeleteFunc(r.postponed, func(_ uint64, until time.Time) bool { return until.Before(now) })
}
