package fsm

import (
	"regexp"
	"strings"
)

// A command can print parts of its own text, for example after set -x, and that text can contain a password. So errors,
// warnings and logs enclose what a command has printed in ‹ and ›, and the API hides it from users who may not see
// commands.

// quotedOutput matches consecutive quotations, even if the end of the last one was cut off.
var quotedOutput = regexp.MustCompile(`‹[^›]*(›\s*‹[^›]*)*›?`)

// QuoteOutput marks a text as the output of a command.
func QuoteOutput(output string) string {
	return "‹" + strings.ReplaceAll(output, "›", ">") + "›"
}

// ReplaceOutput replaces each part of a text that [QuoteOutput] has marked.
func ReplaceOutput(text, replacement string) string {
	return quotedOutput.ReplaceAllLiteralString(text, replacement)
}
