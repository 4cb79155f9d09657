package backend

import "bcm/fsm"

// Purger is the part of a backend that deletes whole namespaces after the cluster has released
// them, and reports the sizes of all namespaces. All methods are safe for concurrent use.
type Purger interface {
	// Stored returns the space that a namespace uses.
	Stored(ns string) NamespaceUsage

	// Reports returns the usage reports of the repositories that wanted selects. wanted must not
	// call the backend.
	Reports(wanted func(fsm.UsageReport) bool) []fsm.UsageReport

	// StartCountdown records the release of a namespace, unless it is known already. A new blob
	// in the namespace takes the release back.
	StartCountdown(ns string, fence fsm.Fence) error

	// CancelCountdown takes back the release of a namespace. When it returns, the namespace is either
	// purged already, or will be kept.
	CancelCountdown(ns string) error

	// Purge deletes all blobs of a released namespace. It fails unless the countdown has ended.
	Purge(ns string) error

	// PurgedAfter reports whether a namespace is empty because of a release after the given fence.
	PurgedAfter(ns string, fence fsm.Fence) bool

	// Reap removes the deleted blobs that have been kept for long enough, and returns their number.
	// A backend may leave that to its background work.
	Reap() (int, error)
}
