package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"bcm/fsm"
)

// pipeTimeout is how long Wait waits for child processes that keep the command's output open
// after it has exited.
const pipeTimeout = 5 * time.Second

// Command is a command that a task runs: the source of a backup, or a hook.
type Command struct {
	*exec.Cmd
	Name string // for messages
	user string

	// FailedLines are the failures that a bash script has ignored. Wait sets them if the script succeeds.
	FailedLines []Warning
	watch       *lineWatch

	outputs []*output
	exited  chan struct{}
}

// newCommand returns a command for a program and its arguments. It is killed when ctx ends.
//
// The command runs in its own process group, which is killed when ctx ends. If the agent itself
// is killed, the kernel kills the command (Pdeathsig): the run is soon repeated, and the same
// command must not run twice. Child processes of the command survive this unless the service
// manager kills the whole control group.
//
// Pdeathsig also fires when the thread ends that started the command. Go only ends threads
// whose goroutine has locked them, and no such goroutine starts commands.
func newCommand(ctx context.Context, argv []string) (*Command, error) {
	program, err := exec.LookPath(argv[0])
	if err != nil && len(argv) == 1 && strings.ContainsAny(argv[0], " \t\n") {
		// The text may have a password, and more people see an error than a command.
		return nil, errors.New("there is no program with the name of the whole command line: use --shell, " +
			"or in a hook the three words sh, -c and the line")
	}

	if failure, ok := errors.AsType[*exec.Error](err); ok { // the word may be an assignment, such as PASSWORD=x
		return nil, fmt.Errorf("program %s: %w", fsm.QuoteOutput(failure.Name), withoutPath(failure.Err))
	}

	cmd := exec.CommandContext(ctx, program, argv[1:]...)
	cmd.Args[0] = argv[0]
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }

	return &Command{
		Cmd:    cmd,
		Name:   filepath.Base(argv[0]),
		exited: make(chan struct{}),
	}, nil
}

func withoutPath(err error) error {
	if failure, ok := errors.AsType[*fs.PathError](err); ok {
		return failure.Err
	}

	return err
}

// requirePipefail is put before scripts for shells other than bash. Without pipefail, half a dump
// would be stored as a successful backup.
const requirePipefail = `(set -o pipefail) 2>/dev/null || ` +
	`{ echo "this shell ignores failed parts of a pipe: install bash" >&2; exit 2; }
set -o pipefail
`

// Start starts the command. Its error says what to do about it.
func (c *Command) Start() error {
	stderr, _ := c.Stderr.(*Tail)

	var err error
	if c.watch, err = c.watchLines(stderr); err != nil {
		return err
	}

	shared := c.Stdout == c.Stderr
	for _, stream := range []*io.Writer{&c.Stdout, &c.Stderr} {
		if tail, ok := (*stream).(*Tail); ok {
			out, in, err := newOutput(tail)
			if err != nil {
				c.watch.finish()
				return err
			}
			defer in.Close()

			*stream = in
			c.outputs = append(c.outputs, out)
			if shared { // a tail has one writer
				c.Stderr = in
			}
		}

		// Scripts that write to /dev/stderr open the pipe again, so their user must own it.
		credential := c.SysProcAttr.Credential
		pipe, ok := (*stream).(*os.File)
		if ok && credential != nil {
			_ = pipe.Chown(int(credential.Uid), int(credential.Gid)) // most commands work without it
		}
	}

	if err := c.Cmd.Start(); err != nil {
		c.watch.finish()
		return explainStartError(err, c.Path, c.user)
	}

	return nil
}

// Exited reports whether [Command.Wait] has seen the command's own process exit.
func (c *Command) Exited() bool {
	select {
	case <-c.exited:
		return true
	default:
		return false
	}
}

// exitNotFound is the exit code of shells and env when they don't find a program.
const exitNotFound = 127

// Wait waits for the command to exit. A successful command may leave a process running, as ssh
// does to keep its connection.
func (c *Command) Wait() error {
	err := c.Cmd.Wait()
	close(c.exited)

	deadline := time.Now().Add(pipeTimeout)
	for _, out := range c.outputs {
		out.finish(deadline)
	}

	if failed := c.watch.finish(); err == nil {
		c.FailedLines = failed
	}

	if err != nil && c.ProcessState.ExitCode() == exitNotFound && isCRLF(c.Path) {
		return fmt.Errorf("%w: %w", err, errCRLF(c.Path))
	}

	return err
}

// Run starts the command and waits for it to exit.
func (c *Command) Run() error {
	if err := c.Start(); err != nil {
		return err
	}
	return c.Wait()
}

// maxLogLines is how many lines of a command's output are kept in the log of its run.
const maxLogLines = 20

// LogLines returns the last lines of the command's output for the log of the run.
func (c *Command) LogLines(tails ...*Tail) (log []string) {
	for _, tail := range tails {
		for _, line := range tail.lines() {
			log = append(log, truncateWarning(c.Name+": "+fsm.QuoteOutput(line)))
		}
	}

	if c.watch != nil && c.watch.script.trapsErrors {
		log = append(log, "the script has its own trap for ERR, so the backup doesn't warn of its failed lines")
	}

	return log[max(len(log)-maxLogLines, 0):]
}
