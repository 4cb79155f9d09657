package stall

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"bcm/backoff"
)

// After is how long a run may be without movement before it counts as stalled.
const After = time.Minute

// Cause is something for which a run may have to wait.
type Cause struct {
	// Text is a clause such as "the source does not respond". Without one, waiting is no stall.
	Text    string
	Storage string // address of the storage in the text, if there is one

	Known   bool // the run waits already, so it counts at once
	Local   bool // it lies with this node's mounts, so another node may be able to do the work
	Planned bool // it may be long in a healthy run, so it raises no alert
}

// Wait is the cause of a stall with its length so far. The zero value means that there is none.
type Wait struct {
	Cause
	For time.Duration
}

// Monitor watches one run. It is safe for concurrent use, and a nil Monitor does nothing.
type Monitor struct {
	moved atomic.Bool // since movedAt

	mu      sync.Mutex
	movedAt time.Time
	causes  []*Cause // the oldest first
}

type monitorKey struct{}

// NewContext returns a context with a new monitor.
func NewContext(ctx context.Context) context.Context {
	return context.WithValue(ctx, monitorKey{}, &Monitor{movedAt: time.Now()})
}

// Of returns the monitor of a context, nil if it has none.
func Of(ctx context.Context) *Monitor {
	m, _ := ctx.Value(monitorKey{}).(*Monitor)
	return m
}

// Moved records that the run has made progress. It is cheap enough for each file and block.
func (m *Monitor) Moved() {
	if m != nil && !m.moved.Load() {
		m.moved.Store(true)
	}
}

// Await names what the run waits for until done is called.
func (m *Monitor) Await(c Cause) (done func()) {
	if m == nil {
		return func() {}
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.causes = append(m.causes, &c)

	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.causes = slices.DeleteFunc(m.causes, func(other *Cause) bool { return other == &c })
	}
}

// Wait returns what the run waits for. It must be called every few seconds.
func (m *Monitor) Wait() Wait {
	if m == nil {
		return Wait{}
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	if m.moved.Swap(false) {
		m.movedAt = time.Now()
	}

	quiet := time.Since(m.movedAt)
	if i := slices.IndexFunc(m.causes, func(c *Cause) bool { return c.Known }); i >= 0 {
		return Wait{*m.causes[i], quiet}
	}

	last := len(m.causes) - 1
	if quiet < After || last < 0 || m.causes[last].Text == "" {
		return Wait{}
	}

	return Wait{*m.causes[last], quiet}
}

// WatchLocal calls changed when a stall with a local cause begins, and with "" when it ends. It returns
// when ctx ends.
func (m *Monitor) WatchLocal(ctx context.Context, changed func(cause string)) {
	for last := ""; backoff.Sleep(ctx, time.Second) == nil; {
		cause := ""
		if w := m.Wait(); w.Local {
			cause = w.Text
		}

		if cause != last {
			last = cause
			changed(cause)
		}
	}
}
