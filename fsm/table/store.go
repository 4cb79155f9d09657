package table

import (
	"iter"
	"sync"

	"github.com/tidwall/btree"
)

// store implements [Table].
type store[T any] struct {
	def    *Schema[T]
	rows   *btree.Map[string, *T]
	idx    []sortedRows[T] // in the order of def.Indexes
	texts  searchTexts
	sum    Sum
	gone   removals
	dirty  bool // changed since the last snapshot
	frozen bool
}

// New returns an empty table.
func New[T any](def *Schema[T]) Table[T] { return newStore(def) }

func newStore[T any](def *Schema[T]) *store[T] {
	t := &store[T]{
		def:  def,
		rows: new(btree.Map[string, *T]),
		gone: newRemovals(),
	}

	for _, x := range def.Indexes {
		t.idx = append(t.idx, x.open(def.Meta))
	}

	return t
}

func (t *store[T]) Len() int { return t.rows.Len() }

func (t *store[T]) Name() string { return t.def.Name }

func (t *store[T]) IntroducedIn() int { return t.def.Since }

func (t *store[T]) Meta(row *T) *Meta { return t.def.Meta(row) }

func (t *store[T]) Label(row *T) string {
	if t.def.Label == nil {
		return ""
	}
	return *t.def.Label(row)
}

func (t *store[T]) Get(id string) (*T, bool) { return t.rows.Get(id) }

func (t *store[T]) Find(ref string) (*T, bool) {
	if row, ok := t.rows.Get(ref); ok {
		return row, true
	}
	if t.def.Label == nil {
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
	return func(yield func(*T) bool) { x.by(key, yield) }
}

func (t *store[T]) Count(index, key string) int { return t.index(index).count(key) }

func (t *store[T]) Walk(index string, descending bool, from *Position) iter.Seq2[string, *T] {
	x := t.index(index)
	return func(yield func(string, *T) bool) { x.walk(descending, from, yield) }
}

func (t *store[T]) Since(index uint64) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		t.idx[0].walk(false, &Position{Key: numberKey(index + 1)}, func(_ string, row *T) bool { return yield(row) })
	}
}

func (t *store[T]) LastIndex() (last uint64) {
	t.idx[0].walk(true, nil, func(_ string, row *T) bool {
		last = t.def.Meta(row).Index
		return false
	})
	return last
}

func (t *store[T]) index(name string) sortedRows[T] {
	for i := range t.def.Indexes {
		if t.def.Indexes[i].name == name {
			return t.idx[i]
		}
	}

	panic("table: " + t.def.Name + " has no index " + name)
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
	t.mustBeOpen()
	old, _ = t.rows.Set(t.def.Meta(row).ID, row)
	t.changed(old, row)
	return old
}

func (t *store[T]) Delete(id string) (old *T) {
	t.mustBeOpen()
	old, ok := t.rows.Delete(id)
	if ok {
		t.gone.add(id)
		t.changed(old, nil)
	}

	return old
}

// mustBeOpen catches writes to a snapshot, which readers share.
func (t *store[T]) mustBeOpen() {
	if t.frozen {
		panic("table: a snapshot of " + t.def.Name + " can't be changed")
	}
}

// changed updates everything that is derived from the rows. Either old or row may be
// nil.
func (t *store[T]) changed(old, row *T) {
	t.dirty = true
	for _, x := range t.idx {
		x.update(old, row)
	}

	if old != nil {
		t.sum.subtract(t.rowSum(old))
	}
	if row != nil {
		t.sum.add(t.rowSum(row))
	}
	if t.def.SearchIndex {
		t.changedText(old, row)
	}
}

// load fills an empty table with rows, which must come in the order of their ids. The caller
// has already added them to the table's sum.
func (t *store[T]) load(rows []*T) {
	for i, x := range t.idx {
		t.idx[i] = &lazyIndex[T]{built: sync.OnceValue(func() sortedRows[T] {
			x.load(rows)
			return x
		})}
	}

	for _, row := range rows {
		t.rows.Load(t.def.Meta(row).ID, row)
	}

	// Loading leaves half of the memory of each tree node unused. Copying the tree and
	// visiting it for changes replaces the nodes by copies without unused memory.
	t.rows = t.rows.Copy()
	t.rows.ScanMut(func(string, *T) bool { return true })
	if t.def.SearchIndex {
		t.writeTexts()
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
	c.idx = make([]sortedRows[T], len(t.idx))
	for i := range t.idx {
		c.idx[i] = t.idx[i].copy()
	}

	c.dirty, c.frozen = false, false
	return &c
}
