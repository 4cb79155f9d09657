package cluster

import (
	"testing"
	"time"
)

func TestShortTimeouts(t *testing.T) {
	for _, c := range []struct {
		lease time.Duration
		nodes int
		want  string
	}{
		{100 * time.Millisecond, 2000, ""},
		{300 * time.Millisecond, 2001, "300ms"},
		{1500 * time.Millisecond, 10000, "1.5s"},
		{5 * time.Second, 10000, ""},
	} {
		if got := shortTimeout(c.lease, c.nodes); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
