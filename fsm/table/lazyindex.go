package table

// lazyIndex is an index of a table that was read from a snapshot. Building the indexes of a
// million rows takes as long as reading the rows, and most changes need none of them, so a
// restarted manager accepts changes before they are built.
type lazyIndex[R any] struct {
	waitBuilt func() sortedRows[R] // waits for the index, which never changes afterwards
	modified  sortedRows[R]        // a copy with later changes; nil when there are none
}

func (x *lazyIndex[R]) current() sortedRows[R] {
	if x.modified != nil {
		return x.modified
	}
	return x.waitBuilt()
}

func (x *lazyIndex[R]) update(old, row R) {
	if x.modified == nil {
		x.modified = x.waitBuilt().copy()
	}
	x.modified.update(old, row)
}

func (x *lazyIndex[R]) copy() sortedRows[R] {
	if x.modified != nil {
		return x.modified.copy()
	}
	return &lazyIndex[R]{waitBuilt: x.waitBuilt}
}

func (x *lazyIndex[R]) load(rows []R) { x.current().load(rows) }

func (x *lazyIndex[R]) walk(descending bool, from *Position, yield func(key string, row R) bool) {
	x.current().walk(descending, from, yield)
}

func (x *lazyIndex[R]) withKey(key string, yield func(row R) bool) { x.current().withKey(key, yield) }

func (x *lazyIndex[R]) count(key string) int { return x.current().count(key) }
