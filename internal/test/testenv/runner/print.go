package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// printLine prints a line after the time since the start. The caller holds the lock.
func (r *report) printLine(format string, args ...any) {
	seconds := int(time.Since(r.began).Seconds())
	fmt.Fprintf(r.out, "%2d:%02d %s\n", seconds/60, seconds%60, fmt.Sprintf(format, args...))
}

func (r *report) printStart(suite string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.printLine("start %s", suite)
}

// printProgress names the tests that have been running longest.
func (r *report) printProgress() {
	r.mu.Lock()
	defer r.mu.Unlock()

	var running []timing
	for id, since := range r.running {
		if !id.isSubtest() {
			running = append(running, timing{id, time.Since(since)})
		}
	}

	var names []string
	for _, test := range slowest(running, 2) {
		names = append(names, fmt.Sprintf("%s (%.0fs)", test.id, test.took.Seconds()))
	}

	doing := "preparing the next tests"
	if len(names) > 0 {
		doing = "running " + strings.Join(names, ", ")
	}

	r.printLine("...   %d done; %s", r.passed+r.failed, doing)
}

// printSummary prints the end of the report. CI reads its last line.
func (r *report) printSummary() {
	r.mu.Lock()
	defer r.mu.Unlock()

	fmt.Fprintln(r.out, "\nThe ten slowest tests:")
	isNoTest := func(t timing) bool { return t.id.name == "" || t.id.isSubtest() }
	for _, test := range slowest(slices.DeleteFunc(slices.Clone(r.finished), isNoTest), 10) {
		fmt.Fprintf(r.out, "%7.1fs  %s\n", test.took.Seconds(), test.id)
	}

	fmt.Fprintln(r.out)
	for _, skip := range r.skips {
		fmt.Fprintln(r.out, "skipped:", skip)
	}

	for _, id := range r.failures {
		fmt.Fprintln(r.out, "failed:", id)
		for _, line := range r.causes[id] {
			fmt.Fprintln(r.out, "    "+shorten(line))
		}
	}

	if r.leftOut > 0 {
		fmt.Fprintln(r.out, "Long or large tests that belong to other runs:", r.leftOut)
	}

	fmt.Fprintf(r.out, "The tests took %s.\n", time.Since(r.began).Round(time.Second))
	fmt.Fprintf(r.out, "%d passed, %d failed, %d skipped\n", r.passed, r.failed, len(r.skips))
}

// storeTimes writes the seconds of each package, test and subtest to a file, the slowest first.
func (r *report) storeTimes(name string) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	var lines []byte
	for _, t := range slowest(r.finished, len(r.finished)) {
		lines = fmt.Appendf(lines, "%.2f\t%s\t%s\n", t.took.Seconds(), t.id.pkg, t.id.name)
	}

	return writeFile(filepath.Join(timesDir, name+".tsv"), lines)
}

// slowest sorts the tests by their time and returns the first n.
func slowest(tests []timing, n int) []timing {
	slices.SortStableFunc(tests, func(a, b timing) int { return cmp.Compare(b.took, a.took) })

	return tests[:min(n, len(tests))]
}
