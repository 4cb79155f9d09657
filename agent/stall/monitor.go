package stall

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"bcm/internal/backoff"
)

const (
	// After is how long a run may be without movement before it counts as stalled.
	After = time.Minute
	// hangsAfter is how long a system call must be seen before it counts as hanging.
	hangsAfter = 10 * time.Second
)

// Cause is something for which a run may have to wait.
type Cause struct {
	// Text is a clause such as "the source does not respond". Without one, waiting is no stall.
	Text    string
	Storage string // address of the storage in the text, if there is one

	Known   bool // the run waits already, so it counts at once
	Planned bool // it may be long in a healthy run, so it raises no alert

	// Local says that it lies with this node's mounts, so another node may be able to do the work. It
	// counts only while a system call hangs, because the run may just be computing.
	Local bool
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

	blockedCalls func() []string
	blockedSince map[string]time.Time // by the description of the call
}

type monitorKey struct{}

// NewContext returns a context with a new monitor.
func NewContext(ctx context.Context) context.Context {
	return context.WithValue(ctx, monitorKey{}, &Monitor{movedAt: time.Now(), blockedCalls: blockedCalls})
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

	if quiet < After-2*hangsAfter { // early enough to see a call hang
		return Wait{}
	}

	for _, c := range slices.Backward(m.causes) {
		switch {
		case c.Local && !m.hasHangingCall():
		case c.Text == "" || quiet < After:
			return Wait{}
		default:
			return Wait{*c, quiet}
		}
	}

	return Wait{}
}

// hasHangingCall reports whether a thread of this process has been in the same system call for a while.
func (m *Monitor) hasHangingCall() (hangs bool) {
	before := m.blockedSince
	m.blockedSince = make(map[string]time.Time)

	for _, call := range m.blockedCalls() {
		since, seen := before[call]
		if !seen {
			since = time.Now()
		}

		m.blockedSince[call] = since
		hangs = hangs || time.Since(since) >= hangsAfter
	}

	return hangs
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
