package table

// lazyIndex is an index of a table that was read from a snapshot. Building the indexes of a
// million rows takes as long as reading the rows, and most changes need none of them, so a
// restarted manager accepts changes before they are built.
type lazyIndex[T any] struct {
	waitBuilt func() sortedRows[T] // waits for the index, which never changes afterwards
	modified  sortedRows[T]        // a copy with later changes; nil when there are none
}

func (x *lazyIndex[T]) current() sortedRows[T] {
	if x.modified != nil {
		return x.modified
	}
	return x.waitBuilt()
}

func (x *lazyIndex[T]) update(old, row *T) {
	if x.modified == nil {
		x.modified = x.waitBuilt().copy()
	}
	x.modified.update(old, row)
}

func (x *lazyIndex[T]) copy() sortedRows[T] {
	if x.modified != nil {
		return x.modified.copy()
	}
	return &lazyIndex[T]{waitBuilt: x.waitBuilt}
}

func (x *lazyIndex[T]) load(rows []*T) { x.current().load(rows) }

func (x *lazyIndex[T]) walk(descending bool, from *Position, yield func(key string, row *T) bool) {
	x.current().walk(descending, from, yield)
}

func (x *lazyIndex[T]) withKey(key string, yield func(row *T) bool) { x.current().withKey(key, yield) }

func (x *lazyIndex[T]) count(key string) int { return x.current().count(key) }
