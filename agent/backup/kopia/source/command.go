package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/kopia/kopia/fs"

	"bcm/agent/backup"
	"bcm/agent/backup/kopia/attributes"
	"bcm/agent/backup/kopia/fileclass"
	"bcm/agent/backup/kopia/provider"
	"bcm/fsm"
	"bcm/internal/filename"
)

// openCommand returns a source with one file: what a command writes to its standard output.
func openCommand(s fsm.Source, runner backup.Runner) (*Source, error) {
	if len(s.Paths) > 0 || s.Name == "" {
		return nil, fmt.Errorf("%w: a command needs a name for its output, and no paths", backup.ErrSource)
	}
	if _, err := filename.OnDisk(s.Name); err != nil {
		return nil, fmt.Errorf("%w: %q isn't a valid file name", backup.ErrSource, s.Name)
	}
	if s.Shell && len(s.Command) != 1 {
		return nil, fmt.Errorf("%w: a shell takes one script", backup.ErrSource)
	}

	now, r := time.Now(), &reader{limits: newReadLimits(0, 0, false)}
	name := filename.Stored(s.Name)
	stream := &streamNode{
		node: node{
			name:     name,
			mode:     0o600,
			modified: now,
		},
		open: func(ctx context.Context) (io.ReadCloser, error) {
			output, err := startCommand(ctx, s, runner, r.addNotes, r.Warn)
			if err != nil {
				return nil, err
			}

			record := func(class fileclass.Class) { r.recordOutput(name, class) }
			return &sampledStream{ReadCloser: output, record: record}, nil
		},
	}

	return &Source{
		Key:       strings.Join(s.Command, " "),
		IsCommand: true,
		entries:   []fs.Entry{stream},
		reader:    r,
	}, nil
}

// recordOutput records the attributes of the file with a command's output.
func (s *reader) recordOutput(name string, class fileclass.Class) {
	s.dirWriter.AttributesOf(".").Set(name, attributes.Attributes{Splitter: fineSplitter, Class: class})
}

// command reads the output of a running command. If the command doesn't exit with 0, the reader
// returns an error instead of io.EOF: otherwise the output of a command that died would look
// complete.
type command struct {
	op     *provider.Operation
	cmd    *backup.Command
	out    *stdoutReader
	exit   func() error // waits for the command
	name   string       // of the file
	warn   func(backup.Warning)
	stderr *backup.Tail // standard error
	log    func(lines []string)
	kill   func()
	ended  bool
	result error

	readAt       time.Time     // the end of the last read
	longestPause time.Duration // between two reads
}

// notablePause is the time without a read after which a program or its server may give up.
const notablePause = 20 * time.Second

// startCommand starts the command of a source. When it has exited, log is called with the lines
// from its standard error.
func startCommand(
	ctx context.Context, s fsm.Source, runner backup.Runner, log func([]string), warn func(backup.Warning),
) (io.ReadCloser, error) {
	op := provider.OperationOf(ctx)
	ctx, kill := context.WithCancel(ctx)
	fail := func(err error) error {
		kill()
		err = fmt.Errorf("%w: command: %w", backup.ErrSource, err)
		op.Fail(err)
		return err
	}

	cmd, err := newCommand(ctx, s, runner)
	if err != nil {
		return nil, fail(err)
	}

	stderr := runner.Tail()
	cmd.Stderr = stderr

	// Use our own pipe: that of exec.Cmd is closed by Wait before everything was read.
	out, in, err := os.Pipe()
	if err != nil {
		return nil, fail(err)
	}

	cmd.Stdout = in
	if err := cmd.Start(); err != nil {
		return nil, fail(errors.Join(err, in.Close(), out.Close()))
	}
	if err := in.Close(); err != nil {
		return nil, fail(err)
	}

	c := &command{
		op:     op,
		cmd:    cmd,
		out:    newStdoutReader(ctx, out, cmd.Exited),
		exit:   sync.OnceValue(cmd.Wait),
		warn:   warn,
		name:   s.Name,
		stderr: stderr,
		log:    log,
		kill:   kill,
		readAt: time.Now(),
	}

	go func() { _ = c.exit() }() // wait gets the same result
	op.OnStop(kill)              // incomplete output is worthless
	return c, nil
}

func newCommand(ctx context.Context, s fsm.Source, runner backup.Runner) (*backup.Command, error) {
	if s.Shell {
		return runner.Script(ctx, s.Command[0])
	}
	return runner.Command(ctx, s.Command)
}

// Read reads the output of the command. If the command failed, Read returns that error at the
// end.
func (c *command) Read(p []byte) (int, error) {
	c.longestPause = max(c.longestPause, time.Since(c.readAt))
	n, err := c.out.Read(p)
	c.readAt = time.Now()

	if errors.Is(err, io.EOF) {
		if failure := c.wait(); failure != nil {
			return n, failure
		}
	}

	if errors.Is(err, context.Canceled) {
		return n, cmp.Or(c.wait(), backup.ErrCanceled)
	}

	return n, err
}

// wait waits for the command to exit. If it failed, the whole operation fails.
func (c *command) wait() error {
	if c.ended {
		return c.result
	}

	c.ended = true
	err := c.exit()
	c.log(c.cmd.LogLines(c.stderr))
	c.reportLeftover()

	for _, w := range c.cmd.FailedLines {
		w.Missing = true // the backup lacks the output of that line
		c.warn(w)
	}

	if err != nil && c.op.Stopping() {
		c.result = fmt.Errorf("%w: command %s: %w", backup.ErrCanceled, c.cmd.Name, err)
	} else if err != nil {
		text := c.stderr.Explain(fmt.Sprintf("command %s: %v", c.cmd.Name, err))
		if c.longestPause >= notablePause {
			text += fmt.Sprintf("; its output was not read for %v, because the upload was slow: "+
				"raise the time limits of the program and its server", c.longestPause.Round(time.Second))
		}

		c.result = commandError(text)
		c.op.Fail(c.result)
	}

	return c.result
}

// commandError is a [backup.ErrSource] whose text begins with the command's own words.
type commandError string

func (e commandError) Error() string { return string(e) }
func (commandError) Unwrap() error   { return backup.ErrSource }

// reportLeftover names the processes that still had the output open when reading it ended.
func (c *command) reportLeftover() {
	left := c.out.Leftover()
	if left == nil {
		return
	}

	text := fmt.Sprintf("%s has ended, but its output is still open in %s", c.cmd.Name, left.Processes)
	if left.Active {
		c.warn(backup.Warning{
			Path:   c.name,
			Reason: "it may be incomplete: " + text + "; end the script with wait, or add >/dev/null to what it starts",
		})
		return
	}

	c.log([]string{text + "; nothing more was written, so the backup did not wait any longer"})
}

// Close kills the command if it is still running.
func (c *command) Close() error {
	c.kill()
	err := c.out.Close()
	if !c.ended {
		c.ended = true
		_ = c.exit() // it was killed, and the reason is known already
	}

	return err
}
