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
	pollInterval = 250 * time.Millisecond
	idlePolls    = 20       // until processes are left behind that do nothing
	activePolls  = 240      // until processes are left behind that may be producing the output
	progress     = 64 << 10 // bytes after which the count of polls begins again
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
	stopped  func() error
	interval time.Duration

	read  int64 // bytes so far
	own   int64 // bytes that were written until the command exited; -1 while it runs
	mark  int64 // the value of read when the count of polls began
	polls int
	spent time.Duration // waiting since the last poll was counted
	left  *Leftover
}

// NewReader returns a reader of a command's pipe. exited reports whether the command has exited.
// Reading fails when ctx ends.
func NewReader(ctx context.Context, pipe *os.File, exited func() bool) *Reader {
	return &Reader{
		pipe:     pipe,
		exited:   exited,
		stopped:  ctx.Err,
		interval: pollInterval,
		own:      -1,
	}
}

// Read implements [io.Reader].
func (r *Reader) Read(p []byte) (int, error) {
	for r.left == nil {
		if r.own < 0 && r.exited() {
			r.own = r.read + buffered(r.pipe)
		}

		begin := time.Now()
		if err := errors.Join(r.stopped(), r.pipe.SetReadDeadline(begin.Add(r.interval))); err != nil {
			return 0, err
		}

		n, err := r.pipe.Read(p)
		r.read += int64(n)
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}

		r.waited(time.Since(begin))
		if err == nil {
			return n, nil
		}
	}

	return 0, io.EOF
}

// waited counts a wait, and decides whether to leave the remaining processes behind.
func (r *Reader) waited(d time.Duration) {
	if r.own < 0 || r.read < r.own || r.read-r.mark >= progress {
		r.mark = r.read
		r.polls = 0
		r.spent = 0
		return
	}

	if r.spent += d; r.spent < r.interval {
		return
	}

	r.spent = 0
	r.polls++
	if r.polls%idlePolls != 0 {
		return
	}

	names, busy := writers(r.pipe)
	active := busy || r.read > r.own || r.read == 0 || buffered(r.pipe) > 0
	if !active || r.polls >= activePolls {
		r.left = &Leftover{Processes: names, Active: active}
	}
}

// Leftover returns the processes for which the reader has stopped waiting, or nil.
func (r *Reader) Leftover() *Leftover { return r.left }

// Close closes the pipe. Processes that were left behind keep running.
func (r *Reader) Close() error {
	if r.left == nil {
		return r.pipe.Close()
	}

	go backup.Drain(r.pipe)
	return nil
}
