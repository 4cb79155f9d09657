package sesamsim

import (
	"slices"
	"unicode"
)

// stateLetters maps the long forms of states to their letters.
func stateLetters() map[string]string {
	return map[string]string{
		"SUCCESSFUL": "0",
		"INFO":       "1",
		"ERROR":      "2",
		"CANCELLED":  "3",
		"ACTIVE":     "a",
		"IN_QUEUE":   "q",
	}
}

// longState returns the long form of a state. A letter without a known long form stays as it is,
// because real servers have more states than are documented.
func longState(s string) (string, bool) {
	switch s {
	case "0", "o", "O", "SUCCESSFUL":
		return "SUCCESSFUL", true
	case "1", "i", "I", "W", "INFO", "WARNING":
		return "INFO", true
	case "2", "X", "x", "E", "e", "ERROR":
		return "ERROR", true
	case "3", "C", "c", "CANCELLED":
		return "CANCELLED", true
	case "a", "A", "ACTIVE":
		return "ACTIVE", true
	case "q", "IN_QUEUE":
		return "IN_QUEUE", true
	case "EXTERNAL": // in the data files of earlier versions
		return "d", true
	case "TIMING", "INITIALISATION", "UNUSED", "WAITING", "SUPPRESSED", "PARTIALLY_DELETED", "DELETED", "NONE":
		return s, true
	}

	return s, len(s) == 1 && unicode.IsGraphic(rune(s[0]))
}

// shortState returns the letter of a state, or its long form if it has none.
func shortState(long string) string {
	if letter, ok := stateLetters()[long]; ok {
		return letter
	}
	return long
}

// isFinal reports whether a state, in its long form, is that of an ended backup.
func isFinal(state string) bool {
	return !slices.Contains([]string{"IN_QUEUE", "WAITING", "TIMING", "INITIALISATION", "ACTIVE"}, state)
}

// severity returns the position of a state in the order from best to worst.
func severity(state string) int {
	const other = "?"

	order := []string{"NONE", "SUCCESSFUL", "IN_QUEUE", "ACTIVE", "INFO", other, "CANCELLED", "ERROR"}
	if !slices.Contains(order, state) {
		state = other
	}

	return slices.Index(order, state)
}

// parseLevel returns both forms of a level, given by letter or word.
func parseLevel(s string) (letter, word string, ok bool) {
	for _, l := range [][2]string{{"F", "FULL"}, {"D", "DIFF"}, {"I", "INCR"}, {"C", "COPY"}} {
		if s == l[0] || s == l[1] {
			return l[0], l[1], true
		}
	}

	return "", "", false
}
