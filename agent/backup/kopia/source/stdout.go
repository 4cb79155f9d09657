package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"bcm/agent/backup"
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

const (
	// pollInterval is how long one read waits. Only such waits count as time, so that neither a
	// slow storage nor a sleeping machine cuts the output short.
	pollInterval  = 250 * time.Millisecond
	idlePolls     = 20       // polls until the reader stops waiting for idle processes
	activePolls   = 240      // polls until it stops waiting for processes that may be writing
	progressBytes = 64 << 10 // bytes after which the count of polls begins again
)

// leftoverOutput describes the processes that kept the output open.
type leftoverOutput struct {
	Processes string // their names and ids, for people
	Active    bool   // they may have been producing the output, which is then incomplete
}

// stdoutReader reads a pipe to its end, or until the command has exited and no more data arrives.
type stdoutReader struct {
	pipe     *os.File
	exited   func() bool
	ctxErr   func() error
	interval time.Duration

	bytesRead    int64 // bytes so far
	bytesAtExit  int64 // bytes that were written until the command exited; -1 while it runs
	bytesAtReset int64 // the value of bytesRead when the count of polls began
	polls        int
	waited       time.Duration // waiting since the last poll was counted
	leftover     *leftoverOutput
}

// newStdoutReader returns a reader of a command's pipe. exited reports whether the command has exited.
// Reading fails when ctx ends.
func newStdoutReader(ctx context.Context, pipe *os.File, exited func() bool) *stdoutReader {
	return &stdoutReader{
		pipe:        pipe,
		exited:      exited,
		ctxErr:      ctx.Err,
		interval:    pollInterval,
		bytesAtExit: -1,
	}
}

// Read implements [io.Reader].
func (r *stdoutReader) Read(p []byte) (int, error) {
	for r.leftover == nil {
		if r.bytesAtExit < 0 && r.exited() {
			r.bytesAtExit = r.bytesRead + unreadBytes(r.pipe)
		}

		begin := time.Now()
		if err := errors.Join(r.ctxErr(), r.pipe.SetReadDeadline(begin.Add(r.interval))); err != nil {
			return 0, err
		}

		n, err := r.pipe.Read(p)
		r.bytesRead += int64(n)
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}

		r.recordWait(time.Since(begin))
		if err == nil {
			return n, nil
		}
	}

	return 0, io.EOF
}

// recordWait counts a wait, and decides whether to leave the remaining processes behind.
func (r *stdoutReader) recordWait(d time.Duration) {
	if r.bytesAtExit < 0 || r.bytesRead < r.bytesAtExit || r.bytesRead-r.bytesAtReset >= progressBytes {
		r.bytesAtReset = r.bytesRead
		r.polls = 0
		r.waited = 0
		return
	}

	if r.waited += d; r.waited < r.interval {
		return
	}

	r.waited = 0
	r.polls++
	if r.polls%idlePolls != 0 {
		return
	}

	names, busy := pipeHolders(r.pipe)
	active := busy || r.bytesRead > r.bytesAtExit || r.bytesRead == 0 || unreadBytes(r.pipe) > 0
	if !active || r.polls >= activePolls {
		r.leftover = &leftoverOutput{Processes: names, Active: active}
	}
}

// Leftover returns the processes for which the reader has stopped waiting, or nil.
func (r *stdoutReader) Leftover() *leftoverOutput { return r.leftover }

// Close closes the pipe. Processes that were left behind keep running.
func (r *stdoutReader) Close() error {
	if r.leftover == nil {
		return r.pipe.Close()
	}

	go backup.Drain(r.pipe)
	return nil
}
