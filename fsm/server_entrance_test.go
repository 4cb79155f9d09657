package fsm

import (
	"strings"
	"testing"
)

func FuzzHostNames(f *testing.F) {
	for _, s := range []string{"sesam-1.example.org", "a", "", "-", "1.2.3.4", "a..b", "A", "a_b"} {
		f.Add(s)
	}

	f.Fuzz(func(t *testing.T, s string) {
		if IsHostName(s) && (len(s) > 253 || strings.ContainsAny(s, " /:*@\x00") || strings.ToLower(s) != s) {
			t.Errorf("%q counts as a host name", s)
		}
	})
}
