package service

import (
	"context"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"bcm/internal/backoff"
)

// By default, Go allows as much garbage as live data. GOGC and GOMEMLIMIT, if set, go before the rules here.

// usualGarbage keeps a small heap from being collected many times a second, and buffers from doubling a larger one.
const usualGarbage = 64 << 20

// leastPercent is the GOGC of a manager with a large state.
const leastPercent = 30

// LimitManagerGarbage adjusts the garbage collector of a manager until ctx ends. A manager has no memory limit:
// near it, the collector would take the time that an overloaded manager needs to catch up.
func LimitManagerGarbage(ctx context.Context) {
	if isCollectorUnset() {
		awaitCollection(ctx) // until then, the live memory is that from before the state was loaded
		followMemory(ctx, managerPercent, debug.SetGCPercent)
	}
}

func awaitCollection(ctx context.Context) {
	cycles := []metrics.Sample{{Name: "/gc/cycles/total:gc-cycles"}}
	metrics.Read(cycles)

	for before := cycles[0].Value.Uint64(); cycles[0].Value.Uint64() == before; metrics.Read(cycles) {
		if backoff.Sleep(ctx, 100*time.Millisecond) != nil {
			return
		}
	}
}

// LimitAgentGarbage sets a memory limit until ctx ends, because agents share their host with other programs.
func LimitAgentGarbage(ctx context.Context) {
	if debug.SetMemoryLimit(-1) == math.MaxInt64 {
		followMemory(ctx, agentLimit, debug.SetMemoryLimit)
	}
}

// PauseCollector is for work that keeps nearly all that it allocates.
func PauseCollector() (resume func()) {
	if !isCollectorUnset() {
		return func() {}
	}

	debug.SetGCPercent(-1)
	return func() { debug.SetGCPercent(leastPercent) }
}

func isCollectorUnset() bool { return os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" }

// followMemory keeps a setting in step with the memory in use.
// Stacks count, as thousands of connections have large ones.
func followMemory[T comparable](ctx context.Context, setting func(inUse uint64) T, set func(T) T) {
	used := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}

	for last := *new(T); ctx.Err() == nil; _ = backoff.Sleep(ctx, 250*time.Millisecond) {
		metrics.Read(used)
		if next := setting(used[0].Value.Uint64() + used[1].Value.Uint64()); next != last {
			set(next) // it interrupts the program, so settings change in steps
			last = next
		}
	}
}

// managerPercent returns the value of GOGC.
func managerPercent(inUse uint64) int {
	const step, most = 5, 400

	garbage := min(max(inUse/2, usualGarbage), 3*usualGarbage)
	return min(max(int(100*garbage/max(inUse, 1))/step*step, leastPercent), most)
}

func agentLimit(inUse uint64) int64 {
	const step, least = 16 << 20, 160 << 20

	return max(least, int64((inUse+max(inUse/5, usualGarbage))/step+1)*step)
}
