package e2e

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
)

// monitor fails a test as soon as one of its processes ends unexpectedly, and if the log of one
// has a panic or a data race. It reports only the first problem: further ones follow from it.
type monitor struct {
	tb     testing.TB
	ctx    context.Context // ends with the first problem
	cancel context.CancelCauseFunc

	mu        sync.Mutex
	processes []*watchedProcess
}

// watchedProcess is a process that a [monitor] knows.
type watchedProcess struct {
	name   string
	pid    int
	log    func() string
	mayEnd bool
}

// newMonitor returns a monitor that works until the test ends.
func newMonitor(tb testing.TB) *monitor {
	m := &monitor{tb: tb}
	m.ctx, m.cancel = context.WithCancelCause(context.Background())

	var running sync.WaitGroup
	running.Go(m.run)

	tb.Cleanup(func() {
		m.checkLogs()
		if tb.Failed() && m.ctx.Err() == nil {
			m.logLastWarnings()
		}

		m.cancel(nil)
		running.Wait()
	})

	return m
}

func (m *monitor) run() {
	for {
		select {
		case <-time.After(250 * time.Millisecond):
		case <-m.ctx.Done():
			return
		}

		m.mu.Lock()
		for _, p := range m.processes {
			m.checkAlive(p)
		}

		m.mu.Unlock()
	}
}

// watch adds a process that must keep running.
func (m *monitor) watch(name string, pid int, log func() string) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.processes = append(m.processes, &watchedProcess{name: name, pid: pid, log: log})
}

// expectEnd allows a process to end from now on. It must not have ended before.
func (m *monitor) expectEnd(pid int) {
	m.mu.Lock()
	defer m.mu.Unlock()

	for _, p := range m.processes {
		if p.pid == pid {
			m.checkAlive(p)
			p.mayEnd = true
		}
	}
}

// awaitEnd waits until a process has ended.
func (m *monitor) awaitEnd(name string, pid int) error {
	return m.poll(func() error {
		if bcmtest.Alive(pid) {
			return fmt.Errorf("%s (pid %d) still runs", name, pid)
		}

		return nil
	})
}

func (m *monitor) checkAlive(p *watchedProcess) {
	if !p.mayEnd && !bcmtest.Alive(p.pid) {
		m.fail(p, "ended unexpectedly")
	}
}

// checkLogs looks for panics and data races. Call it before you move or delete a log.
func (m *monitor) checkLogs() {
	m.mu.Lock()
	defer m.mu.Unlock()

	for _, p := range m.processes {
		if crashLine.MatchString(p.log()) {
			m.fail(p, "logged a panic or a data race")
		}
	}
}

func (m *monitor) fail(p *watchedProcess, problem string) {
	if m.ctx.Err() != nil {
		return
	}

	err := fmt.Errorf("%s (pid %d) %s", p.name, p.pid, problem)
	m.tb.Errorf("%v:\n%s", err, excerpt(p.log()))
	m.cancel(err)
}

// logLastWarnings logs one line for each of the newest processes, as a hint why a test has failed.
func (m *monitor) logLastWarnings() {
	const maxLines = 10

	var lines []string
	for _, p := range slices.Backward(m.processes) {
		warnings := warningLine.FindAllString(p.log(), -1)
		if len(warnings) == 0 {
			continue
		}

		line := fmt.Sprintf("%s: %.250s", p.name, warnings[len(warnings)-1])
		if len(lines) < maxLines && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}

	if len(lines) > 0 {
		m.tb.Logf("the last warning of each process:\n%s", strings.Join(lines, "\n"))
	}
}

var (
	crashLine   = regexp.MustCompile(`(?m)^(panic: |fatal error: |SIG[A-Z]+: |WARNING: DATA RACE)`)
	warningLine = regexp.MustCompile(`.*\[(WARN|ERROR)\].*`)
)

// excerpt returns the head of the first panic or data race in a log, or else the end of the log.
func excerpt(log string) string {
	const headLines, endLines = 28, 12

	if at := crashLine.FindStringIndex(log); at != nil {
		lines := strings.Split(log[at[0]:], "\n")

		return strings.Join(lines[:min(len(lines), headLines)], "\n")
	}

	lines := strings.Split(strings.TrimSpace(log), "\n")

	return strings.Join(lines[max(0, len(lines)-endLines):], "\n")
}

// poll calls ask until it succeeds. It gives up after the time limit, or when a process is lost.
func (m *monitor) poll(ask func() error) error {
	return poll(m.ctx, timeLimit, func(context.Context) error { return ask() })
}

// poll calls ask until it succeeds or the limit is reached. It then returns the last error.
func poll(ctx context.Context, limit time.Duration, ask func(context.Context) error) error {
	const firstPause, longestPause = 20 * time.Millisecond, 250 * time.Millisecond

	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	for pause := firstPause; ; pause = min(pause*3/2, longestPause) {
		err := ask(ctx)
		if err == nil {
			return nil
		}

		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return fmt.Errorf("%w (%w)", err, context.Cause(ctx))
		}
	}
}
