package listing

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"bcm/api/problem"
	"bcm/fsm"
	"bcm/fsm/table"
)

// OriginFilter is the name of the filter for the origin of rows.
const OriginFilter = "origin"

// Filter is a query parameter that selects rows. If it is given several times, a row must match one
// of the values.
type Filter[T any] struct {
	Name          string
	Summary       string   // what it does, for the documentation
	AllowedValues []string // all valid values; nil if there is no fixed set
	Index         string   // an index of the table with the same keys; "" if there is none

	// Groups divides the values. A row must match one value of each group. It may be nil.
	Groups func(values []string) [][]string
	// KeyedByName is set if rows from SEP sesam servers refer to the object by its name instead of
	// its id. If the request also filters by origin, the name then matches those rows too.
	KeyedByName bool
	// Key converts a value to the key that Has gets; nil if they are the same.
	Key func(v *fsm.View, value string) (string, error)
	// IDs returns the keys for a value that names objects. Key is only used if there are none.
	IDs func(v *fsm.View, value string) []string
	// Has reports whether a row has a key.
	Has func(row *T, key string) bool
	// HasInView replaces Has if the answer depends on other rows, too.
	HasInView func(v *fsm.View, row *T, key string) bool
}

// Condition is a filter with the requested keys. A row matches if it has one of them.
type Condition[T any] struct {
	Filter[T]
	Keys []string
}

// FixedCondition returns a condition that does not depend on the query.
func FixedCondition[T any](f Filter[T], keys ...string) []Condition[T] {
	return []Condition[T]{{f, keys}}
}

// keys returns the keys for a value of the query.
func (f *Filter[T]) keys(v *fsm.View, value string) ([]string, error) {
	if f.IDs != nil {
		if ids := f.IDs(v, value); len(ids) > 0 {
			return ids, nil
		}
	}

	key, err := f.parseKey(v, value)
	return []string{key}, err
}

// parseKey returns the key for a value of the query.
func (f *Filter[T]) parseKey(v *fsm.View, value string) (string, error) {
	if f.AllowedValues != nil && !slices.Contains(f.AllowedValues, value) {
		return "", problem.Invalid(f.Name, "%q is not one of %s", value, strings.Join(f.AllowedValues, ", "))
	}
	if f.Key == nil {
		return value, nil
	}

	return f.Key(v, value)
}

// Since returns a filter for rows at or after a time.
func Since[T any](name, summary string, at func(*T) table.Time) Filter[T] {
	return Filter[T]{
		Name:    name,
		Summary: summary,
		Key:     timeKeyParser(name),
		Has:     func(row *T, key string) bool { return table.TimeKey(at(row)) >= key },
	}
}

// Before returns a filter for rows before a time.
func Before[T any](name, summary string, at func(*T) table.Time) Filter[T] {
	return Filter[T]{
		Name:    name,
		Summary: summary,
		Key:     timeKeyParser(name),
		Has:     func(row *T, key string) bool { return table.TimeKey(at(row)) < key },
	}
}

func timeKeyParser(name string) func(*fsm.View, string) (string, error) {
	return func(_ *fsm.View, value string) (string, error) {
		at, err := time.Parse(time.RFC3339, value)
		if err != nil || at.Year() < 1970 || at.Year() > 2261 {
			return "", problem.Invalid(name, "%q is not a time as in 2006-01-02T15:04:05Z", value)
		}
		return table.TimeKey(table.At(at)), nil
	}
}

// Bool returns a filter with the values true and false.
func Bool[T any](name, summary string, predicate func(*T) bool) Filter[T] {
	return Filter[T]{
		Name:          name,
		Summary:       summary,
		AllowedValues: []string{"true", "false"},
		Has:           func(row *T, key string) bool { return strconv.FormatBool(predicate(row)) == key },
	}
}

// condition returns the condition that a row has one of the values.
func (f Filter[T]) condition(v *fsm.View, values []string, hasOrigin bool) (Condition[T], error) {
	c := Condition[T]{Filter: f}
	if f.HasInView != nil {
		c.Has = func(row *T, key string) bool { return f.HasInView(v, row, key) }
	}

	for _, value := range values {
		keys, err := f.keys(v, value)
		if err != nil {
			return c, err
		}

		c.Keys = append(c.Keys, keys...)
		if f.KeyedByName && hasOrigin {
			c.Keys = append(c.Keys, value)
		}
	}

	slices.Sort(c.Keys)
	c.Keys = slices.Compact(c.Keys)
	return c, nil
}
