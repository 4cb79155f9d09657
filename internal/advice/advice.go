// Package advice makes the commands that messages suggest safe to paste into a shell.
package advice

import (
	"regexp"
	"strings"
)

// plainWord matches a text in which no character has a special meaning for a shell.
var plainWord = regexp.MustCompile(`^[-_./:@+,=0-9A-Za-z]+$`)

// Quote returns a name or a path as one word of a command. Names may contain spaces, quotes and semicolons.
func Quote(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
