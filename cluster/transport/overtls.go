package transport

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
)

// OverTLS prepares an HTTP server for the connections of a [Port]. Call it before Serve,
// with the listener that it returns. net/http closes TLS connections with a negotiated protocol
// that it does not know. So it gets them as plain connections, and OverTLS adds the TLS state to
// the requests.
func OverTLS(s *http.Server, l net.Listener) net.Listener {
	inner := s.Handler
	s.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if state, ok := r.Context().Value(tlsState{}).(*tls.ConnectionState); ok {
			r.TLS = state
		}
		inner.ServeHTTP(w, r)
	})

	s.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		if plain, ok := c.(plainConn); ok {
			return context.WithValue(ctx, tlsState{}, &plain.state)
		}
		return ctx
	}

	return plainListener{l}
}

// tlsState is the key of a connection's TLS state in its context.
type tlsState struct{}

// plainListener returns TLS connections in a form that net/http takes for plain ones.
type plainListener struct{ net.Listener }

func (l plainListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	if conn, ok := c.(*tls.Conn); ok {
		return plainConn{conn, conn.ConnectionState()}, nil
	}

	return c, nil
}

// plainConn hides the type of a TLS connection.
type plainConn struct {
	net.Conn
	state tls.ConnectionState
}
