package index

import (
	"context"
	"sync"
)

// nameLocks has a mutex for each name that is being changed. Names don't share mutexes, because an upload
// holds one until it ends.
type nameLocks struct {
	mu   sync.Mutex
	held map[string]chan struct{} // closed on release
}

// Lock waits until nobody else changes the objects of a name, or ctx ends. This is a mutex of this
// process, not an object lock in the bucket. Callers that hold several take them in the order of the
// names.
func (x *Index) Lock(ctx context.Context, ns, name string) (unlock func(), err error) {
	key := ns + "/" + name
	for {
		released, acquired := x.names.try(key)
		if acquired {
			return func() { x.names.release(key) }, nil
		}

		select {
		case <-released:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// TryLock is like [Index.Lock], but returns false instead of waiting.
func (x *Index) TryLock(ns, name string) (unlock func(), ok bool) {
	key := ns + "/" + name
	if _, acquired := x.names.try(key); !acquired {
		return nil, false
	}

	return func() { x.names.release(key) }, true
}

func (l *nameLocks) try(key string) (released <-chan struct{}, acquired bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if released, taken := l.held[key]; taken {
		return released, false
	}
	if l.held == nil {
		l.held = map[string]chan struct{}{}
	}

	l.held[key] = make(chan struct{})

	return nil, true
}

func (l *nameLocks) release(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()

	close(l.held[key])
	delete(l.held, key)
}
