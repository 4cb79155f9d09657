package check

import (
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"bcm/fsm/errcode"
)

// MaxName is the maximum length of a name, in bytes.
const MaxName = 128

// Name returns an error for names that cannot be typed, shown or used in a path.
func Name(name string) error {
	switch {
	case name == "" || len(name) > MaxName:
		return errcode.InvalidField("name", "must have 1 to %d bytes", MaxName)
	case strings.TrimSpace(name) != name:
		return errcode.InvalidField("name", "must not begin or end with a space")
	case name == "." || name == "..":
		return errcode.InvalidField("name", "must not be %q", name)
	case strings.ContainsAny(name, "/\\?#%"):
		return errcode.InvalidField("name", `must not contain any of / \ ? # %%`)
	}

	if !utf8.ValidString(name) {
		return errcode.InvalidField("name", "must be UTF-8")
	}

	for _, r := range name {
		if !unicode.IsPrint(r) {
			return errcode.InvalidField("name", "must consist of printable characters")
		}
	}

	return nil
}

// Labels checks the number and the length of labels.
func Labels(labels map[string]string) error {
	if len(labels) > 64 {
		return errcode.InvalidField("labels", "at most 64")
	}

	for _, k := range slices.Sorted(maps.Keys(labels)) { // all replicas must name the same label
		if k == "" || len(k) > 63 || len(labels[k]) > 255 {
			return errcode.InvalidField("labels", "a key has 1 to 63 bytes and a value at most 255: %q", k)
		}
	}

	return nil
}

// Truncate shortens a text to at most n bytes without cutting a character.
func Truncate(s string, n int) string {
	if len(s) <= n {
		return s
	}

	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}

	return s[:n]
}

// Text checks the length and the encoding of a text.
func Text(field, text string, limit int) error {
	if len(text) > limit || !utf8.ValidString(text) {
		return errcode.InvalidField(field, "must be text of at most %d bytes", limit)
	}
	return nil
}

// Unambiguous returns an error for a name that the command line would take for
// something else.
func Unambiguous(name string) error {
	switch {
	case strings.HasPrefix(name, "-"):
		return errcode.InvalidField("name", "must not begin with -, like the flags of commands")
	case name == "*":
		return errcode.InvalidField("name", "must not be *, which stands for all")
	}

	return nil
}
