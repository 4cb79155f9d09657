package tunnel

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/pki"
	"bcm/pki/pkitest"
)

const protocol = "bcm-tunnel/1"

// testEnv is a manager with its Hub, and a CA for the certificates of nodes.
type testEnv struct {
	t    testing.TB
	hub  *Hub
	ca   *pki.CA
	peer fsm.Peer

	dial func(ctx context.Context, address string) (net.Conn, error)

	mu     sync.Mutex
	status map[string]bool // last value passed to Tell
}

// newTestEnv starts a manager that listens on ln if that is a *pipes, otherwise on a TCP port.
func newTestEnv(t testing.TB, idle time.Duration, ln net.Listener) *testEnv {
	t.Helper()
	env := &testEnv{t: t, peer: fsm.Peer{ID: pki.NewID()}}
	var err error
	if env.ca, err = pki.NewCA(pki.NewID(), time.Now()); err != nil {
		t.Fatal(err)
	}

	env.dial = func(ctx context.Context, address string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	if p, ok := ln.(*pipes); ok {
		env.dial = p.dial
	} else if ln, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}

	env.peer.Address = ln.Addr().String()
	env.hub = NewHub(HubConfig{
		IdleTimeout: idle,
		OnChange:    env.tell,
		Log:         hclog.NewNullLogger(),
		Peer: func(s tls.ConnectionState) (string, error) {
			id, err := pki.PeerOf(s)
			return id.ID, err
		},
	})

	served := make(chan error, 1)
	config := env.holder(pki.Manager, env.peer.ID, fsm.RoleManager).ServerTLS(protocol)
	go func() { served <- env.hub.Serve(handshakeListener{ln, config}) }()
	t.Cleanup(func() {
		env.hub.Close()
		ln.Close()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})

	return env
}

// handshakeListener returns connections with a completed handshake, like the members' port.
type handshakeListener struct {
	net.Listener
	config *tls.Config
}

func (g handshakeListener) Accept() (net.Conn, error) {
	for {
		raw, err := g.Listener.Accept()
		if err != nil {
			return nil, err
		}
		conn := tls.Server(raw, g.config)
		if conn.HandshakeContext(context.Background()) == nil {
			return conn, nil
		}

		conn.Close()
	}
}

func (env *testEnv) tell(all map[string]bool) {
	env.mu.Lock()
	defer env.mu.Unlock()
	env.status = all
}

// wanted reports whether a tunnel of the node is wanted and open, as last passed to Tell.
func (env *testEnv) wanted(node string) (wanted, open bool) {
	env.mu.Lock()
	defer env.mu.Unlock()
	open, wanted = env.status[node]
	return wanted, open
}

func (env *testEnv) holder(kind pki.Kind, id string, roles ...string) *pki.Holder {
	env.t.Helper()
	return pkitest.Holder(env.t, env.ca, time.Now(), kind, id, roles...)
}

// node starts the Opener of a node that can reach the given servers.
func (env *testEnv) node(id string, servers map[string]string) *Opener {
	env.t.Helper()
	identity := env.holder(pki.Agent, id, fsm.RoleSesam)
	o := NewOpener(OpenerConfig{
		Log: hclog.NewNullLogger(),
		DialManager: func(ctx context.Context, m fsm.Peer) (net.Conn, error) {
			raw, err := env.dial(ctx, m.Address)
			if err != nil {
				return nil, err
			}

			conn := tls.Client(raw, identity.ClientTLS(protocol, m.ID))
			if err := conn.HandshakeContext(ctx); err != nil {
				raw.Close()
				return nil, err
			}

			return conn, nil
		},
		DialServer: func(ctx context.Context, server string, port uint16) (net.Conn, error) {
			host, ok := servers[server]
			if !ok {
				return nil, fmt.Errorf("server %s is not reached through this node", server)
			}
			return new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(int(port))))
		},
	})

	env.t.Cleanup(o.Close)
	return o
}

// origin starts a server that handles each connection with a function.
func (env *testEnv) origin(answer func(net.Conn)) (host string, port uint16) {
	env.t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		env.t.Fatal(err)
	}

	var conns sync.WaitGroup
	conns.Go(func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}

			conns.Go(func() {
				defer c.Close()
				answer(c)
			})
		}
	})

	env.t.Cleanup(func() {
		ln.Close()
		env.hub.Close()
		conns.Wait()
	})

	at, ok := ln.Addr().(*net.TCPAddr)
	if !ok {
		env.t.Fatalf("address %v", ln.Addr())
	}

	return at.IP.String(), uint16(at.Port)
}

// oneServer returns an environment with one node, n1, that can reach one server, v1.
func oneServer(t testing.TB, answer func(net.Conn)) (env *testEnv, o *Opener, dial func() net.Conn) {
	t.Helper()
	env = newTestEnv(t, time.Hour, nil)
	host, port := env.origin(answer)
	o = env.node("n1", map[string]string{"v1": host})
	o.Keep([]fsm.Peer{env.peer})

	return env, o, func() net.Conn {
		t.Helper()
		c, err := env.hub.Dial(t.Context(), "n1", "v1", port)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })

		return c
	}
}

// pipes is an in-memory network for synctest bubbles.
type pipes struct {
	conns chan net.Conn
	once  sync.Once
	done  chan struct{}
}

func newPipes() *pipes { return &pipes{conns: make(chan net.Conn), done: make(chan struct{})} }

func (p *pipes) dial(ctx context.Context, _ string) (net.Conn, error) {
	near, far := net.Pipe()
	select {
	case p.conns <- far:
		return near, nil
	case <-p.done:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.done:
		return nil, net.ErrClosed
	}
}

func (p *pipes) Close() error {
	p.once.Do(func() { close(p.done) })
	return nil
}
func (p *pipes) Addr() net.Addr { return &net.UnixAddr{Name: "pipe"} }

// all reads to the end.
func all(t testing.TB, r io.Reader) string {
	t.Helper()
	data, err := io.ReadAll(r)
	if err != nil {
		t.Error(err)
	}

	return string(data)
}
