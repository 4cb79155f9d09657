package backend

import (
	"time"

	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/internal/giveup"
)

// Purger is the part of a backend that deletes whole namespaces after the cluster has reclaimed
// them, and reports the sizes of all namespaces. All methods are safe for concurrent use.
type Purger interface {
	// Stored returns the space that a namespace uses.
	Stored(ns string) NamespaceUsage

	// Reports returns the usage reports of the repositories that wanted selects. wanted must not
	// call the backend.
	Reports(wanted func(fsm.UsageReport) bool) []fsm.UsageReport

	// StartCountdown records the reclaim of a namespace, unless it is known already. A new blob
	// in the namespace takes the reclaim back.
	StartCountdown(ns string, fence fsm.Fence) error

	// CancelCountdown takes back the reclaim of a namespace. When it returns, the namespace is either
	// purged already, or will be kept.
	CancelCountdown(ns string) error

	// Purge deletes all blobs of a reclaimed namespace. It fails unless the countdown has ended.
	Purge(ns string) error

	// PurgedAfter reports whether a namespace is empty because of a reclaim after the given fence.
	PurgedAfter(ns string, fence fsm.Fence) bool

	// KeepDeleted returns the time after which a deleted blob is expired.
	KeepDeleted() time.Duration
	// SetPermits replaces the permits. A store starts without any.
	SetPermits(Permits)
	// Reap destroys the expired blobs that the permits allow, and returns their number. A backend may leave that to
	// its background work.
	Reap() (int, error)
}

// Waiver is implemented by a backend on whose host a person can end the waiting times.
type Waiver interface {
	// Mailbox returns where that person's requests arrive.
	Mailbox() giveup.Mailbox
	// Waive makes the present deleted blobs expired, and the present reclaims due.
	Waive() error
}

// Undeleter is implemented by a backend that can take a deleted blob back without needing room for it.
type Undeleter interface {
	// Undelete reports whether it has found an intact blob with this name, size and time.
	Undelete(ns string, wanted blob.Info) (bool, error)
}
