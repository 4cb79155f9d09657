package forward

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"bcm/internal/backoff"
)

type namedConn struct {
	net.Conn
	name string
}

func TestDialEither(t *testing.T) {
	const s = time.Second
	ends := func(after time.Duration, name string) route {
		return func(ctx context.Context) (net.Conn, error) {
			if backoff.Sleep(ctx, after) != nil || name == "" {
				return nil, errors.New("no connection")
			}
			return namedConn{name: name}, nil
		}
	}

	for name, c := range map[string]struct {
		preferred, other route
		want             string
		after            time.Duration
	}{
		"quick":   {ends(0, "direct"), nil, "direct", 0},
		"slow":    {ends(2*s, "direct"), ends(0, ""), "direct", 2 * s},
		"refused": {ends(0, ""), ends(s, "tunnel"), "tunnel", s},
		"dropped": {ends(3*s, ""), ends(0, "tunnel"), "tunnel", headStart},
		"neither": {ends(3*s, ""), ends(3*s, ""), "", 3*s + headStart},
	} {
		synctest.Test(t, func(t *testing.T) {
			begun := time.Now()
			conn, err := dialEither(t.Context(), c.preferred, c.other)
			got, _ := conn.(namedConn)
			if got.name != c.want || (err != nil) != (c.want == "") || time.Since(begun) != c.after {
				t.Errorf("%s: got %q and %v after %v", name, got.name, err, time.Since(begun))
			}
		})
	}
}
