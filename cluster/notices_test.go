package cluster

import (
	"testing"
	"time"
)

func TestShortTimeouts(t *testing.T) {
	for _, c := range []struct {
		lease          time.Duration
		nodes, version int
		want           string
	}{
		{100 * time.Millisecond, 2000, 16, ""},
		{300 * time.Millisecond, 2001, 16, "300ms"},
		{300 * time.Millisecond, 2001, 15, ""},
		{1500 * time.Millisecond, 10000, 16, "1.5s"},
		{5 * time.Second, 10000, 16, ""},
	} {
		if got := shortTimeout(c.lease, c.nodes, c.version); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
