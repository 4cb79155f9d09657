package rest

import (
	"context"
	"net"
	"sync/atomic"
	"time"
)

// checkRouteAfter is how long a server may be silent after a request before the route to it is checked.
const checkRouteAfter = 2 * time.Second

// DialChecked is like [Dial], but the connection tells a slow server from a route that drops packets: if an
// answer is late and a second connection fails, it calls lost and times out. lost should close idle
// connections, which would fail in the same way.
func DialChecked(ctx context.Context, address string, lost func()) (net.Conn, error) {
	conn, err := Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}

	c := &checkedConn{Conn: conn}
	c.check = time.AfterFunc(checkRouteAfter, func() {
		second, err := Dial(context.WithoutCancel(ctx), "tcp", conn.RemoteAddr().String())
		if err == nil {
			second.Close()
		} else if c.waits.Load() {
			lost()
			_ = conn.SetDeadline(time.Now()) // fails only if it is closed already
		}
	})

	return c, nil
}

// checkedConn runs a check some time after the last write, unless something has arrived since.
type checkedConn struct {
	net.Conn
	check *time.Timer
	waits atomic.Bool
}

func (c *checkedConn) Write(p []byte) (int, error) {
	c.waits.Store(true)
	c.check.Reset(checkRouteAfter)
	return c.Conn.Write(p)
}

func (c *checkedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 && c.waits.Swap(false) {
		c.check.Stop()
	}
	return n, err
}

func (c *checkedConn) Close() error {
	c.waits.Store(false)
	c.check.Stop()
	return c.Conn.Close()
}
