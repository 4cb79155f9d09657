package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// process is a program that a test runs in the background.
type process struct {
	t       *testing.T
	monitor *monitor
	name    string
	cmd     *exec.Cmd
	log     func() string // returns the output so far
	ended   chan struct{}
	err     error // how it has ended
}

// start runs a program until the test ends or stops it.
func (m *monitor) start(t *testing.T, name string, cmd *exec.Cmd) *process {
	t.Helper()

	// Not a pipe: if the test binary is killed, SIGPIPE would end the program before its children.
	out, err := os.Create(filepath.Join(t.TempDir(), "output"))
	check(t, err)
	defer out.Close()

	p := &process{
		t:       t,
		monitor: m,
		name:    name,
		cmd:     cmd,
		log:     logFile(out.Name()),
		ended:   make(chan struct{}),
	}

	cmd.Stdout, cmd.Stderr = out, out
	endWithTests(cmd)

	started := make(chan error)
	go func() {
		runtime.LockOSThread() // see endWithTests
		defer runtime.UnlockOSThread()
		defer close(p.ended)

		started <- cmd.Start()
		p.err = cmd.Wait()
	}()

	check(t, <-started)

	m.watch(name, cmd.Process.Pid, p.log)
	t.Cleanup(func() { _ = p.end(syscall.SIGTERM) }) // tests that care about the exit code call stop

	return p
}

// await waits until the output matches a pattern, and returns the first group of the match.
func (p *process) await(pattern string) string {
	p.t.Helper()

	var match []string
	check(p.t, p.monitor.poll(func() error {
		match = regexp.MustCompile(pattern).FindStringSubmatch(p.log())
		if match == nil {
			return fmt.Errorf("%s has not printed %q", p.name, pattern)
		}

		return nil
	}))

	return match[1]
}

// end sends a signal to the process, waits for its end, and returns how it has ended.
func (p *process) end(signal syscall.Signal) error {
	p.t.Helper()

	p.monitor.expectEnd(p.cmd.Process.Pid)
	err := p.cmd.Process.Signal(signal)
	if err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}

	select {
	case <-p.ended:
	case <-time.After(timeLimit):
		p.t.Errorf("%s still runs after the signal %q:\n%s", p.name, signal, excerpt(p.log()))
		check(p.t, p.cmd.Process.Kill())
		<-p.ended
	}

	p.monitor.checkLogs()

	return p.err
}

// stop is like end, but the process must exit with code 0 unless the signal is SIGKILL.
func (p *process) stop(signal syscall.Signal) {
	p.t.Helper()

	// A node is online before it has finished joining, and an interrupted start exits with code 1.
	hasBegunToJoin := strings.Contains(p.log(), "joining the grid: node=")
	if hasBegunToJoin && signal != syscall.SIGKILL {
		p.await(`(serving)`)
	}

	err := p.end(signal)
	reported := p.monitor.ctx.Err() != nil
	if err != nil && signal != syscall.SIGKILL && !reported {
		p.t.Errorf("%s ended with %v, want exit code 0:\n%s", p.name, err, excerpt(p.log()))
	}
}

// output runs a program to its end and returns all that it has printed.
func output(cmd *exec.Cmd) (string, error) {
	runtime.LockOSThread() // see endWithTests
	defer runtime.UnlockOSThread()

	endWithTests(cmd)
	out, err := cmd.CombinedOutput()

	return string(out), err
}

// endWithTests makes the kernel stop a program when the test binary is killed. The program gets a
// process group of its own, so that it is not killed too before it has stopped its children.
//
// The signal comes when the thread ends that started the program, and tests with namespaces end
// threads. So the caller must keep its thread locked while the program runs.
func endWithTests(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = new(syscall.SysProcAttr)
	}

	cmd.SysProcAttr.Pdeathsig = syscall.SIGTERM
	cmd.SysProcAttr.Setpgid = true
	cmd.WaitDelay = 15 * time.Second // its children may keep its output open
}

// logFile returns a function that reads a log.
func logFile(path string) func() string {
	return func() string {
		data, err := os.ReadFile(path)
		if err != nil {
			return err.Error()
		}

		return string(data)
	}
}

// lockedBuffer collects the output of a process.
type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}
