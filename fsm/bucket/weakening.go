package bucket

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"bcm/fsm/table"
)

// WeakeningSince is the first version of the stored formats that records weakened locks.
const WeakeningSince = 9

// Weakening says that a storage's configuration protects a bucket less than before.
type Weakening struct {
	At table.Time `cbor:"at"`
	// Before has the settings before the first change, and the last known end of a lock.
	Before Locks `cbor:"before"`
}

// modesByStrength begins with the weakest mode.
var modesByStrength = []LockMode{NoLock, Governance, Compliance}

// IsWeakerThan reports whether the locks have a weaker mode or a shorter period than others.
func (l Locks) IsWeakerThan(other Locks) bool {
	return slices.Index(modesByStrength, l.Mode) < slices.Index(modesByStrength, other.Mode) || l.Period < other.Period
}

// Settings describes the mode and the period.
func (l Locks) Settings() string {
	const day = 24 * time.Hour

	switch {
	case l.Mode == NoLock:
		return "none"
	case l.Period%day == 0:
		return fmt.Sprintf("%s for %dd", l.Mode, l.Period/day)
	}

	return fmt.Sprintf("%s for %v", l.Mode, l.Period)
}

// NoteLocks compares the locks of a new report with those so far. It returns true if they have become
// weaker. Restoring the earlier settings ends a weakening.
func (b *Bucket) NoteLocks(next Locks, now table.Time) (weaker bool) {
	last := b.Report.Locks
	before := cmp.Or(b.Weakened.Before, Locks{Mode: last.Mode, Period: last.Period})

	switch {
	case !next.IsWeakerThan(before):
		b.Weakened = Weakening{}
	case next.IsWeakerThan(last):
		before.FirstEnd = last.FirstEnd
		b.Weakened, weaker = Weakening{At: now, Before: before}, true
	}

	return weaker
}

// WeakeningText describes a weakening of the locks that no user has acknowledged; it is empty if there
// is none.
func (b *Bucket) WeakeningText() string {
	if b.Weakened.At == 0 {
		return ""
	}

	return "the locks were changed from " + b.Weakened.Before.Settings() + " to " + b.Report.Locks.Settings()
}

// ExpectedLocks returns the locks that users rely on: those that were switched off, until somebody has
// acknowledged that.
func (b *Bucket) ExpectedLocks() *Locks {
	if b.Report.Locks.Mode == NoLock {
		return &b.Weakened.Before
	}

	return &b.Report.Locks
}
