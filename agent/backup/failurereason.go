package backup

import (
	"regexp"
	"slices"
	"strings"

	"bcm/fsm"
)

var (
	// errorWords matches what programs say about errors.
	errorWords = regexp.MustCompile(`(?i)(error|exception):|\b(error|fatal|failed|failure|cannot|can't|could not|` +
		`unable|denied|refused|invalid|insufficient|not found|no such|no space|already exists|does not exist)\b`)
	// harmlessLine matches lines that may have such words without describing an error.
	harmlessLine = regexp.MustCompile(`(?i)^\W*(warning|info|notice|note|hint|debug|see|try|dmesg)\b|` +
		`\b(0|no|without) (error|fail)|(error|failed)[:=] ?0\b|previous errors`)
)

// Explain begins the description of a failure with its likely cause in the output, since lists show only the start.
func (t *Tail) Explain(failure string) string {
	lines := t.lines()
	if len(lines) == 0 {
		return failure
	}

	reason := failureReason(nil, lines)
	text := []string{fsm.QuoteOutput(reason) + " (" + failure + ")"}
	for _, line := range lines {
		if line != reason {
			text = append(text, fsm.QuoteOutput(line))
		}
	}

	return strings.Join(text, "\n")
}

// failureReason returns the line of a command's output that most likely says why it failed, or "".
// The last line often doesn't: programs buffer their standard output, and add hints after errors.
func failureReason(stdout, stderr []string) string {
	lines := slices.Concat(stdout, stderr)
	slices.Reverse(lines)

	for _, fits := range []func(string) bool{
		func(line string) bool { return errorWords.MatchString(line) && !harmlessLine.MatchString(line) },
		func(line string) bool { return !harmlessLine.MatchString(line) },
		func(string) bool { return true },
	} {
		if i := slices.IndexFunc(lines, fits); i >= 0 {
			return lines[i]
		}
	}

	return ""
}
