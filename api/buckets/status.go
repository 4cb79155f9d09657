package buckets

import (
	"time"

	"bcm/api/naming"
	"bcm/fsm"
	"bcm/fsm/bucket"
)

// Status is the most serious problem of a bucket.
type Status string

// The statuses of a bucket, the most serious first.
const (
	Tampered      Status = "tampered"
	NoStorage     Status = "no_storage"
	Offline       Status = "offline"
	Unreachable   Status = "unreachable"
	LocksEnding   Status = "locks_ending"
	LocksWeakened Status = "locks_weakened"
	CheckFailed   Status = "check_failed"
	Unused        Status = "unused"
	OK            Status = "ok"
)

// Statuses returns all statuses, the most serious first.
func Statuses() []Status {
	return []Status{Tampered, NoStorage, Offline, Unreachable, LocksEnding, LocksWeakened, CheckFailed, Unused, OK}
}

// StatusOf returns the status of a bucket, and a reason unless it is OK.
func StatusOf(v *fsm.View, b *bucket.Bucket, now time.Time) (Status, string) {
	owner, exists := v.Nodes.Get(b.Owner)
	report := &b.Report

	switch {
	case b.Owner == "":
		return Unused, "no storage owns it"
	case b.IsTamperedWith():
		return Tampered, "somebody else has changed " + fsm.Plural(report.Tampering.Objects, "object")
	case !exists:
		return NoStorage, "its storage " + naming.Node(v, b.Owner) + " was removed"
	case !owner.Up():
		return Offline, "its storage " + owner.Name + " is not online"
	case report.Outage.Since != 0:
		return Unreachable, report.Outage.Reason
	case LocksEndSoon(b, now):
		return LocksEnding, "locks are not being renewed, and the first one lasts until " +
			b.ExpectedLocks().FirstEnd.Time().UTC().Format("2006-01-02 15:04 UTC")
	case b.Weakened.At != 0:
		return LocksWeakened, b.WeakeningText()
	case len(report.Check.Problems) > 0:
		return CheckFailed, report.Check.Problems[0]
	}

	return OK, ""
}

// LockWarningTime returns when the first lock has only a quarter of its period left, or 0 if the
// bucket has no locks. Owners renew a lock when half is left.
func LockWarningTime(b *bucket.Bucket) fsm.Time {
	locks := b.ExpectedLocks()
	if locks.Mode == bucket.NoLock || locks.FirstEnd == 0 {
		return 0
	}

	return locks.FirstEnd.Add(-locks.Period / 4)
}

// LocksEndSoon reports whether a lock has less than a quarter of its period left. It needs only the
// last report, so it also becomes true if the owner has died.
func LocksEndSoon(b *bucket.Bucket, now time.Time) bool {
	warningTime := LockWarningTime(b)

	return warningTime != 0 && warningTime < fsm.At(now)
}
