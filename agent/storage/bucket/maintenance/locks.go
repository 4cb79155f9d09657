package maintenance

import (
	"fmt"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// renewalStatus is the result of the last pass.
type renewalStatus struct {
	renewedAt time.Time
	failure   string
	expired   int64

	// If locks wait for their end to change the mode, these fields have the first of these ends, and
	// the first end that needs attention.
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

// surveyLocks sums up the locks that are left after a pass, and forgets the delays of all others.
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
		return // the index counts these
	case changesMode:
		if s.nextModeChange.IsZero() {
			s.nextModeChange = end
		}

		// This end is planned. It causes an alert only if no later report says that it was handled.
		end = end.Add(period / 3)
	case end.Before(now):
		s.expired++
	}

	if end.Before(s.firstEnd) {
		s.firstEnd = end
	}
}
