package proxy

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// ports are the ports of a manager. Each number stands for a free port of this machine.
type ports struct {
	mu    sync.Mutex
	open  map[int]net.Listener
	taken map[int]bool
	moved chan struct{} // closed when a port is opened or closed
	w     *testEnv
	end   func() // closes all
}

// moves wakes up [ports.becomes].
func (p *ports) moves() {
	close(p.moved)
	p.moved = make(chan struct{})
}

func (p *ports) listen(_ context.Context, port int) (net.Listener, error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.taken[port] {
		return nil, fmt.Errorf("listen: %w", syscall.EADDRINUSE)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // a test's
	if err != nil {
		return nil, err
	}

	p.open[port] = l
	p.moves()
	return &listening{
		Listener: l,
		closed: func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			if p.open[port] == l {
				delete(p.open, port)
				p.moves()
			}
		},
	}, nil
}

// listening calls closed when it is closed.
type listening struct {
	net.Listener
	closed func()
}

func (p *listening) Close() error {
	p.closed()
	return p.Listener.Close()
}

// at returns the real address of a port, or "" if it is not open.
func (p *ports) at(port int) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l := p.open[port]; l != nil {
		return l.Addr().String()
	}

	return ""
}

// open runs the entrances of a manager until the test ends. Other programs use the ports in
// taken. shared is the address where the server name selects the server.
func (env *testEnv) open(t *testing.T, taken ...int) (p *ports, shared string) {
	t.Helper()
	p = &ports{
		open:  make(map[int]net.Listener),
		taken: make(map[int]bool),
		moved: make(chan struct{}),
		w:     env,
	}

	for _, port := range taken {
		p.taken[port] = true
	}

	named, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	ctx, end := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() {
		ended <- env.proxy.Entrances(ctx, EntranceConfig{
			ID:     "m1",
			Listen: p.listen,
			Shared: named,
			Retry:  time.Millisecond,
		})
	}()

	p.end = sync.OnceFunc(func() {
		end()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if len(p.open) > 0 {
			t.Errorf("open after the end: got %v, want none", p.open)
		}
	})
	t.Cleanup(p.end)

	return p, named.Addr().String()
}

// becomes waits until so is true. It looks again when a port or the state has changed.
func (p *ports) becomes(t *testing.T, what string, so func() bool) {
	t.Helper()
	late := time.After(30 * time.Second)
	for {
		stale := p.w.State.Now().Stale()
		p.mu.Lock()
		moved := p.moved
		p.mu.Unlock()

		if so() {
			return
		}

		select {
		case <-stale:
		case <-moved:
		case <-late:
			t.Fatalf("%s: not so", what)
		}
	}
}

// Connections end with their port, and only with theirs.
func TestEntrancesFollowTheState(t *testing.T) {
	echo, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer echo.Close()

	go func() {
		for {
			conn, err := echo.Accept()
			if err != nil {
				return
			}

			go func() {
				_, _ = io.Copy(conn, conn)
				conn.Close()
			}()
		}
	}()

	env, server := newTestEnv(t, nil)
	env.servers.Moved = map[string]string{
		"127.0.0.1:11000":                          echo.Addr().String(),
		"127.0.0.1:11001":                          echo.Addr().String(),
		strings.TrimPrefix(server.URL, "https://"): echo.Addr().String(),
	}

	p, _ := env.open(t)
	dial := func(port int) (*bufio.Reader, net.Conn) {
		p.becomes(t, fmt.Sprint("port ", port, " is open"), func() bool { return p.at(port) != "" })
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", p.at(port))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })

		return bufio.NewReader(conn), conn
	}

	says := func(in *bufio.Reader, conn net.Conn) error {
		if _, err := fmt.Fprintln(conn, "word"); err != nil {
			return err
		}
		_, err := in.ReadString('\n')
		return err
	}

	env.update(t, &command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 1, To: 11000}, {Listen: 2, To: 11001}}})
	one, oneConn := dial(1)
	two, twoConn := dial(2)

	if err := says(one, oneConn); err != nil {
		t.Fatal(err)
	}
	if err := says(two, twoConn); err != nil {
		t.Fatal(err)
	}

	env.update(t, &command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 2, To: 11001}, {Listen: 3}}})
	three, threeConn := dial(3)
	if err := says(three, threeConn); err != nil {
		t.Fatal(err)
	}

	_, err = one.ReadByte()
	if err == nil || p.at(1) != "" {
		t.Errorf("the connection of a removed port: %v, at %q", err, p.at(1))
	}
	if err := says(two, twoConn); err != nil {
		t.Errorf("a connection of another port: %v", err)
	}

	env.update(t, &command.UpdateServer{PassThrough: new(false)})
	if _, err := two.ReadByte(); err == nil {
		t.Error("the connection stays open without passthrough")
	}

	p.becomes(t, "all are closed", func() bool { return p.at(2)+p.at(3) == "" })
	env.update(t, &command.UpdateServer{PassThrough: new(true)})
	p.becomes(t, "all are open again", func() bool { return p.at(2) != "" && p.at(3) != "" })
	env.Must(t, "user:admin", &command.RemoveNode{ID: "v1"})
	p.becomes(t, "a server that is gone has none", func() bool { return p.at(2)+p.at(3) == "" })
}

func TestPortsThatAreTaken(t *testing.T) {
	env, _ := newTestEnv(t, nil)
	env.update(t, &command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 18401}, {Listen: 21000, To: 11000}}})
	p, _ := env.open(t, 18401)
	p.becomes(t, "the other port is open", func() bool { return p.at(21000) != "" })

	reported := func() string {
		n, _ := env.State.Now().Nodes.Get("m1")
		return fmt.Sprint(n.FailedEntrances)
	}

	p.becomes(t, "it is reported", func() bool { return reported() == "map[18401:another program listens at it]" })
	p.mu.Lock()
	p.taken = nil
	p.mu.Unlock()
	p.becomes(t, "it is opened", func() bool { return p.at(18401) != "" && reported() == "map[]" })
}
