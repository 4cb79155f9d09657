package listing

import (
	"bcm/fsm"
	"bcm/fsm/table"
)

// Order is a field to sort by.
type Order[T any] struct {
	Name  string
	Index string // an index of the table with the same keys; "" if there is none
	Key   func(v *fsm.View, row *T) string
}

// ByName sorts by a text. Case only matters between texts that are otherwise equal.
func ByName[T any](field string, name func(*T) string) Order[T] {
	return Order[T]{Name: field, Key: func(_ *fsm.View, row *T) string { return table.SortKey(name(row)) }}
}

// ByIndexedName is like [ByName], but uses the table's sorted index of names.
func ByIndexedName[T any](field string, name func(*T) string) Order[T] {
	o := ByName(field, name)
	o.Index = table.SortedIndex
	return o
}

// ByTime sorts by a time. index is an index of the table, or "".
func ByTime[T any](field, index string, at func(*T) table.Time) Order[T] {
	return Order[T]{
		Name:  field,
		Index: index,
		Key:   func(_ *fsm.View, row *T) string { return table.TimeKey(at(row)) },
	}
}

// ByNumber sorts by a number, which must not be negative.
func ByNumber[T any](field string, n func(*T) int64) Order[T] {
	return Order[T]{Name: field, Key: func(_ *fsm.View, row *T) string { return table.TimeKey(table.Time(n(row))) }}
}

// ByComputedNumber sorts by a number that depends on other rows.
func ByComputedNumber[T any](field string, n func(v *fsm.View, row *T) int64) Order[T] {
	return Order[T]{Name: field, Key: func(v *fsm.View, row *T) string { return table.TimeKey(table.Time(n(v, row))) }}
}

// ByComputedText sorts by a text that depends on other rows, such as the name of another object.
func ByComputedText[T any](field string, text func(v *fsm.View, row *T) string) Order[T] {
	return Order[T]{Name: field, Key: func(v *fsm.View, row *T) string { return table.SortKey(text(v, row)) }}
}

// ByCreation sorts by the time of creation. index is an index of the table, or "".
func ByCreation[T any](index string, meta func(*T) *table.Meta) Order[T] {
	return ByTime("created_at", index, func(row *T) table.Time { return meta(row).CreatedAt })
}

// ByChange sorts by the last change.
func ByChange[T any](meta func(*T) *table.Meta) Order[T] {
	return Order[T]{
		Name:  "updated_at",
		Index: table.ChangedIndex,
		Key:   func(_ *fsm.View, row *T) string { return table.TimeKey(table.Time(meta(row).Index)) },
	}
}
