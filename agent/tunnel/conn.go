package tunnel

import (
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"

	"github.com/libp2p/go-yamux/v5"

	"bcm/fsm/traffic"
)

// conn is the manager's end of a stream, as a connection to a server's port.
type conn struct {
	*yamux.Stream
	node    string // id
	traffic *byteCounts
	release func() // ends this stream's use of the tunnel; called once
}

var _ net.Conn = (*conn)(nil)

// byteCounts counts bytes in both directions.
type byteCounts struct{ sent, received atomic.Int64 }

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Stream.Read(p)
	c.traffic.received.Add(int64(n))

	// Only a bare EOF is the regular end of the data. A wrapped one means that the tunnel is
	// closed.
	//
	//nolint:errorlint // the comparison must be exact, and the result must not wrap EOF
	if err != io.EOF && errors.Is(err, io.EOF) {
		err = fmt.Errorf("%w: the tunnel was closed: %v", io.ErrUnexpectedEOF, err)
	}

	return n, err
}

func (c *conn) Write(p []byte) (int, error) {
	n, err := c.Stream.Write(p)
	c.traffic.sent.Add(int64(n))
	return n, err
}

// Close ends both directions at once, so data that the node hasn't forwarded yet may be lost.
// To avoid that, call CloseWrite and read to the end first.
func (c *conn) Close() error {
	defer c.release()
	return c.Stream.Reset()
}

// RemoteAddr names the node of the tunnel.
func (c *conn) RemoteAddr() net.Addr { return traffic.TunnelAddr(c.node) }
