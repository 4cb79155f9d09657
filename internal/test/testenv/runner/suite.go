package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"
)

// suiteLimit ends a suite that hangs. Go tests have a shorter limit, which also shows their stacks.
const suiteLimit = 5 * time.Hour

// suite is a command that runs tests.
type suite struct {
	name     string
	dir      string
	command  []string
	packages []string // follow the command
	expected []string // tests that must have a result
	env      []string
	needs    []string // programs without which the suite is skipped
	label    string   // follows the names of packages that another suite tests, too
	single   bool     // the command prints no events and counts as one test
}

// event is a line of "go test -json".
type event struct {
	Action  string
	Package string
	Test    string
	Output  string
	Elapsed float64 // in seconds

	ImportPath  string // the build that printed Output
	FailedBuild string // the build that made Package fail
}

// run runs the suite and reports its tests. If the command fails although no test did, or lacks a
// test that it should run, the suite itself counts as a failed test.
func (s suite) run(ctx context.Context, report *report) {
	if ctx.Err() != nil {
		s.conclude(report, "fail", "the run was interrupted")
		return
	}

	for _, program := range s.needs {
		if _, err := exec.LookPath(program); err != nil {
			s.conclude(report, "skip", program+" was not found")
			return
		}
	}

	report.printStart(s.name)
	seen, err := s.execute(ctx, report)
	absent := slices.DeleteFunc(slices.Clone(s.expected), seen.has)

	switch {
	case err != nil && seen.failures == 0:
		s.conclude(report, "fail", err.Error()+"\n"+seen.otherOutput)
	case err != nil:
		// The failures are printed already.
	case s.single:
		s.conclude(report, "pass", "")
	case len(seen.tests) == 0:
		s.conclude(report, "fail", "no test ran\n"+seen.otherOutput)
	case len(absent) > 0:
		s.conclude(report, "fail", "there is no test "+strings.Join(absent, ", "))
	}
}

// conclude reports a result for the suite as a whole.
func (s suite) conclude(report *report, action, output string) {
	const test = "(whole suite)"

	report.add(event{
		Action:  "output",
		Package: s.name,
		Test:    test,
		Output:  output,
	})

	report.add(event{
		Action:  action,
		Package: s.name,
		Test:    test,
	})
}

// transcript sums up what a suite has printed.
type transcript struct {
	tests       []string // those with a result
	failures    int
	otherOutput string // all lines that are not events
}

// has reports whether a test, or a subtest of it, has a result.
func (t transcript) has(test string) bool {
	return slices.ContainsFunc(t.tests, func(name string) bool { return strings.HasPrefix(name+"/", test+"/") })
}

func (s suite) execute(ctx context.Context, report *report) (transcript, error) {
	ctx, cancel := context.WithTimeout(ctx, suiteLimit)
	defer cancel()

	reader, writer := io.Pipe()
	seen := make(chan transcript)
	go func() { seen <- s.forward(reader, report) }()

	cmd := exec.CommandContext(ctx, s.command[0], slices.Concat(s.command[1:], s.packages)...)
	cmd.Dir = s.dir
	cmd.Env = append(cmd.Environ(), s.env...)
	cmd.Stdout, cmd.Stderr = writer, writer
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = time.Minute // a process that was left behind may keep the output open

	err := errors.Join(cmd.Run(), writer.Close())

	return <-seen, err
}

// forward passes the events in the output on to the report.
func (s suite) forward(output io.Reader, report *report) (seen transcript) {
	for lines := bufio.NewReader(output); ; {
		line, _ := lines.ReadBytes('\n')
		if len(line) == 0 {
			return seen
		}

		var e event
		if json.Unmarshal(line, &e) != nil || e.Action == "" {
			seen.otherOutput += string(line)
			continue
		}

		if e.Action == "fail" {
			seen.failures++
		}
		if e.Test != "" && e.isResult() {
			seen.tests = append(seen.tests, e.Test)
		}

		e.Package += s.label
		report.add(e)
	}
}

func (e event) isResult() bool {
	return e.Action == "pass" || e.Action == "fail" || e.Action == "skip"
}
