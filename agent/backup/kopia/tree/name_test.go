package tree

import (
	"bcm/internal/filename"
	"testing"
)

func FuzzNames(f *testing.F) {
	f.Add("plain")
	f.Add("caf\xe9")
	f.Add("\U0010FEE9\xff")
	f.Fuzz(func(t *testing.T, name string) {
		stored := filename.Stored(name)
		back, err := filename.OnDisk(stored)
		if err == nil && back != name {
			t.Errorf("%q becomes %q and then %q", name, stored, back)
		}
		if err != nil && name != "" && name != "." && name != ".." && !hasAny(name, "/\x00") {
			t.Errorf("%q becomes %q and then %v", name, stored, err)
		}
	})
}

func hasAny(s, chars string) bool {
	for i := range len(s) {
		for j := range len(chars) {
			if s[i] == chars[j] {
				return true
			}
		}
	}

	return false
}
