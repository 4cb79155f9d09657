// Package advice makes the commands that messages suggest safe to paste into a shell.
package advice

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// plainWord matches a text in which no character has a special meaning for a shell.
var plainWord = regexp.MustCompile(`^[-_./:@+,=0-9A-Za-z]+$`)

// Quote returns a name or a path as one word of a command. Names may contain spaces, quotes and semicolons.
func Quote(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	if utf8.ValidString(text) && !strings.ContainsFunc(text, isInvisible) {
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}

	// A terminal or a page would show another character, and the pasted command would name another file.
	var escaped strings.Builder
	for _, b := range []byte(text) {
		if b == ' ' || plainWord.Match([]byte{b}) {
			escaped.WriteByte(b)
		} else {
			fmt.Fprintf(&escaped, `\%03o`, b)
		}
	}

	return "$'" + escaped.String() + "'"
}

func isInvisible(r rune) bool { return !unicode.IsPrint(r) }
