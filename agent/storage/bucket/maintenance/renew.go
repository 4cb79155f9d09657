package maintenance

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"bcm/agent/storage/bucket/index"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// renewal is the state of the job that extends object locks before they end.
type renewal struct {
	pass  sync.Mutex // held during a pass
	store s3.Object  // the oldest version of the store's object, once it is known; guarded by pass

	mu     sync.Mutex
	delays map[uint64]renewalDelay // by fingerprint of the object
	status renewalStatus
}

// renewalDelay says why a lock that is due wasn't renewed, and when to try again.
type renewalDelay struct {
	retryAt time.Time // by the bucket's clock
	failure error     // nil if the lock has another mode and must end first
}

// renewalInterval returns the time until the next pass. It is shorter if a lock must end before its mode can
// change, because the blob is unprotected from that end until the next pass.
func (w *Worker) renewalInterval() time.Duration {
	w.renewal.mu.Lock()
	defer w.renewal.mu.Unlock()

	interval := w.fractionOfLockPeriod(60, shortestInterval, 5*time.Minute)
	if next := w.renewal.status.nextModeChange; !next.IsZero() {
		least := w.pages() * shortestInterval // a pass reads up to the whole index
		return min(max(next.Sub(w.client.Now()), least), interval)
	}

	return interval
}

// isDue reports whether a lock has to be renewed: between a half and a third of the period before its
// end, depending on the object.
func (w *Worker) isDue(id uint64, end, now time.Time) bool {
	return end.Sub(now) < w.cfg.Period/2-spread(w.cfg.Period/6, id, uint64(end.Unix()))
}

// Renew extends the locks that are due, and sets those that are missing or have ended. A failure for
// one blob doesn't stop the others; a later pass tries it again.
func (w *Worker) Renew(ctx context.Context) error {
	if w.cfg.Mode == fsm.NoLock {
		return nil
	}
	if !w.mayRenew() {
		return errNotOwner
	}

	w.renewal.pass.Lock()
	defer w.renewal.pass.Unlock()

	renewals := w.newRequestGroup(ctx)
	renewals.allowed = w.mayRenew
	renewals.start(w.renewStore)
	err := w.startRenewals(renewals)

	return errors.Join(err, renewals.wait(), w.surveyLocks())
}

// startRenewals begins with the locks that end first. Renewals that have failed before come last and in random
// order, so that they can't starve the others.
func (w *Worker) startRenewals(renewals *requestGroup) error {
	start := func(o index.Object) bool {
		return renewals.start(func(ctx context.Context) error { return w.renew(ctx, o) })
	}

	var retries []index.Object

	now := w.client.Now()
	for o, err := range w.index.LocksEndingBefore(now.Add(w.cfg.Period / 2)) {
		if err != nil {
			return err
		}

		id := fingerprintOf(o)
		earlier, found := w.renewal.delayOf(id)

		switch {
		case !w.isDue(id, o.LockedUntil, now) || now.Before(earlier.retryAt):
		case found:
			retries = append(retries, o)
		case !start(o):
			return nil
		}
	}

	for _, i := range rand.Perm(len(retries)) {
		if !start(retries[i]) {
			break
		}
	}

	return nil
}

func (w *Worker) renew(ctx context.Context, o index.Object) error {
	id := fingerprintOf(o)
	ctx = s3.WithAccount(ctx, o.Namespace)
	lock, err := w.extend(ctx, o.Key(), w.versionID(o), o.Mode)
	retryAt, mustEndFirst := w.nextAttempt(lock)

	switch {
	case errors.Is(err, s3.ErrMissing) && w.isGone(ctx, o):
		return w.MarkLost(ctx, o, missing)
	case err != nil:
		w.renewal.noteDelay(id, renewalDelay{retryAt: w.client.Now().Add(w.retryInterval()), failure: err})
		return err
	case mustEndFirst:
		w.renewal.noteDelay(id, renewalDelay{retryAt: retryAt})
	default:
		w.renewal.succeed(id, w.client.Now())
	}

	return w.update(ctx, o, func(o index.Object) error { return w.index.Put(withLock(o, lock)) })
}

// isGone confirms that an object is missing, while holding the mutex of its name. Some servers don't find a
// version while another version of the same key is being removed.
func (w *Worker) isGone(ctx context.Context, o index.Object) bool {
	unlock, err := w.index.Lock(ctx, o.Namespace, o.Name)
	if err != nil {
		return false
	}
	defer unlock()

	_, err = w.client.Head(ctx, o.Key(), w.versionID(o))

	return errors.Is(err, s3.ErrMissing)
}

// extend locks a version for the whole period. If the bucket refuses because of the version's existing lock,
// extend returns that lock. It either lasts long enough, or has another mode and must end first.
func (w *Worker) extend(ctx context.Context, key, version string, mode fsm.LockMode) (s3.Lock, error) {
	now, modesAreFinal := w.client.Now(), w.readState().ModesAreFinal
	if !modesAreFinal || mode == fsm.NoLock {
		mode = w.cfg.Mode
	}

	wanted := s3.Lock{Mode: mode, Until: now.Add(w.cfg.Period + time.Second - 1).Truncate(time.Second)}

	err := w.client.ExtendLock(ctx, key, version, wanted)
	if err == nil || isTemporary(ctx, err) || errors.Is(err, s3.ErrMissing) {
		return wanted, err
	}

	actual, readErr := w.client.GetLock(ctx, key, version)

	switch left := actual.Until.Sub(now); {
	case readErr == nil && left > w.cfg.Period/2:
		return actual, nil
	case readErr != nil || actual.Mode == mode || actual.Mode == fsm.NoLock:
		return s3.Lock{}, err
	case !modesAreFinal && left > -clockTolerance:
		return actual, nil
	}

	// Some servers keep the mode even of a lock that has ended. The old mode is better than no lock.
	wanted.Mode = actual.Mode

	err = w.client.ExtendLock(ctx, key, version, wanted)
	if err != nil || modesAreFinal {
		return wanted, err
	}

	w.log.Warn("the bucket can't change the mode of a lock; existing blobs keep theirs", "mode", actual.Mode)

	return wanted, w.changeState(func(s *state) { s.ModesAreFinal = true })
}

// nextAttempt returns when to try again if extend has returned a lock that must end first.
func (w *Worker) nextAttempt(lock s3.Lock) (at time.Time, mustEndFirst bool) {
	now := w.client.Now()
	if lock.Until.After(now) {
		return lock.Until, lock.Until.Sub(now) <= w.cfg.Period/2
	}

	return now.Add(time.Second), true
}

// clockTolerance is how far the bucket's clock may differ from the client's estimate of it.
const clockTolerance = 3 * time.Second

func (r *renewal) delayOf(id uint64) (renewalDelay, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	earlier, found := r.delays[id]

	return earlier, found
}

func (r *renewal) noteDelay(id uint64, s renewalDelay) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.delays == nil {
		r.delays = map[uint64]renewalDelay{}
	}

	r.delays[id] = s
}

func (r *renewal) succeed(id uint64, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()

	delete(r.delays, id)
	r.status.renewedAt = now
}
