package service

import (
	"context"
	"math"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// garbageLimit limits garbage to a part of the live heap once the heap is larger than minLimit.
// By default, Go allows as much garbage as live data.
type garbageLimit struct {
	minLimit int64
	divisor  uint64 // garbage may reach the live heap divided by this
}

// The garbage limits of managers and agents. Agents have a lower limit, because they share their
// host with other programs.
var (
	managerGarbage = garbageLimit{1 << 30, 2}
	agentGarbage   = garbageLimit{160 << 20, 5}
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
	for {
		metrics.Read(inUse)
		if limit := allowed.memoryLimit(inUse[0].Value.Uint64()); limit != last {
			debug.SetMemoryLimit(limit)
			last = limit
		}

		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// memoryLimit returns the memory limit for a live heap of inUse bytes. It changes in steps, because
// each change interrupts the program.
func (g garbageLimit) memoryLimit(inUse uint64) int64 {
	const step = 16 << 20
	return max(g.minLimit, int64((inUse+inUse/g.divisor)/step+1)*step)
}
