package backup

import (
	"io"
	"os"
	"time"
)

// output copies what a command writes to a pipe into a [Tail].
type output struct {
	pipe   *os.File
	copied chan struct{} // closed when the tail doesn't change any more
}

// newOutput returns an output and the end of its pipe for the command. The caller closes that end
// once the command has started.
func newOutput(tail *Tail) (*output, *os.File, error) {
	pipe, in, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}

	o := &output{pipe: pipe, copied: make(chan struct{})}
	go func() {
		_, _ = io.Copy(tail, pipe) // ends with the last writer, or at the deadline
		close(o.copied)
		Drain(pipe)
	}()

	return o, in, nil
}

// finish waits for the end of the output, at most until the deadline.
func (o *output) finish(deadline time.Time) {
	_ = o.pipe.SetReadDeadline(deadline) // fails only if the output has ended
	<-o.copied
}

// Drain discards the rest of a pipe and closes it. A service that a command has started may have
// inherited the pipe; without a reader, its next message would kill it (SIGPIPE).
func Drain(pipe *os.File) {
	_ = pipe.SetReadDeadline(time.Time{}) // pipes support deadlines
	_, _ = io.Copy(io.Discard, pipe)      // nobody needs the data
	_ = pipe.Close()                      // it was only read from
}
