package backup

import (
	"fmt"
	"path"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// MatchName returns a function that reports whether the name of a file contains the wanted
// text, or matches it as a pattern with * ? [a-z]. It ignores case and different encodings of
// accents.
func MatchName(wanted string) (func(name string) bool, error) {
	if wanted == "" {
		return nil, fmt.Errorf("%w: nothing to look for", ErrQuery)
	}

	wanted = normalizeName(wanted)
	_, err := path.Match(wanted, "")
	isPattern := err == nil && strings.ContainsAny(wanted, "*?[")

	return func(name string) bool {
		name = normalizeName(name)
		if strings.Contains(name, wanted) { // the brackets may also be part of the name
			return true
		}
		if !isPattern {
			return false
		}

		ok, err := path.Match(wanted, name)
		return ok && err == nil
	}, nil
}

// normalizeName returns a normal form of a name in lower case. macOS stores accents as separate
// characters, and old systems use Latin-1.
func normalizeName(name string) string {
	if !utf8.ValidString(name) {
		var b strings.Builder
		for len(name) > 0 {
			r, size := utf8.DecodeRuneInString(name)
			if r == utf8.RuneError && size == 1 {
				r = rune(name[0])
			}

			b.WriteRune(r)
			name = name[size:]
		}

		name = b.String()
	}

	return strings.ToLower(norm.NFC.String(name))
}
