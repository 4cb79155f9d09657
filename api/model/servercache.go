package model

import (
	"cmp"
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
	stamp objectStamp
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
	return cached(v, key, objectStamp{}, rows, input, derive)
}

// CachedObjects is like [Cached] for a server's objects of some kinds. It visits them only after a change there.
func CachedObjects[Input comparable, Value any](
	v *fsm.View,
	server string,
	kinds []fsm.RemoteKind,
	input Input,
	derive func(rows []*fsm.RemoteObject) Value,
) Value {
	return cached(v, CacheKey{Server: server}, stampOf(v, server), ObjectsOf(v, server, kinds...), input, derive)
}

func cached[Row any, Input comparable, Value any](
	v *fsm.View,
	key CacheKey,
	stamp objectStamp,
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
	hasSameStamp := stamp != objectStamp{} && stamp == known.stamp
	if ok && known.input == input && (hasSameStamp || areSame(known.rows, rows)) {
		known.stamp = cmp.Or(stamp, known.stamp)
		cache.entries[key] = known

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

	current := slices.AppendSeq(make([]*Row, 0, len(known.rows)), rows)
	value := derive(current)
	cache.entries[key] = cacheEntry[Row, Input, Value]{stamp, current, input, value}

	return value
}

func areSame[Row any](known []*Row, rows iter.Seq[*Row]) bool {
	for row := range rows {
		if len(known) == 0 || known[0] != row {
			return false
		}
		known = known[1:]
	}

	return len(known) == 0
}

// objectStamp changes whenever an object of a server is stored or dropped. The zero value means unknown.
type objectStamp struct {
	lastStored uint64
	count      int
}

// lastStores has the index at which each server last got a new or changed object, up to that of a view.
type lastStores struct {
	mu       sync.Mutex
	index    uint64
	byServer map[string]uint64
}

func stampOf(v *fsm.View, server string) objectStamp {
	last := fsm.Cache[lastStores](v)
	if last == nil {
		return objectStamp{}
	}

	last.mu.Lock()
	defer last.mu.Unlock()

	if v.Index < last.index {
		return objectStamp{}
	}
	if last.byServer == nil {
		last.byServer = map[string]uint64{}
	}

	for m := range v.RemoteObjects.Since(last.index) {
		last.byServer[m.Server] = m.Index
	}

	last.index = v.Index
	return objectStamp{last.byServer[server], v.RemoteObjects.Count("server", server)}
}
