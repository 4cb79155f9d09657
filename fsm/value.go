package fsm

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"bcm/fsm/table"
)

// MaxName is the maximum length of a name, in bytes.
const MaxName = 128

// CheckName returns an error for names that cannot be typed, shown or used in a path.
func CheckName(name string) error {
	switch {
	case name == "" || len(name) > MaxName:
		return InvalidField("name", "must have 1 to %d bytes", MaxName)
	case strings.TrimSpace(name) != name:
		return InvalidField("name", "must not begin or end with a space")
	case name == "." || name == "..":
		return InvalidField("name", "must not be %q", name)
	case strings.ContainsAny(name, "/\\?#%"):
		return InvalidField("name", `must not contain any of / \ ? # %%`)
	}

	if !utf8.ValidString(name) {
		return InvalidField("name", "must be UTF-8")
	}

	for _, r := range name {
		if !unicode.IsPrint(r) {
			return InvalidField("name", "must consist of printable characters")
		}
	}

	return nil
}

// CheckLabels checks the number and the length of labels.
func CheckLabels(labels map[string]string) error {
	if len(labels) > 64 {
		return InvalidField("labels", "at most 64")
	}

	for _, k := range slices.Sorted(maps.Keys(labels)) { // all replicas must name the same label
		if k == "" || len(k) > 63 || len(labels[k]) > 255 {
			return InvalidField("labels", "a key has 1 to 63 bytes and a value at most 255: %q", k)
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

// CheckText checks the length and the encoding of a text.
func CheckText(field, text string, limit int) error {
	if len(text) > limit || !utf8.ValidString(text) {
		return InvalidField(field, "must be text of at most %d bytes", limit)
	}
	return nil
}

// CheckUnambiguous returns an error for a name that the command line would take for
// something else.
func CheckUnambiguous(name string) error {
	switch {
	case strings.HasPrefix(name, "-"):
		return InvalidField("name", "must not begin with -, like the flags of commands")
	case name == "*":
		return InvalidField("name", "must not be *, which stands for all")
	}

	return nil
}

// Opt is an optional field of a change; nil keeps the current value.
type Opt[T any] = *T

// ReplacedBy returns the present value if an optional field replaces it, otherwise the zero value.
func ReplacedBy[T any](field Opt[T], present T) (replaced T) {
	if field != nil {
		replaced = present
	}

	return replaced
}

// ValueOf returns the value of an optional field, the zero value when it has none.
func ValueOf[T any](o Opt[T]) (value T) {
	SetIfGiven(&value, o)
	return value
}

// SetIfGiven assigns the new value to *to, if there is one.
func SetIfGiven[T any](to *T, from Opt[T]) {
	if from != nil {
		*to = *from
	}
}

// Normalise encodes and decodes a value, so that its row has the same digest before and after a
// snapshot. Without that, an empty list would become nil in the snapshot and change the digest.
func Normalise[T any](tx *Tx, value *T) {
	var normal T
	if !tx.ReplaysBefore(9) && table.Decode(table.MustEncode(value), &normal) == nil {
		*value = normal
	}
}

// FormatCount formats a number for people, with its digits in groups of three.
func FormatCount(n int64) string {
	s := strconv.FormatInt(n, 10)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// Plural returns texts such as "1 backup" and "2 backups".
func Plural[N int | int64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return FormatCount(int64(n)) + " " + noun
}

// Without returns the items that are not among others.
func Without[T comparable](items, others []T) (left []T) {
	for _, item := range items {
		if !slices.Contains(others, item) {
			left = append(left, item)
		}
	}

	return left
}

// WithEntry returns a changed copy of a map, which older views share. The zero value removes the key.
func WithEntry[V comparable](old map[string]V, key string, value V) map[string]V {
	changed := map[string]V{}
	maps.Copy(changed, old)
	changed[key] = value

	var zero V
	if value == zero {
		delete(changed, key)
	}
	if len(changed) == 0 {
		return nil
	}

	return changed
}
