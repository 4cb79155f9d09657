package model

import (
	"iter"
	"slices"
	"sync"

	"bcm/fsm"
)

// serverCache has the values of one type that were derived from the rows of SEP sesam servers.
type serverCache[Row any, Input comparable, Value any] struct {
	mu      sync.Mutex
	entries map[CacheKey]cacheEntry[Row, Input, Value]
}

type cacheEntry[Row, Input, Value any] struct {
	rows  []*Row
	input Input
	value Value
}

// CacheKey names a value that is derived from a part of a server's rows.
type CacheKey struct{ Server, Part string }

// Cached returns the result of derive, and calls it only if the rows or the other input have changed. Rows never
// change in place, so it compares their addresses. The caller must not modify the result.
func Cached[Row any, Input comparable, Value any](
	v *fsm.View,
	key CacheKey,
	rows iter.Seq[*Row],
	input Input,
	derive func(rows []*Row) Value,
) Value {
	cache := fsm.Cache[serverCache[Row, Input, Value]](v)
	if cache == nil {
		return derive(slices.Collect(rows))
	}

	cache.mu.Lock() // concurrent requests wait for one computation
	defer cache.mu.Unlock()

	known, ok := cache.entries[key]
	current := slices.AppendSeq(make([]*Row, 0, len(known.rows)), rows)
	if ok && known.input == input && slices.Equal(known.rows, current) {
		return known.value
	}

	if cache.entries == nil {
		cache.entries = map[CacheKey]cacheEntry[Row, Input, Value]{}
	}

	for other := range cache.entries {
		if !v.Servers.Has(other.Server) {
			delete(cache.entries, other)
		}
	}

	value := derive(current)
	cache.entries[key] = cacheEntry[Row, Input, Value]{current, input, value}

	return value
}
