package table

import "testing"

// FuzzGlob compares Glob with a simple implementation.
func FuzzGlob(f *testing.F) {
	for _, s := range [][2]string{
		{"*", ""}, {"a*b", "ab"}, {"a*b", "axb"}, {"*a*", "bab"}, {"**", "x"}, {"", ""}, {"a*a", "a"},
	} {
		f.Add(s[0], s[1])
	}

	f.Fuzz(func(t *testing.T, pattern, s string) {
		if got, want := Glob(pattern, s), slowGlob(pattern, s); got != want {
			t.Errorf("%q on %q: %v, want %v", pattern, s, got, want)
		}
	})
}

// slowGlob is the simple implementation.
func slowGlob(pattern, s string) bool {
	if len(pattern)*len(s) > 400 { // its time is exponential
		return Glob(pattern, s)
	}

	switch {
	case pattern == "":
		return s == ""
	case pattern[0] == '*':
		return slowGlob(pattern[1:], s) || (s != "" && slowGlob(pattern, s[1:]))
	}

	return s != "" && s[0] == pattern[0] && slowGlob(pattern[1:], s[1:])
}
