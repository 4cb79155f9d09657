package table

import (
	"cmp"
	"encoding/binary"
	"strings"
)

// sortedRows holds rows in the order of a key and, among equal keys, of their ids.
type sortedRows[T any] interface {
	// update removes old and adds row; either may be nil.
	update(old, row *T)
	// load adds all rows of a new table, in the order of their ids.
	load(rows []*T)
	// walk yields the rows with their keys, ascending or descending. It begins after
	// from, or with the first row when that is nil.
	walk(descending bool, from *Position, yield func(key string, row *T) bool)
	// withKey yields the rows with one key.
	withKey(key string, yield func(row *T) bool)
	// count returns the number of rows with one key without visiting them.
	count(key string) int
	copy() sortedRows[T]
}

// Position is a position in an index: directly after the row with that key and id.
type Position struct{ Key, ID string }

// Index describes an index of a table.
type Index[T any] struct {
	name   string
	create func(meta func(*T) *Meta) sortedRows[T]
}

// ByText is an index by a string field. It contains only the rows for which include returns
// true; nil stands for all.
func ByText[T any](name string, field func(*T) *string, include func(*T) bool) Index[T] {
	return byField(name, include,
		func(row *T) string { return *field(row) },
		func(row *T) string { return *field(row) },
		func(row *T, key string) { *field(row) = key })
}

// ByNumber is an index by a number or a [Time]. For include see [ByText].
func ByNumber[T any, N ~int64 | ~uint64](name string, field func(*T) *N, include func(*T) bool) Index[T] {
	return byField(name, include,
		func(row *T) N { return *field(row) },
		func(row *T) string { return numberKey(uint64(*field(row))) },
		func(row *T, key string) {
			if len(key) == 8 {
				*field(row) = N(binary.BigEndian.Uint64([]byte(key)))
			}
		})
}

// byField is an index whose key is a field of the row. It stores only pointers to rows and
// reads the keys from them, which takes a third of the memory of stored keys.
func byField[T any, K cmp.Ordered](name string, include func(*T) bool, value func(*T) K,
	key func(*T) string, set func(*T, string)) Index[T] {
	return Index[T]{name, func(meta func(*T) *Meta) sortedRows[T] {
		return newOrdered(order[T, *T]{
			compare: func(a, b *T) int { return cmp.Compare(value(a), value(b)) },
			sort:    func(rows []*T) []*T { return sortStable(rows, value) },
			key:     key,
			row:     func(row *T) *T { return row },
			id:      func(row *T) string { return meta(row).ID },
			pivot: func(key, id string) *T {
				row := new(T)
				set(row, key)
				meta(row).ID = id
				return row
			},
			items: func(row *T, emit func(*T)) {
				if include == nil || include(row) {
					emit(row)
				}
			},
		})
	}}
}

// ByPriority orders a queue: by rank, the lowest first, then by time of creation. For include
// see [ByText].
func ByPriority[T any](
	name string,
	rank func(*T) uint8,
	setRank func(*T, uint8),
	created func(*T) *Time,
	include func(*T) bool,
) Index[T] {
	urgency := func(row *T) uint64 { return uint64(rank(row))<<56 | uint64(max(*created(row), 0))>>7 }
	return byField(name, include, urgency,
		func(row *T) string { return numberKey(urgency(row)) },
		func(row *T, key string) {
			if len(key) == 8 {
				n := binary.BigEndian.Uint64([]byte(key))
				setRank(row, uint8(n>>56))
				*created(row) = Time(n << 8 >> 1)
			}
		})
}

// ByLabel returns the index [SortedIndex]. It orders by name regardless of case, and by the exact
// name among those that differ only in case.
func ByLabel[T any](label func(*T) *string) Index[T] {
	return Index[T]{SortedIndex, func(meta func(*T) *Meta) sortedRows[T] {
		return newOrdered(order[T, *T]{
			compare: func(a, b *T) int {
				return cmp.Or(
					cmp.Compare(strings.ToLower(*label(a)), strings.ToLower(*label(b))),
					cmp.Compare(*label(a), *label(b)),
				)
			},
			sort: func(rows []*T) []*T {
				return sortStable(rows, func(row *T) string { return SortKey(*label(row)) })
			},
			key: func(row *T) string { return SortKey(*label(row)) },
			row: func(row *T) *T { return row },
			id:  func(row *T) string { return meta(row).ID },
			pivot: func(key, id string) *T {
				row := new(T)
				_, *label(row), _ = strings.Cut(key, "\x00")
				meta(row).ID = id
				return row
			},
			items: func(row *T, emit func(*T)) { emit(row) },
		})
	}}
}

// SortKey returns the key of a name in [SortedIndex].
func SortKey(name string) string { return strings.ToLower(name) + "\x00" + name }

// ByEach is an index in which a row may have several keys.
func ByEach[T any](name string, keys func(row *T, emit func(key string))) Index[T] {
	type item struct {
		key string
		id  string
		row *T
	}

	return Index[T]{name, func(meta func(*T) *Meta) sortedRows[T] {
		return newOrdered(order[T, item]{
			compare: func(a, b item) int { return cmp.Compare(a.key, b.key) },
			sort:    func(items []item) []item { return sortStable(items, func(i item) string { return i.key }) },
			key:     func(i item) string { return i.key },
			row:     func(i item) *T { return i.row },
			id:      func(i item) string { return i.id },
			pivot:   func(key, id string) item { return item{key: key, id: id} },
			items: func(row *T, emit func(item)) {
				keys(row, func(key string) { emit(item{key, meta(row).ID, row}) })
			},
		})
	}}
}

// numberKey makes a key whose order as text is the order of n as a number.
func numberKey(n uint64) string {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], n)
	return string(b[:])
}

// TimeKey is the key of t in an index by time.
func TimeKey(t Time) string { return numberKey(uint64(max(t, 0))) }
