package world

import (
	"errors"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// KeepToCore binds the calling goroutine, and the worlds that it starts, to the nth of the available cores.
// Their processes then wake each other less often, which saves a fifth of the time.
func KeepToCore(n int) error {
	runtime.LockOSThread() // processes inherit these settings from the thread

	var set unix.CPUSet
	if err := unix.SchedGetaffinity(0, &set); err != nil {
		return err
	}

	var cores []int
	for core := 0; len(cores) < set.Count(); core++ {
		if set.IsSet(core) {
			cores = append(cores, core)
		}
	}

	set.Zero()
	set.Set(cores[n%len(cores)])

	return errors.Join(
		unix.SchedSetaffinity(0, &set),
		unix.SchedSetAttr(0, &unix.SchedAttr{Policy: unix.SCHED_BATCH}, 0),
		unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(time.Millisecond/2), 0, 0, 0))
}
