package table

import (
	"iter"
	"sync"

	"github.com/tidwall/btree"
)

// store has the rows of a [Table]. R is a pointer; see [typed].
type store[R any] struct {
	schema  *RowSchema[R]
	rows    *btree.Map[string, R]
	indexes []sortedRows[R] // in the order of schema.Indexes
	texts   searchTexts
	sum     Sum
	removed removals
	dirty   bool // changed since the last snapshot
	frozen  bool
}

func newStore[R any](def *RowSchema[R]) *store[R] {
	t := &store[R]{
		schema:  def,
		rows:    new(btree.Map[string, R]),
		removed: newRemovals(),
	}

	for _, x := range def.Indexes {
		t.indexes = append(t.indexes, x.create(def))
	}

	return t
}

func (t *store[R]) Len() int { return t.rows.Len() }

func (t *store[R]) Name() string { return t.schema.Name }

func (t *store[R]) IntroducedIn() int { return t.schema.Since }

func (t *store[R]) Meta(row R) *Meta { return t.schema.Meta(row) }

func (t *store[R]) Label(row R) string {
	if t.schema.Label == nil {
		return ""
	}
	return *t.schema.Label(row)
}

func (t *store[R]) Get(id string) (R, bool) { return t.rows.Get(id) }

func (t *store[R]) Find(ref string) (R, bool) {
	row, ok := t.rows.Get(ref)
	if ok || t.schema.Label == nil {
		return row, ok
	}

	return t.Named(ref)
}

func (t *store[R]) Has(id string) bool {
	_, ok := t.Get(id)
	return ok
}

func (t *store[R]) Named(name string) (none R, _ bool) {
	for row := range t.By(NameIndex, name) {
		return row, true
	}
	return none, false
}

func (t *store[R]) All() iter.Seq[R] {
	return func(yield func(R) bool) {
		t.rows.Scan(func(_ string, row R) bool { return yield(row) })
	}
}

func (t *store[R]) After(id string) iter.Seq[R] {
	return func(yield func(R) bool) {
		t.rows.Ascend(id, func(k string, row R) bool { return k == id || yield(row) })
	}
}

func (t *store[R]) By(index, key string) iter.Seq[R] {
	x := t.index(index)
	return func(yield func(R) bool) { x.withKey(key, yield) }
}

func (t *store[R]) Count(index, key string) int { return t.index(index).count(key) }

func (t *store[R]) Walk(index string, descending bool, from *Position) iter.Seq2[string, R] {
	x := t.index(index)
	return func(yield func(string, R) bool) { x.walk(descending, from, yield) }
}

func (t *store[R]) Since(index uint64) iter.Seq[R] {
	return func(yield func(R) bool) {
		t.indexes[0].walk(false, &Position{Key: numberKey(index + 1)}, func(_ string, row R) bool {
			return yield(row)
		})
	}
}

func (t *store[R]) LastIndex() (last uint64) {
	t.indexes[0].walk(true, nil, func(_ string, row R) bool {
		last = t.schema.Meta(row).Index
		return false
	})
	return last
}

func (t *store[R]) index(name string) sortedRows[R] {
	for i := range t.schema.Indexes {
		if t.schema.Indexes[i].name == name {
			return t.indexes[i]
		}
	}

	panic("table: " + t.schema.Name + " has no index " + name)
}

func (t *store[R]) First() R {
	_, row, _ := t.rows.Min()
	return row
}

func (t *store[R]) Last() R {
	_, row, _ := t.rows.Max()
	return row
}

func (t *store[R]) Set(row R) (old R) {
	t.mustBeWritable()
	old, _ = t.rows.Set(t.schema.Meta(row).ID, row)
	t.updateDerived(old, row)
	return old
}

func (t *store[R]) Delete(id string) (old R) {
	t.mustBeWritable()
	old, ok := t.rows.Delete(id)
	if ok {
		t.removed.add(id)
		var none R
		t.updateDerived(old, none)
	}

	return old
}

// mustBeWritable catches writes to a snapshot, which readers share.
func (t *store[R]) mustBeWritable() {
	if t.frozen {
		panic("table: a snapshot of " + t.schema.Name + " can't be changed")
	}
}

// updateDerived updates everything that is derived from the rows. Either old or row may be
// nil.
func (t *store[R]) updateDerived(old, row R) {
	t.dirty = true
	for _, x := range t.indexes {
		x.update(old, row)
	}

	if !isNil(old) {
		t.sum.subtract(t.rowSum(old))
	}
	if !isNil(row) {
		t.sum.add(t.rowSum(row))
	}
	if t.schema.SearchIndex {
		t.updateSearchTexts(old, row)
	}
}

// load fills an empty table with rows, which must come in the order of their ids. The caller
// has already added them to the table's sum.
func (t *store[R]) load(rows []R) {
	for i, x := range t.indexes {
		t.indexes[i] = &lazyIndex[R]{waitBuilt: sync.OnceValue(func() sortedRows[R] {
			x.load(rows)
			return x
		})}
	}

	for _, row := range rows {
		t.rows.Load(t.schema.Meta(row).ID, row)
	}

	// Loading leaves half of the memory of each tree node unused. Copying the tree and
	// visiting it for changes replaces the nodes by copies without unused memory.
	t.rows = t.rows.Copy()
	t.rows.ScanMut(func(string, R) bool { return true })
	if t.schema.SearchIndex {
		t.rebuildSearchTexts()
	}

	t.dirty = true
}

func (t *store[R]) snapshot() *store[R] {
	c := t.copy()
	c.frozen = true
	t.dirty = false
	return c
}

func (t *store[R]) copy() *store[R] {
	c := *t
	c.rows = t.rows.Copy()
	c.indexes = make([]sortedRows[R], len(t.indexes))
	for i := range t.indexes {
		c.indexes[i] = t.indexes[i].copy()
	}

	c.dirty, c.frozen = false, false
	return &c
}
