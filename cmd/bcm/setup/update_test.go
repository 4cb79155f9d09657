package setup

import "testing"

func TestIsOlder(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"0.12.9", "0.12.10", true},
		{"0.12.10", "0.12.9", false},
		{"0.13.0+ffff", "1.0.0+0000", true},
		{"0.13.0+0000", "0.13.0+ffff", false},
		{"unknown", "0.13.0", true},
	} {
		if got := isOlder(c.a, c.b); got != c.want {
			t.Errorf("isOlder(%s, %s) = %t", c.a, c.b, got)
		}
	}
}
