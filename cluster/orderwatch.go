package cluster

import (
	"context"
	"sync"
	"time"

	"bcm/fsm"
	"bcm/fsm/orderdiff"
)

// ordersPause is the minimum pause between two examinations of the state for new orders, however
// busy the log is.
const ordersPause = 25 * time.Millisecond

// orderWatch wakes nodes that wait for orders. It examines each change of the state once, and wakes
// only the nodes whose orders may have changed. Thousands of idle nodes wait at a manager: if each
// examined every change, a busy grid would do little else.
type orderWatch struct {
	now func() *fsm.View

	mu       sync.Mutex
	examined *fsm.View
	waiting  map[string]chan struct{} // by node; closed when its orders may differ from those in examined
}

func newOrderWatch(now func() *fsm.View) *orderWatch {
	return &orderWatch{
		now:      now,
		examined: now(),
		waiting:  make(map[string]chan struct{}),
	}
}

// watch returns the last examined state, and a channel that is closed when the orders of a node may
// differ from those in it. The channel stays the same until then.
func (w *orderWatch) watch(node string) (examined *fsm.View, changed <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()

	c := w.waiting[node]
	if c == nil {
		c = make(chan struct{})
		w.waiting[node] = c
	}

	return w.examined, c
}

// run examines the state whenever it changes, until ctx ends.
func (w *orderWatch) run(ctx context.Context) {
	for ctx.Err() == nil {
		w.examine(w.now())
		waitUntil(ctx, nil, time.Now().Add(ordersPause))
		waitUntil(ctx, w.examined.Stale(), time.Time{})
	}
}

func (w *orderWatch) examine(v *fsm.View) {
	changed, all := orderdiff.Changed(w.examined, v) // only this method replaces it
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
