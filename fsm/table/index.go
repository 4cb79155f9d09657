package table

import (
	"cmp"
	"encoding/binary"
	"strings"
	"sync"
)

// sortedRows holds rows in the order of a key and, among equal keys, of their ids.
type sortedRows[R any] interface {
	// update removes old and adds row; either may be nil.
	update(old, row R)
	// load adds all rows of a new table, in the order of their ids.
	load(rows []R)
	// walk yields the rows with their keys, ascending or descending. It begins after
	// from, or with the first row when that is nil.
	walk(descending bool, from *Position, yield func(key string, row R) bool)
	// withKey yields the rows with one key.
	withKey(key string, yield func(row R) bool)
	// count returns the number of rows with one key without visiting them.
	count(key string) int
	copy() sortedRows[R]
}

// Position is a position in an index: directly after the row with that key and id.
type Position struct{ Key, ID string }

// Index describes an index of a table.
type Index[T any] = RowIndex[*T]

// RowIndex is an [Index] by the type of the pointers; see [typed].
type RowIndex[R any] struct {
	name   string
	create func(s *RowSchema[R]) sortedRows[R]
}

// ByText is an index by a string field. It contains only the rows for which include returns
// true; nil stands for all.
func ByText[R any](name string, field func(R) *string, include func(R) bool) RowIndex[R] {
	return byField(name, include,
		func(row R) string { return *field(row) },
		func(row R) string { return *field(row) },
		func(row R, key string) { *field(row) = key })
}

// ByNumber is an index by a number or a [Time]. For include see [ByText].
func ByNumber[R any, N ~int64 | ~uint64](name string, field func(R) *N, include func(R) bool) RowIndex[R] {
	return byField(name, include,
		func(row R) N { return *field(row) },
		func(row R) string { return numberKey(uint64(*field(row))) },
		func(row R, key string) { *field(row) = N(numberOf(key)) })
}

// byField is an index whose key is a field of the row. It stores only pointers to rows and
// reads the keys from them, which takes a third of the memory of stored keys.
func byField[R any, K cmp.Ordered](name string, include func(R) bool, value func(R) K,
	key func(R) string, set func(R, string)) RowIndex[R] {
	return RowIndex[R]{name, func(s *RowSchema[R]) sortedRows[R] {
		pivots := &sync.Pool{New: func() any { return s.newRow() }} // a row for each lookup would be most garbage

		return newOrdered(order[R, R]{
			compare: func(a, b R) int { return cmp.Compare(value(a), value(b)) },
			sort:    func(rows []R) []R { return sortStable(rows, value) },
			key:     key,
			row:     func(row R) R { return row },
			id:      func(row R) string { return s.Meta(row).ID },
			pivot: func(key, id string) R {
				row := pivots.Get().(R)
				set(row, key)
				s.Meta(row).ID = id
				return row
			},
			release: func(pivot R) { pivots.Put(pivot) },
			items: func(row R, emit func(R)) {
				if include == nil || include(row) {
					emit(row)
				}
			},
		})
	}}
}

// ByPriority orders a queue: by rank, the lowest first, then by time of creation. For include
// see [ByText].
func ByPriority[R any](
	name string,
	rank func(R) uint8,
	setRank func(R, uint8),
	created func(R) *Time,
	include func(R) bool,
) RowIndex[R] {
	urgency := func(row R) uint64 { return uint64(rank(row))<<56 | uint64(max(*created(row), 0))>>7 }
	return byField(name, include, urgency,
		func(row R) string { return numberKey(urgency(row)) },
		func(row R, key string) {
			n := numberOf(key)
			setRank(row, uint8(n>>56))
			*created(row) = Time(n << 8 >> 1)
		})
}

// ByLabel returns the index [SortedIndex]. It orders by name regardless of case, and by the exact
// name among those that differ only in case.
func ByLabel[R any](label func(R) *string) RowIndex[R] {
	return RowIndex[R]{SortedIndex, func(s *RowSchema[R]) sortedRows[R] {
		return newOrdered(order[R, R]{
			compare: func(a, b R) int {
				return cmp.Or(
					cmp.Compare(strings.ToLower(*label(a)), strings.ToLower(*label(b))),
					cmp.Compare(*label(a), *label(b)),
				)
			},
			sort: func(rows []R) []R {
				return sortStable(rows, func(row R) string { return SortKey(*label(row)) })
			},
			key: func(row R) string { return SortKey(*label(row)) },
			row: func(row R) R { return row },
			id:  func(row R) string { return s.Meta(row).ID },
			pivot: func(key, id string) R {
				row := s.newRow()
				_, *label(row), _ = strings.Cut(key, "\x00")
				s.Meta(row).ID = id
				return row
			},
			items: func(row R, emit func(R)) { emit(row) },
		})
	}}
}

// SortKey returns the key of a name in [SortedIndex].
func SortKey(name string) string { return strings.ToLower(name) + "\x00" + name }

// item is a row under one of its keys. It isn't generic, so that all such indexes share the code of their tree.
type item struct {
	key string
	id  string
	row any
}

// ByEach is an index in which a row may have several keys.
func ByEach[R any](name string, keys func(row R, emit func(key string))) RowIndex[R] {
	return RowIndex[R]{name, func(s *RowSchema[R]) sortedRows[R] {
		return newOrdered(order[R, item]{
			compare: func(a, b item) int { return cmp.Compare(a.key, b.key) },
			sort:    func(items []item) []item { return sortStable(items, func(i item) string { return i.key }) },
			key:     func(i item) string { return i.key },
			row:     func(i item) R { return i.row.(R) },
			id:      func(i item) string { return i.id },
			pivot:   func(key, id string) item { return item{key: key, id: id} },
			items: func(row R, emit func(item)) {
				keys(row, func(key string) { emit(item{key, s.Meta(row).ID, row}) })
			},
		})
	}}
}

// numberOf undoes numberKey. It is 0 for other keys.
func numberOf(key string) uint64 {
	if len(key) != 8 {
		return 0
	}

	return binary.BigEndian.Uint64([]byte(key))
}

// numberKey makes a key whose order as text is the order of n as a number.
func numberKey(n uint64) string {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], n)
	return string(b[:])
}

// TimeKey is the key of t in an index by time.
func TimeKey(t Time) string { return numberKey(uint64(max(t, 0))) }
