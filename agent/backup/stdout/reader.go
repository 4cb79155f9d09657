package stdout

import (
	"context"
	"errors"
	"io"
	"os"
	"time"

	"bcm/agent/backup"
)

const (
	// pollInterval is how long one read waits. Only such waits count as time, so that neither a
	// slow storage nor a sleeping machine cuts the output short.
	pollInterval  = 250 * time.Millisecond
	idlePolls     = 20       // polls until the reader stops waiting for idle processes
	activePolls   = 240      // polls until it stops waiting for processes that may be writing
	progressBytes = 64 << 10 // bytes after which the count of polls begins again
)

// Leftover describes the processes that kept the output open.
type Leftover struct {
	Processes string // their names and ids, for people
	Active    bool   // they may have been producing the output, which is then incomplete
}

// Reader reads a pipe to its end, or until the command has exited and no more data arrives.
type Reader struct {
	pipe     *os.File
	exited   func() bool
	ctxErr   func() error
	interval time.Duration

	bytesRead    int64 // bytes so far
	bytesAtExit  int64 // bytes that were written until the command exited; -1 while it runs
	bytesAtReset int64 // the value of bytesRead when the count of polls began
	polls        int
	waited       time.Duration // waiting since the last poll was counted
	leftover     *Leftover
}

// NewReader returns a reader of a command's pipe. exited reports whether the command has exited.
// Reading fails when ctx ends.
func NewReader(ctx context.Context, pipe *os.File, exited func() bool) *Reader {
	return &Reader{
		pipe:        pipe,
		exited:      exited,
		ctxErr:      ctx.Err,
		interval:    pollInterval,
		bytesAtExit: -1,
	}
}

// Read implements [io.Reader].
func (r *Reader) Read(p []byte) (int, error) {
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
func (r *Reader) recordWait(d time.Duration) {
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
		r.leftover = &Leftover{Processes: names, Active: active}
	}
}

// Leftover returns the processes for which the reader has stopped waiting, or nil.
func (r *Reader) Leftover() *Leftover { return r.leftover }

// Close closes the pipe. Processes that were left behind keep running.
func (r *Reader) Close() error {
	if r.leftover == nil {
		return r.pipe.Close()
	}

	go backup.Drain(r.pipe)
	return nil
}
