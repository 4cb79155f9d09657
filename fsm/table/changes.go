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
	origin *byte    // shared by all copies of one table; a restored snapshot has a new one
	before uint64   // how many were dropped from ids
	ids    []string // append-only, so that older copies can share it
}

func newRemovals() removals { return removals{origin: new(byte)} }

func (r *removals) add(id string) {
	if len(r.ids) >= 2*keptRemovals {
		r.before += keptRemovals
		r.ids = slices.Clone(r.ids[keptRemovals:])
	}
	r.ids = append(r.ids, id)
}

// since returns the ids that were added after old was copied. It returns false when they
// are no longer known, or when old belongs to another table.
func (r *removals) since(old *removals) ([]string, bool) {
	seen := old.before + uint64(len(old.ids))
	if r.origin != old.origin || seen < r.before || seen > r.before+uint64(len(r.ids)) {
		return nil, false
	}
	return r.ids[seen-r.before:], true
}

func (t *store[T]) Changes(old Table[T]) (iter.Seq2[*T, *T], bool) {
	if t.Same(old) {
		return func(func(was, is *T) bool) {}, true
	}

	gone, ok := t.gone.since(&old.(*store[T]).gone)
	if !ok {
		return nil, false
	}

	return func(yield func(was, is *T) bool) {
		for is := range t.Since(old.LastIndex()) {
			was, _ := old.Get(t.def.Meta(is).ID)
			if was != is && !yield(was, is) {
				return
			}
		}

		for _, id := range gone {
			was, there := old.Get(id)
			_, back := t.rows.Get(id)
			if there && !back && !yield(was, nil) {
				return
			}
		}
	}, true
}
