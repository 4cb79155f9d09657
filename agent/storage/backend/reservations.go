package backend

import (
	"fmt"
	"sync"
	"time"

	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Reservations counts the space that uploads in progress will take, so that they can't exceed a limit
// together. The zero value is ready for use, and all methods are safe for concurrent use.
type Reservations struct {
	mu          sync.Mutex
	total       int64
	byNamespace map[string]int64
	refusals    map[string]fsm.WriteRefusal // the last one of each namespace
	ceilings    map[string]int64            // of namespaces beyond a limit; see mayExceed
}

// Room is the space of a store, as [Reservations.Reserve] needs it. Its functions are called while no
// reservation can end, so that no blob is missed on its way from reserved to stored.
type Room struct {
	// Used returns the bytes that are stored in the upload's namespace.
	Used func() int64
	// Check returns an error if the store can't take the upload besides so many reserved bytes.
	Check func(reserved int64) error
}

// Reserve reserves the space of an upload, or returns a [*NoRoomError]. The caller must call release
// after the blob is stored or has failed.
func (r *Reservations) Reserve(o Upload, room Room, now time.Time) (release func(), err error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.byNamespace == nil {
		r.byNamespace, r.refusals = map[string]int64{}, map[string]fsm.WriteRefusal{}
		r.ceilings = map[string]int64{}
	}

	used := room.Used() + r.byNamespace[o.Namespace]
	exceedsQuota := o.Quota > 0 && used+o.Size > o.Quota

	switch err := room.Check(r.total); {
	case err == nil && !exceedsQuota:
		delete(r.ceilings, o.Namespace)
	case r.mayExceed(o, used):
	case exceedsQuota:
		r.refusals[o.Namespace] = fsm.WriteRefusal{Quota: o.Quota, At: table.At(now)}
		return nil, &NoRoomError{
			Code:   blob.CodeQuota,
			Detail: fmt.Sprintf("namespace %s would use %d bytes, its quota is %d", o.Namespace, used+o.Size, o.Quota),
		}
	default:
		return nil, err
	}

	r.total += o.Size
	r.byNamespace[o.Namespace] += o.Size

	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.total -= o.Size
		r.byNamespace[o.Namespace] -= o.Size
	}, nil
}

// WithMargin adds to the size of a namespace the room that its maintenance may need.
func WithMargin(size int64) int64 { return size + size/20 + 64<<20 }

// mayExceed reports whether an upload is taken although it doesn't fit. The margin counts from the first such
// upload, because a quota may have been lowered far below the size of the namespace.
func (r *Reservations) mayExceed(o Upload, used int64) bool {
	if o.Purpose != blob.Deleting || o.isDeletionList() {
		return o.isDeletionList()
	}

	if r.ceilings[o.Namespace] == 0 {
		r.ceilings[o.Namespace] = WithMargin(used)
	}

	return used+o.Size <= r.ceilings[o.Namespace]
}

// Total returns the bytes that are reserved in all namespaces.
func (r *Reservations) Total() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.total
}

// Of returns the bytes that are reserved in a namespace.
func (r *Reservations) Of(ns string) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.byNamespace[ns]
}

// LastRefusal returns when the quota of a namespace last refused an upload, zero if it never has.
func (r *Reservations) LastRefusal(ns string) fsm.WriteRefusal {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.refusals[ns]
}
