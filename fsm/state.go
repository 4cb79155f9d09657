package fsm

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"bcm/fsm/table"
)

// State has the tables that commands change, and publishes views of them. Only one goroutine may
// call Begin, Publish and Replace; any may read views.
type State struct {
	Writable *Tables
	prefetch atomic.Pointer[prefetch] // a snapshot that will soon replace the state

	// newestView holds a *View. With an atomic.Pointer, each package that reads the state would compile 400
	// further functions.
	newestView atomic.Value
}

// NewState returns an empty state.
func NewState() *State {
	s := &State{Writable: NewTables()}
	s.newestView.Store(&View{
		Tables: NewTables(),
		stale:  make(chan struct{}),
		caches: new(sync.Map),
	})

	return s
}

// forkMu guards the marks that a copy leaves on the trees of the original.
var forkMu sync.Mutex

// Fork returns a state that begins like the view and changes independently of it.
func (v *View) Fork() *State {
	forkMu.Lock()
	defer forkMu.Unlock()

	work := *v.Tables
	for i, t := range work.List() {
		work.setTable(i, t.Fork())
	}

	first := *v
	first.stale = make(chan struct{})
	first.caches = new(sync.Map)

	s := &State{Writable: &work}
	s.newestView.Store(&first)
	return s
}

// Now returns the newest view without waiting.
func (s *State) Now() *View { return s.newestView.Load().(*View) }

// View returns a view that contains the entry at index, and waits until that entry is
// applied. For index zero it returns the newest view at once.
func (s *State) View(ctx context.Context, index uint64) (*View, error) {
	for {
		v := s.Now()
		if v.Index >= index {
			return v, nil
		}

		select {
		case <-v.stale:
		case <-ctx.Done():
			return nil, fmt.Errorf("waiting for index %d, at %d: %w", index, v.Index, ctx.Err())
		}
	}
}

// Begin starts the changes of one entry. seq is its position in the record of the log at index.
// Views show the changes after [State.Publish].
func (s *State) Begin(index uint64, seq int, at table.Time, by string) *Tx {
	return &Tx{
		Tables:        s.Writable,
		Index:         index,
		At:            at,
		By:            by,
		LeaderTime:    at,
		prefetch:      &s.prefetch,
		EntryInRecord: seq,
	}
}

// Publish makes the state after the record at index visible, and wakes all who wait for it.
func (s *State) Publish(index, term uint64, at table.Time) {
	old := s.Now()
	v := &View{
		Index:  index,
		Term:   term,
		At:     at,
		Tables: s.Writable.snapshot(old.Tables),
		stale:  make(chan struct{}),
		caches: old.caches,
	}
	if v.ReplacedAtIndex() > old.Index {
		v.caches = new(sync.Map)
	}

	s.newestView.Store(v)
	close(old.stale)
}

// Replace replaces the whole state by a view from [ReadSnapshot], which must not be used
// afterwards.
func (s *State) Replace(v *View) {
	s.Writable = v.Tables
	old := s.Now()
	s.newestView.Store(&View{
		Index:  v.Index,
		At:     v.At,
		Tables: s.Writable.snapshot(NewTables()),
		stale:  make(chan struct{}),
		caches: new(sync.Map),
	})

	close(old.stale)
}

// Cache returns the value of type T that the views of one state share, for results that take long
// to compute. T must be safe for concurrent use. A view that was read from a file has none: nil.
func Cache[T any](v *View) *T {
	if v.caches == nil {
		return nil
	}

	key := (*T)(nil)
	cache, ok := v.caches.Load(key)
	if !ok {
		cache, _ = v.caches.LoadOrStore(key, new(T))
	}

	return cache.(*T)
}
