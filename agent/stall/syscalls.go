package stall

import (
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// idleCalls are the system calls in which the threads of a healthy Go program wait.
var idleCalls = []int{unix.SYS_FUTEX, unix.SYS_EPOLL_PWAIT, unix.SYS_NANOSLEEP, unix.SYS_WAITID, unix.SYS_WAIT4}

// blockedCalls describes the other system calls in which threads of this process sleep. A call keeps its
// description until it returns. There are none if the kernel doesn't tell.
func blockedCalls() (calls []string) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	threads, _ := os.ReadDir("/proc/self/task")
	for _, thread := range threads {
		call, _ := os.ReadFile("/proc/self/task/" + thread.Name() + "/syscall") // the thread may have ended
		first, _, _ := strings.Cut(string(call), " ")
		number, err := strconv.Atoi(first)

		isOwn := thread.Name() == strconv.Itoa(unix.Gettid())
		if err == nil && !isOwn && !slices.Contains(idleCalls, number) {
			calls = append(calls, thread.Name()+" "+string(call))
		}
	}

	return calls
}
