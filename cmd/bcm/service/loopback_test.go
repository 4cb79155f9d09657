package service

import "testing"

func TestLoopbackByAccident(t *testing.T) {
	for _, c := range []struct {
		configured, actual string
		want               bool
	}{
		{"m1.example.org:7444", "127.0.1.1:7444", true},
		{"m1.example.org:7444", "10.0.0.1:7444", false},
		{"localhost:7444", "127.0.0.1:7444", false},
		{"[::1]:7444", "[::1]:7444", false},
		{":7444", "[::]:7444", false},
	} {
		if got := isLoopbackByAccident(c.configured, c.actual); got != c.want {
			t.Errorf("%s at %s: got %v, want %v", c.configured, c.actual, got, c.want)
		}
	}
}
