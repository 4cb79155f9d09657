package bottleneck

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"bcm/fsm"
)

// Step is something that a backup does or waits for. Without one, it waits for its source.
type Step int

// The steps.
const (
	Processing Step = iota // splitting, compressing and encrypting
	Storage
	Limit
	Readers // of a divided backup, which watch themselves
	steps
)

const (
	interval = 50 * time.Millisecond
	busyCPU  = 0.8 // share of all cores
)

// Watch watches a backup, or a part of one. Its methods are safe for concurrent use, and do nothing on nil.
type Watch struct {
	active [steps]atomic.Int32

	mu    sync.Mutex
	times fsm.Times
}

type watchKey struct{}

// Start returns a context with a new watch, and a function that stops it.
func Start(ctx context.Context) (_ context.Context, stop func() fsm.Times) {
	w, stopped := &Watch{}, make(chan struct{})
	go w.run(stopped)

	return context.WithValue(ctx, watchKey{}, w), func() fsm.Times {
		close(stopped)
		w.mu.Lock()
		defer w.mu.Unlock()

		return w.times
	}
}

// Of returns the watch of a context, or nil.
func Of(ctx context.Context) *Watch {
	w, _ := ctx.Value(watchKey{}).(*Watch)
	return w
}

// During counts a step until end is called.
func (w *Watch) During(s Step) (end func()) {
	if w == nil {
		return func() {}
	}

	w.active[s].Add(1)
	return func() { w.active[s].Add(-1) }
}

// Add adds times, such as those of a part.
func (w *Watch) Add(t fsm.Times) {
	if w != nil {
		w.mu.Lock()
		defer w.mu.Unlock()

		w.times.Add(t)
	}
}

func (w *Watch) run(stopped <-chan struct{}) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()

	for last, lastCPU := time.Now(), cpuTime(); ; {
		select {
		case <-stopped:
			return
		case <-ticker.C:
		}

		now, cpu := time.Now(), cpuTime()
		passed := min(now.Sub(last), time.Second) // the machine may have slept
		w.Add(w.blame(passed, float64(cpu-lastCPU) > busyCPU*float64(passed)*float64(runtime.GOMAXPROCS(0))))
		last, lastCPU = now, cpu
	}
}

func (w *Watch) blame(passed time.Duration, cpuIsBusy bool) (t fsm.Times) {
	is := func(s Step) bool { return w.active[s].Load() > 0 }
	switch {
	case is(Readers):
	case is(Storage) && is(Limit):
		t.Limit = passed
	case is(Storage) && !cpuIsBusy:
		t.Storage = passed
	case is(Processing) || cpuIsBusy:
		t.CPU = passed
	default:
		t.Source = passed
	}

	return t
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it fails only for invalid arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
