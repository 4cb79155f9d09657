package service

import (
	"context"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// garbageLimit limits garbage to a part of the live heap once the heap is larger than minLimit.
// By default, Go allows as much garbage as live data.
type garbageLimit struct {
	minLimit int64
	divisor  uint64 // garbage may reach the live heap above base divided by this, or usualGarbage
	base     uint64

	// The bounds of GOGC. Within them, it aims at usualGarbage.
	minPercent, maxPercent int
}

// usualGarbage keeps a small heap from being collected many times a second, and buffers from doubling a larger one.
const usualGarbage = 64 << 20

// The garbage limits of managers and agents. Agents have a lower limit, because they share their
// host with other programs.
var (
	managerGarbage = garbageLimit{480 << 20, 2, 192 << 20, 50, 400}
	agentGarbage   = garbageLimit{160 << 20, 5, 0, 100, 100}
)

// LimitManagerGarbage adjusts the memory limit of a manager's process until ctx ends.
// GOMEMLIMIT, if set, takes precedence.
func LimitManagerGarbage(ctx context.Context) { limitGarbage(ctx, managerGarbage) }

// LimitAgentGarbage is like [LimitManagerGarbage], with the lower limit of an agent.
func LimitAgentGarbage(ctx context.Context) { limitGarbage(ctx, agentGarbage) }

func limitGarbage(ctx context.Context, allowed garbageLimit) {
	if debug.SetMemoryLimit(-1) != math.MaxInt64 {
		return
	}

	tick := time.NewTicker(250 * time.Millisecond)
	defer tick.Stop()

	inUse := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	var last int64
	lastPercent := 100
	for {
		metrics.Read(inUse)
		if limit := allowed.memoryLimit(inUse[0].Value.Uint64()); limit != last {
			debug.SetMemoryLimit(limit)
			last = limit
		}

		percent := allowed.percent(inUse[0].Value.Uint64())
		if percent != lastPercent && os.Getenv("GOGC") == "" {
			debug.SetGCPercent(percent)
			lastPercent = percent
		}

		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// percent returns the value of GOGC for a live heap of inUse bytes.
func (g garbageLimit) percent(inUse uint64) int {
	const step = 50
	return min(max(int(100*usualGarbage/max(inUse, 1))/step*step, g.minPercent), g.maxPercent)
}

// memoryLimit returns the memory limit for a live heap of inUse bytes. It changes in steps, because
// each change interrupts the program.
func (g garbageLimit) memoryLimit(inUse uint64) int64 {
	const step = 16 << 20
	garbage := max((max(inUse, g.base)-g.base)/g.divisor, usualGarbage)
	return max(g.minLimit, int64((inUse+garbage)/step+1)*step)
}
