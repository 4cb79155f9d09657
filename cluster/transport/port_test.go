package transport

import (
	"bytes"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// Clients that connect and send nothing are disconnected after five seconds. The number of such
// connections from one address is limited.
func TestSilentConnectionsTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ca, err := pki.NewCA(pki.NewID(), time.Now())
		if err != nil {
			t.Fatal(err)
		}

		h := pkitest.Holder(t, ca, time.Now(), pki.Manager, pki.NewID(), fsm.RoleManager)
		ln := &pipeListener{conns: make(chan net.Conn), done: make(chan struct{})}
		p := NewPort(Config{Identity: h}, ln, hclog.NewNullLogger())
		served := make(chan error, 1)
		go func() { served <- p.Serve() }()

		var ends []net.Conn
		for range maxHandshakesPerIP + 1 {
			near, far := net.Pipe()
			ln.conns <- far
			ends = append(ends, near)
		}

		synctest.Wait()
		last := ends[maxHandshakesPerIP]
		if got, _ := io.ReadAll(last); !bytes.HasPrefix(got, []byte("BUSY")) {
			t.Errorf("one connection too many: got %q, want a notice", got)
		}

		begin := time.Now()
		for _, c := range ends[:maxHandshakesPerIP] {
			if _, err := io.ReadAll(c); err != nil {
				t.Error(err)
			}
		}

		if took := time.Since(begin); took != handshakeTimeout {
			t.Errorf("disconnected after %v", took)
		}
		if err := p.Close(); err != nil {
			t.Error(err)
		}
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
}

// pipeListener accepts the connections that the test sends to conns.
type pipeListener struct {
	conns chan net.Conn
	done  chan struct{}
}

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	close(l.done)
	return nil
}
func (l *pipeListener) Addr() net.Addr { return idAddr("pipe") }
