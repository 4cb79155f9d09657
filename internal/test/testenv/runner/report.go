package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"bcm/internal/test/testenv"
)

// testID names a test, or a package if name is empty.
type testID struct{ pkg, name string }

func (id testID) String() string {
	return strings.TrimSpace(strings.TrimPrefix(id.pkg, "bcm/") + " " + id.name)
}

// isSubtest reports whether the test is part of another Go test.
func (id testID) isSubtest() bool {
	return strings.HasPrefix(id.pkg, "bcm") && strings.Contains(id.name, "/")
}

// contains reports whether other is a test of this package, or a subtest of this test.
func (id testID) contains(other testID) bool {
	if id.pkg != other.pkg {
		return false
	}

	return id.name == "" || strings.HasPrefix(other.name, id.name+"/")
}

// timing is how long a test took, or has been running.
type timing struct {
	id   testID
	took time.Duration
}

// report collects the events of all suites. Its methods may be called concurrently.
type report struct {
	out   io.Writer
	log   io.Writer // gets failures at their full length
	began time.Time

	mu       sync.Mutex
	running  map[testID]time.Time
	output   map[testID][]string // of tests, packages and builds that have not ended
	finished []timing
	failures []testID
	causes   map[testID][]string // a few lines of each failure
	skips    []string
	passed   int
	failed   int
	leftOut  int // long or large tests
}

func newReport(out, log io.Writer) *report {
	return &report{
		out:     out,
		log:     log,
		began:   time.Now(),
		running: make(map[testID]time.Time),
		output:  make(map[testID][]string),
		causes:  make(map[testID][]string),
	}
}

func (r *report) add(e event) {
	r.mu.Lock()
	defer r.mu.Unlock()

	id := testID{e.Package, e.Test}

	switch e.Action {
	case "run", "cont":
		r.running[id] = time.Now()
	case "pause":
		delete(r.running, id)
	case "output":
		r.output[id] = append(r.output[id], e.Output)
	case "build-output":
		build := testID{name: e.ImportPath}
		r.output[build] = append(r.output[build], e.Output)
	case "pass", "fail", "skip":
		if e.Test == "" {
			r.endPackage(id, e)
		} else {
			r.endTest(id, e)
		}
	}
}

func (r *report) endTest(id testID, e event) {
	lines := r.takeOutput(id)
	delete(r.running, id)

	if e.Action != "skip" {
		r.finished = append(r.finished, timing{id, time.Duration(e.Elapsed * float64(time.Second))})
	}

	switch e.Action {
	case "pass":
		r.passed++
	case "fail":
		r.fail(id, lines)
	case "skip":
		reason := strings.TrimSpace(strings.Join(lines, " "))
		if strings.Contains(reason, testenv.LeftOutMark) {
			r.leftOut++
		} else {
			r.skips = append(r.skips, shorten(id.String()+": "+reason))
		}
	}
}

func (r *report) endPackage(id testID, e event) {
	lines := r.takeOutput(id)

	r.finished = append(r.finished, timing{id, time.Duration(e.Elapsed * float64(time.Second))})

	switch e.Action {
	case "pass":
		r.printLine("ok    %s (%.1fs)", id, e.Elapsed)
	case "fail":
		// After a crash or a timeout, the tests that were running have no result. One has the
		// cause.
		for test := range r.running {
			if id.contains(test) {
				lines = append(lines, r.takeOutput(test)...)
				lines = append(lines, test.name+" did not end")
				delete(r.running, test)
			}
		}

		r.fail(id, append(r.takeOutput(testID{name: e.FailedBuild}), lines...))
	}
}

// fail counts and prints a failure, unless it only repeats that of a test inside it.
func (r *report) fail(id testID, lines []string) {
	if len(lines) == 0 && slices.ContainsFunc(r.failures, id.contains) {
		return
	}

	r.failed++
	r.failures = append(r.failures, id)
	fmt.Fprintf(r.log, "FAIL %s\n%s\n\n", id, strings.Join(lines, "\n"))

	shown := excerpt(lines)
	r.causes[id] = cause(shown)

	r.printLine("FAIL  %s", id)
	for _, line := range shown {
		fmt.Fprintln(r.out, "    "+shorten(line))
	}
}

// takeOutput returns the lines that a test has printed, and forgets them.
func (r *report) takeOutput(id testID) []string {
	text := strings.Join(r.output[id], "")
	delete(r.output, id)

	return slices.DeleteFunc(strings.Split(text, "\n"), framingLine.MatchString)
}
