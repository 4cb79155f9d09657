package orders

import (
	"context"
	"sync"
	"time"

	"bcm/backoff"
	"bcm/fsm"
	"bcm/fsm/orderdiff"
)

// examinePause is the minimum pause between two examinations of the state for new orders, however
// busy the log is.
const examinePause = 25 * time.Millisecond

// Watcher wakes nodes that wait for orders. It examines each change of the state once, and wakes
// only the nodes whose orders may have changed. Thousands of idle nodes wait at a manager: if each
// examined every change, a busy grid would do little else.
type Watcher struct {
	currentView func() *fsm.View

	// mu makes replacing examined and closing the channels one step, so a caller of Watch never
	// gets a new state with a channel that misses a change. Only the goroutine of Run writes
	// examined, and reads it without the lock.
	mu       sync.Mutex
	examined *fsm.View
	waiting  map[string]chan struct{} // by node; closed when its orders may differ from those in examined
}

// NewWatcher returns a watcher of the state that currentView returns.
func NewWatcher(currentView func() *fsm.View) *Watcher {
	return &Watcher{
		currentView: currentView,
		examined:    currentView(),
		waiting:     make(map[string]chan struct{}),
	}
}

// Watch returns the last examined state, and a channel that is closed when the orders of a node may
// differ from those in it. The channel stays the same until then.
func (w *Watcher) Watch(node string) (examined *fsm.View, changed <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()

	c := w.waiting[node]
	if c == nil {
		c = make(chan struct{})
		w.waiting[node] = c
	}

	return w.examined, c
}

// Run examines the state whenever it changes, until ctx ends.
func (w *Watcher) Run(ctx context.Context) {
	for ctx.Err() == nil {
		w.examine(w.currentView())
		_ = backoff.Sleep(ctx, examinePause)

		select {
		case <-w.examined.Stale():
		case <-ctx.Done():
		}
	}
}

func (w *Watcher) examine(v *fsm.View) {
	changed, all := orderdiff.Changed(w.examined, v)
	w.mu.Lock()
	defer w.mu.Unlock()

	w.examined = v
	if all {
		for _, c := range w.waiting {
			close(c)
		}
		clear(w.waiting)
		return
	}

	for node := range changed {
		if c := w.waiting[node]; c != nil {
			close(c)
			delete(w.waiting, node)
		}
	}
}
