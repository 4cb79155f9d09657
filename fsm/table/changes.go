package table

import (
	"iter"
	"slices"
)

// keptRemovals is the minimum number of removals that a table remembers.
const keptRemovals = 1024

// removals holds the ids of the rows that were removed last. Changed rows are found by
// their index; removed rows have none.
type removals struct {
	origin  *byte    // shared by all copies of one table; a restored snapshot has a new one
	dropped uint64   // number of old ids that were dropped from ids
	ids     []string // append-only, so that older copies can share it
}

func newRemovals() removals { return removals{origin: new(byte)} }

func (r *removals) add(id string) {
	if len(r.ids) >= 2*keptRemovals {
		r.dropped += keptRemovals
		r.ids = slices.Clone(r.ids[keptRemovals:])
	}
	r.ids = append(r.ids, id)
}

// since returns the ids that were added after old was copied. It returns false when they
// are no longer known, or when old belongs to another table.
func (r *removals) since(old *removals) ([]string, bool) {
	seen := old.dropped + uint64(len(old.ids))
	if r.origin != old.origin || seen < r.dropped || seen > r.dropped+uint64(len(r.ids)) {
		return nil, false
	}
	return r.ids[seen-r.dropped:], true
}

func (t *store[R]) changesSince(old *store[R]) (iter.Seq2[R, R], bool) {
	if t.rows == old.rows {
		return func(func(before, after R) bool) {}, true
	}

	gone, ok := t.removed.since(&old.removed)
	if !ok {
		return nil, false
	}

	return func(yield func(before, after R) bool) {
		for after := range t.Since(old.LastIndex()) {
			before, _ := old.Get(t.schema.Meta(after).ID)
			if any(before) != any(after) && !yield(before, after) {
				return
			}
		}

		for _, id := range gone {
			before, existed := old.Get(id)
			after, recreated := t.rows.Get(id)
			if existed && !recreated && !yield(before, after) {
				return
			}
		}
	}, true
}
