package backend

import (
	"math"
	"time"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/contents"
	"bcm/fsm"
)

// Permits says which expired blobs a store may destroy: for each namespace, those that were deleted until a time, in
// nanoseconds since 1970. The zero value permits nothing that a backup may need.
type Permits map[string]int64

// AllPermits permits the destruction of every expired blob. It is for tests without a cluster.
func AllPermits() Permits { return Permits{fsm.AnyNamespace: math.MaxInt64} }

// Allow reports whether an expired blob may be destroyed. Disks and buckets ask before they destroy one.
func (p Permits) Allow(ns, name string, deletedAt int64) bool {
	return !needsPermit(ns, name) || deletedAt <= max(p[ns], p[fsm.AnyNamespace])
}

// needsPermit reports whether a backup may need a blob.
func needsPermit(ns, name string) bool {
	return ns != fsm.StateNamespace && (name == blob.KeyName || contents.IsNeeded(blob.Info{Name: name}))
}

// Expired describes the deleted blobs of a namespace that lack only a permit to be destroyed.
type Expired struct {
	Blobs       int
	DataPacks   []string // their names
	From, Until int64    // the first and the last time of deletion
}

// Add adds an expired blob, unless it needs no permit.
func (e *Expired) Add(ns, name string, deletedAt int64) {
	if !needsPermit(ns, name) {
		return
	}

	if e.Blobs == 0 || deletedAt < e.From {
		e.From = deletedAt
	}
	e.Until = max(e.Until, deletedAt)
	e.Blobs++

	if contents.IsData(blob.Info{Name: name}) {
		e.DataPacks = append(e.DataPacks, name)
	}
}

// ScanEvery returns how often a storage looks for expired blobs, if it keeps deleted ones for some time.
func ScanEvery(keepDeleted time.Duration) time.Duration { return min(keepDeleted/10, time.Hour) }
