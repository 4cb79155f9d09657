package table

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/tidwall/btree"
)

// tree is the copy-on-write tree under indexes.
type tree[I any] = btree.BTreeG[I]

func newTree[I any](less func(a, b I) bool) *tree[I] {
	return btree.NewBTreeGOptions(less, btree.Options{NoLocks: true})
}

// sortStable returns items sorted by a key. Of texts, it sorts only the distinct ones, since many
// rows share one.
func sortStable[I any, K cmp.Ordered](items []I, key func(I) K) []I {
	if slices.IsSortedFunc(items, func(a, b I) int { return cmp.Compare(key(a), key(b)) }) {
		return items
	}

	if reflect.TypeFor[K]().Kind() != reflect.String {
		return sortDistinct(items, key)
	}

	type group struct {
		key   K
		count int // first the number of items, then the position of the next one
	}

	var groups []group
	known, in := make(map[K]uint32), make([]uint32, len(items))
	for i, item := range items {
		k := key(item)
		g, ok := known[k]
		if !ok {
			g = uint32(len(groups))
			known[k], groups = g, append(groups, group{key: k})
		}

		in[i] = g
		groups[g].count++
	}

	order := make([]uint32, len(groups))
	for g := range order {
		order[g] = uint32(g)
	}

	slices.SortFunc(order, func(a, b uint32) int { return cmp.Compare(groups[a].key, groups[b].key) })
	next := 0
	for _, g := range order {
		next, groups[g].count = next+groups[g].count, next
	}

	sorted := make([]I, len(items))
	for i, item := range items {
		at := &groups[in[i]].count
		sorted[*at] = item
		*at++
	}

	return sorted
}

// sortDistinct is [sortStable] for keys that few items share, such as times. Grouping them would only cost memory.
func sortDistinct[I any, K cmp.Ordered](items []I, key func(I) K) []I {
	type entry struct {
		key K
		at  int
	}

	entries := make([]entry, len(items))
	for i, item := range items {
		entries[i] = entry{key(item), i}
	}

	slices.SortFunc(entries, func(a, b entry) int { return cmp.Or(cmp.Compare(a.key, b.key), a.at-b.at) })
	sorted := make([]I, len(items))
	for i, e := range entries {
		sorted[i] = items[e.at]
	}

	return sorted
}

// order tells an index how to handle its items. compare and sort use only the key.
type order[R any, I any] struct {
	compare func(a, b I) int
	sort    func([]I) []I
	key     func(I) string
	row     func(I) R
	id      func(I) string
	pivot   func(key, id string) I
	release func(pivot I) // may be nil
	items   func(row R, emit func(I))
	loading *I // while sorted items are loaded: the newest one, which is greater than all others
}

// ordered is an index of items, which are rows or rows with a key.
type ordered[R any, I any] struct {
	*order[R, I]
	tree *tree[I]
}

func newOrdered[R any, I any](o order[R, I]) sortedRows[R] {
	return &ordered[R, I]{&o, newTree(func(a, b I) bool {
		if o.loading != nil {
			return any(b) == any(*o.loading)
		}
		return o.cmp(a, b) < 0
	})}
}

// LastID is greater than every id: ids are ASCII.
const LastID = "\xff"

func (o *order[R, I]) cmp(a, b I) int {
	if c := o.compare(a, b); c != 0 {
		return c
	}
	return cmp.Compare(o.id(a), o.id(b))
}

func (x *ordered[R, I]) copy() sortedRows[R] { return &ordered[R, I]{x.order, x.tree.Copy()} }

func (x *ordered[R, I]) update(old, row R) {
	if !isNil(old) {
		x.items(old, func(i I) {
			if isNil(row) || !x.contains(row, i) {
				x.tree.Delete(i)
			}
		})
	}

	if !isNil(row) {
		x.items(row, func(i I) { x.tree.Set(i) }) // replaces an equal item
	}
}

// contains reports whether row has an item with the key of i.
func (x *ordered[R, I]) contains(row R, i I) bool {
	found := false
	x.items(row, func(j I) { found = found || x.compare(i, j) == 0 })
	return found
}

func (x *ordered[R, I]) load(rows []R) {
	var all []I
	emit := func(i I) {
		if all == nil {
			all = make([]I, 0, len(rows))
		}
		all = append(all, i)
	}

	for _, row := range rows {
		x.items(row, emit)
	}

	all = x.sort(all)
	for i := range all {
		x.loading = &all[i]
		x.tree.Load(all[i])
	}

	x.loading = nil
	x.tree = x.tree.Copy()
	x.tree.ScanMut(func(I) bool { return true }) // see [store.load]
}

func (x *ordered[R, I]) walk(descending bool, from *Position, yield func(string, R) bool) {
	visit := func(i I) bool { return yield(x.key(i), x.row(i)) }
	if from == nil {
		if descending {
			x.tree.Reverse(visit)
		} else {
			x.tree.Scan(visit)
		}

		return
	}

	pivot := x.pivot(from.Key, from.ID)
	behind := func(i I) bool { return x.cmp(i, pivot) == 0 || visit(i) }
	if descending {
		x.tree.Descend(pivot, behind)
	} else {
		x.tree.Ascend(pivot, behind)
	}
}

func (x *ordered[R, I]) withKey(key string, yield func(R) bool) {
	pivot := x.pivot(key, "")
	x.tree.Ascend(pivot, func(i I) bool { return x.compare(i, pivot) == 0 && yield(x.row(i)) })

	if x.release != nil {
		x.release(pivot)
	}
}

func (x *ordered[R, I]) count(key string) int {
	return x.rank(x.pivot(key, LastID)) - x.rank(x.pivot(key, ""))
}

// rank counts the items before at with a binary search.
func (x *ordered[R, I]) rank(at I) int {
	lo, hi := 0, x.tree.Len()
	for lo < hi {
		mid := int(uint(lo+hi) >> 1)
		if i, _ := x.tree.GetAt(mid); x.cmp(i, at) < 0 {
			lo = mid + 1
		} else {
			hi = mid
		}
	}

	return lo
}
