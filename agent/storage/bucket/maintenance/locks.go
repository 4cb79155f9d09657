package maintenance

import (
	"fmt"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// These functions summarise the state of the object locks for the storage's report. The renewal itself is in
// renew.go.

// renewalStatus is the result of the last pass of the renewal.
type renewalStatus struct {
	renewedAt time.Time
	failure   string
	expired   int64

	// A bucket may refuse to change the mode of a lock until the lock has ended. nextModeChange is the
	// earliest end of such a lock, zero if there is none. While it is set, firstEnd is reported instead of the
	// index's first end, so that these expected ends cause no alert.
	nextModeChange time.Time
	firstEnd       time.Time
}

// Locks returns the state of the locks of all blobs in use.
func (w *Worker) Locks() fsm.BucketLocks {
	if w.cfg.Mode == fsm.NoLock {
		return fsm.BucketLocks{}
	}

	w.renewal.mu.Lock()
	status := w.renewal.status
	w.renewal.mu.Unlock()

	locks := fsm.BucketLocks{
		Mode:      w.cfg.Mode,
		Period:    w.cfg.Period,
		Unlocked:  status.expired,
		RenewedAt: table.At(status.renewedAt),
		Failure:   status.failure,
	}
	for _, totals := range w.index.Namespaces() {
		locks.Unlocked += totals.Unlocked
	}

	firstEnd, err := w.index.FirstEnd()
	if err != nil {
		locks.Failure = err.Error()
	}
	if !status.nextModeChange.IsZero() {
		firstEnd = status.firstEnd
	}

	locks.FirstEnd = table.At(firstEnd)

	return locks
}

// surveyLocks computes the status from the locks that still have less than half of the period left after a
// pass. It forgets the delays of all other locks.
func (w *Worker) surveyLocks() error {
	now, storeID := w.client.Now(), fingerprint(storeKey)
	status := renewalStatus{firstEnd: now.Add(w.cfg.Period / 2)}

	store, _ := w.renewal.delayOf(storeID)
	delays := map[uint64]renewalDelay{storeID: store}
	failed, failure := 0, store.failure

	for o, err := range w.index.LocksEndingBefore(status.firstEnd) {
		if err != nil {
			return err
		}

		id := fingerprintOf(o)
		earlier, found := w.renewal.delayOf(id)
		if found {
			delays[id] = earlier
		}
		if earlier.failure != nil {
			failed, failure = failed+1, earlier.failure
		}

		status.add(o.LockedUntil, now, w.cfg.Period, found && earlier.failure == nil)
	}

	if failure != nil {
		status.failure = fmt.Sprintf("%d of the locks could not be renewed: %v", max(failed, 1), failure)
	}

	w.renewal.mu.Lock()
	defer w.renewal.mu.Unlock()

	status.renewedAt = w.renewal.status.renewedAt
	w.renewal.status, w.renewal.delays = status, delays

	return nil
}

// add counts a lock that has less than half of the period left. Locks come in the order of their ends.
func (s *renewalStatus) add(end, now time.Time, period time.Duration, changesMode bool) {
	switch {
	case end.IsZero():
		return // the object never had a lock; the index counts it as Unlocked
	case changesMode:
		if s.nextModeChange.IsZero() {
			s.nextModeChange = end
		}

		// This end is expected. A later time is reported, so that it causes an alert only if the lock isn't
		// replaced afterwards.
		end = end.Add(period / 3)
	case end.Before(now):
		s.expired++
	}

	if end.Before(s.firstEnd) {
		s.firstEnd = end
	}
}
