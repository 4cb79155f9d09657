package main

import (
	"fmt"
	"regexp"
	"slices"
)

// A failure takes at most 40 lines: its heading, its beginning, a line for the gap, and its end.
const (
	headLines = 20
	tailLines = 18
	maxWidth  = 300
)

// framingLine matches empty lines, and those that "go test" prints around the output of tests.
var framingLine = regexp.MustCompile(`^\s*($|=== (RUN|PAUSE|CONT|NAME)|--- (PASS|FAIL|SKIP)|(PASS|FAIL)($|\t))`)

// crashLine matches the first line of a report by the Go runtime.
var crashLine = regexp.MustCompile(`^(panic: |fatal error: |WARNING: DATA RACE)`)

// excerpt returns the lines of a failure that most likely tell its cause.
func excerpt(lines []string) []string {
	const shown = headLines + tailLines
	if len(lines) <= shown+1 {
		return lines
	}

	gap := []string{fmt.Sprintf("[%d more lines are in %s]", len(lines)-shown, logFile)}

	if first := slices.IndexFunc(lines, crashLine.MatchString); first >= 0 {
		first = min(first, len(lines)-shown)

		return slices.Concat(lines[first:first+shown], gap)
	}

	return slices.Concat(lines[:headLines], gap, lines[len(lines)-tailLines:])
}

// cause returns the lines that the summary repeats, for CI systems that keep only the end of the output. A test that
// logs its steps has the reason at its end.
func cause(lines []string) []string {
	const first, last = 3, 5
	if len(lines) <= first+last+1 {
		return lines
	}

	return slices.Concat(lines[:first], []string{"[…]"}, lines[len(lines)-last:])
}

// shorten cuts a line that would fill the terminal.
func shorten(line string) string {
	if letters := []rune(line); len(letters) > maxWidth {
		return string(letters[:maxWidth]) + "…"
	}

	return line
}
