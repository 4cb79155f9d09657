package table

import (
	"iter"
	"sync"

	"github.com/tidwall/btree"
)

// store implements [Table].
type store[T any] struct {
	schema  *Schema[T]
	rows    *btree.Map[string, *T]
	indexes []sortedRows[T] // in the order of schema.Indexes
	texts   searchTexts
	sum     Sum
	removed removals
	dirty   bool // changed since the last snapshot
	frozen  bool
}

// New returns an empty table.
func New[T any](def *Schema[T]) Table[T] { return newStore(def) }

func newStore[T any](def *Schema[T]) *store[T] {
	t := &store[T]{
		schema:  def,
		rows:    new(btree.Map[string, *T]),
		removed: newRemovals(),
	}

	for _, x := range def.Indexes {
		t.indexes = append(t.indexes, x.create(def.Meta))
	}

	return t
}

func (t *store[T]) Len() int { return t.rows.Len() }

func (t *store[T]) Name() string { return t.schema.Name }

func (t *store[T]) IntroducedIn() int { return t.schema.Since }

func (t *store[T]) Meta(row *T) *Meta { return t.schema.Meta(row) }

func (t *store[T]) Label(row *T) string {
	if t.schema.Label == nil {
		return ""
	}
	return *t.schema.Label(row)
}

func (t *store[T]) Get(id string) (*T, bool) { return t.rows.Get(id) }

func (t *store[T]) Find(ref string) (*T, bool) {
	if row, ok := t.rows.Get(ref); ok {
		return row, true
	}
	if t.schema.Label == nil {
		return nil, false
	}

	return t.Named(ref)
}

func (t *store[T]) Has(id string) bool {
	_, ok := t.Get(id)
	return ok
}

func (t *store[T]) Named(name string) (*T, bool) {
	for row := range t.By(NameIndex, name) {
		return row, true
	}
	return nil, false
}

func (t *store[T]) All() iter.Seq[*T] {
	return func(yield func(*T) bool) {
		t.rows.Scan(func(_ string, row *T) bool { return yield(row) })
	}
}

func (t *store[T]) After(id string) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		t.rows.Ascend(id, func(k string, row *T) bool { return k == id || yield(row) })
	}
}

func (t *store[T]) By(index, key string) iter.Seq[*T] {
	x := t.index(index)
	return func(yield func(*T) bool) { x.withKey(key, yield) }
}

func (t *store[T]) Count(index, key string) int { return t.index(index).count(key) }

func (t *store[T]) Walk(index string, descending bool, from *Position) iter.Seq2[string, *T] {
	x := t.index(index)
	return func(yield func(string, *T) bool) { x.walk(descending, from, yield) }
}

func (t *store[T]) Since(index uint64) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		t.indexes[0].walk(false, &Position{Key: numberKey(index + 1)}, func(_ string, row *T) bool {
			return yield(row)
		})
	}
}

func (t *store[T]) LastIndex() (last uint64) {
	t.indexes[0].walk(true, nil, func(_ string, row *T) bool {
		last = t.schema.Meta(row).Index
		return false
	})
	return last
}

func (t *store[T]) index(name string) sortedRows[T] {
	for i := range t.schema.Indexes {
		if t.schema.Indexes[i].name == name {
			return t.indexes[i]
		}
	}

	panic("table: " + t.schema.Name + " has no index " + name)
}

func (t *store[T]) First() *T {
	_, row, _ := t.rows.Min()
	return row
}

func (t *store[T]) Last() *T {
	_, row, _ := t.rows.Max()
	return row
}

func (t *store[T]) Set(row *T) (old *T) {
	t.mustBeWritable()
	old, _ = t.rows.Set(t.schema.Meta(row).ID, row)
	t.updateDerived(old, row)
	return old
}

func (t *store[T]) Delete(id string) (old *T) {
	t.mustBeWritable()
	old, ok := t.rows.Delete(id)
	if ok {
		t.removed.add(id)
		t.updateDerived(old, nil)
	}

	return old
}

// mustBeWritable catches writes to a snapshot, which readers share.
func (t *store[T]) mustBeWritable() {
	if t.frozen {
		panic("table: a snapshot of " + t.schema.Name + " can't be changed")
	}
}

// updateDerived updates everything that is derived from the rows. Either old or row may be
// nil.
func (t *store[T]) updateDerived(old, row *T) {
	t.dirty = true
	for _, x := range t.indexes {
		x.update(old, row)
	}

	if old != nil {
		t.sum.subtract(t.rowSum(old))
	}
	if row != nil {
		t.sum.add(t.rowSum(row))
	}
	if t.schema.SearchIndex {
		t.updateSearchTexts(old, row)
	}
}

// load fills an empty table with rows, which must come in the order of their ids. The caller
// has already added them to the table's sum.
func (t *store[T]) load(rows []*T) {
	for i, x := range t.indexes {
		t.indexes[i] = &lazyIndex[T]{waitBuilt: sync.OnceValue(func() sortedRows[T] {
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
	t.rows.ScanMut(func(string, *T) bool { return true })
	if t.schema.SearchIndex {
		t.rebuildSearchTexts()
	}

	t.dirty = true
}

func (t *store[T]) Snapshot() Table[T] {
	c := t.copy()
	c.frozen = true
	t.dirty = false
	return c
}

func (t *store[T]) copy() *store[T] {
	c := *t
	c.rows = t.rows.Copy()
	c.indexes = make([]sortedRows[T], len(t.indexes))
	for i := range t.indexes {
		c.indexes[i] = t.indexes[i].copy()
	}

	c.dirty, c.frozen = false, false
	return &c
}
