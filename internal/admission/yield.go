package admission

import (
	"runtime"
	"runtime/metrics"
	"time"
)

// Yield waits, for a limited time, while many goroutines wait for a core. Go has no priorities: if work for
// thousands of nodes were ready at once, raft's heartbeats would wait behind it until an election begins.
func Yield() {
	const perCore, pause = 2, 5 * time.Millisecond

	ready := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}
	for begin := time.Now(); time.Since(begin) < maxTurn; time.Sleep(pause) {
		metrics.Read(ready)
		if ready[0].Value.Uint64() <= uint64(perCore*runtime.GOMAXPROCS(0)) {
			return
		}
	}
}
