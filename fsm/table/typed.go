package table

import "iter"

// typed makes a [store] a [Table].
//
// Go compiles generic code again for each struct, but only once for all pointers, unless they have a constraint.
// So this package does all its work on R, a pointer to a row, and only these few methods know the struct. That
// makes the package of the nouns compile several times as fast.
type typed[T any] struct{ *store[*T] }

// New returns an empty table.
func New[T any](def *Schema[T]) Table[T] { return typed[T]{newStore(def)} }

func (t typed[T]) Changes(old Table[T]) (iter.Seq2[*T, *T], bool) {
	return t.changesSince(old.(typed[T]).store)
}

func (t typed[T]) Same(other Any) bool {
	o, ok := other.(typed[T])
	return ok && t.rows == o.rows
}

func (t typed[T]) Snapshot() Table[T] { return typed[T]{t.snapshot()} }

func (t typed[T]) SnapshotAfter(last Any) Any {
	if t.dirty {
		return t.Snapshot()
	}

	return last
}

func (t typed[T]) Fork() Any { return typed[T]{t.fork()} }

func (t typed[T]) AssignTo(variable any) { *variable.(*Table[T]) = t }

// isNil compares a row with nil, which would otherwise need the constraint comparable.
func isNil[R any](row R) bool {
	var none R
	return any(row) == any(none)
}
