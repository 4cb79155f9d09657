package proxy

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"strings"
	"time"
)

// helloTimeout is how long a client may take to send its first TLS message.
const helloTimeout = 5 * time.Second

// errNameRead aborts the handshake of [serverName] once the name is known.
var errNameRead = errors.New("the server name has been read")

// serverName reads the server name (SNI) from a client's TLS handshake. It sends nothing: the
// client does the handshake with the server itself. replay reads the connection from its start.
func serverName(conn net.Conn) (name string, replay net.Conn, err error) {
	if err := conn.SetReadDeadline(time.Now().Add(helloTimeout)); err != nil {
		return "", nil, err
	}

	var seen bytes.Buffer
	found := false
	err = tls.Server(readOnlyConn{conn, io.TeeReader(conn, &seen)}, &tls.Config{
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			name, found = strings.ToLower(hello.ServerName), true
			return nil, errNameRead
		},
	}).HandshakeContext(context.Background()) // ends at the deadline, or when the connection is closed
	if !found {
		return "", nil, err
	}

	return name, &replayConn{conn, io.MultiReader(&seen, conn)}, conn.SetReadDeadline(time.Time{})
}

// readOnlyConn is a connection on which a TLS server can read, but not answer.
type readOnlyConn struct {
	net.Conn
	from io.Reader
}

func (c readOnlyConn) Read(p []byte) (int, error) { return c.from.Read(p) }
func (readOnlyConn) Write(p []byte) (int, error)  { return len(p), nil }
func (readOnlyConn) SetDeadline(time.Time) error  { return nil }
func (readOnlyConn) Close() error                 { return nil }

// replayConn is a connection that first returns the bytes that were read from it before.
type replayConn struct {
	net.Conn
	from io.Reader
}

func (c *replayConn) Read(p []byte) (int, error) { return c.from.Read(p) }
func (c *replayConn) NetConn() net.Conn          { return c.Conn }
