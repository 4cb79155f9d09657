package stdout

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// unreadBytes returns the number of unread bytes in a pipe.
func unreadBytes(pipe *os.File) int64 {
	conn, err := pipe.SyscallConn()
	if err != nil {
		return 0
	}

	var n uint32
	_ = conn.Control(func(fd uintptr) { n, _ = unix.IoctlGetUint32(int(fd), unix.TIOCINQ) }) // fails only when closed

	return int64(n)
}

// pipeHolders names the other processes that have a pipe open, as far as this user may see them,
// and reports whether one of them is working.
func pipeHolders(pipe *os.File) (names string, busy bool) {
	const unknown = "another process"

	info, err := pipe.Stat()
	if err != nil {
		return unknown, false
	}

	link := fmt.Sprintf("pipe:[%d]", info.Sys().(*syscall.Stat_t).Ino)

	var found []string
	all, _ := procfs.AllProcs() // without /proc, the processes stay unknown
	for _, p := range all {
		open, err := p.FileDescriptorTargets()
		if err != nil || p.PID == os.Getpid() || !slices.Contains(open, link) {
			continue
		}

		if name, err := p.Comm(); err == nil {
			found = append(found, fmt.Sprintf("%s (process %d)", name, p.PID))
			busy = busy || isBusy(p.PID)
		}
	}

	return cmp.Or(strings.Join(found, ", "), unknown), busy
}

// isBusy reports whether a thread of a process is computing or waiting for a disk.
func isBusy(pid int) bool {
	threads, _ := procfs.AllThreads(pid) // none if the process has ended

	return slices.ContainsFunc(threads, func(thread procfs.Proc) bool {
		stat, err := thread.Stat()
		return err == nil && (stat.State == "R" || stat.State == "D")
	})
}
