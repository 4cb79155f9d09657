package e2e

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/pki"
)

// transferGrid has two more servers: managers reach "near" directly, and "far" through the agent "branch".
// Both are fronts of the simulator that echo the body of /echo.
type transferGrid struct {
	*testGrid
	requests  atomic.Int64 // to both servers
	stopAgent func(syscall.Signal)
	streams   *http.Transport
}

var transferServers = []string{"near", "far"}

func newTransferGrid(t *testing.T, managers int) *transferGrid {
	t.Helper()
	g := &transferGrid{testGrid: newTestGrid(t, "--managers", strconv.Itoa(managers),
		"--backup-managers", "0", "--storages", "0", "--demo=false", "--sesam", "1")}
	g.stopAgent = g.agent("--data-dir", t.TempDir(), "--name", "branch", "--roles", fsm.RoleSesam,
		"--join", g.token(1, fsm.RoleSesam)+","+fsm.HostPort(g.file.Managers[0].URL))
	g.statusOf("branch", "online")

	g.streams = &http.Transport{
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true}, //nolint:gosec // the test's own servers
		DisableKeepAlives: true,
		DialContext:       g.dialOwnHost,
	}

	// Both lead to one simulator. A manager would refuse near as a twin if it came second.
	for _, name := range transferServers {
		via := map[string]string{"far": "branch"}[name]
		front, sim := g.startFront(), g.file.Sesam[0]
		g.mustCall(http.MethodPost, "/v1/nodes", object{
			"name": name, "roles": []string{fsm.RoleSesam}, "address": front.URL, "via": via, "passthrough": true,
			"user": sim.Admin, "password": sim.Password, "fingerprint": pki.Fingerprint(front.Certificate()),
		}, nil)
		g.mustRun("server", "entrances", name, "--sni", name+".test")
		g.statusOf(name, "online")
	}

	return g
}

func (g *transferGrid) dialOwnHost(ctx context.Context, network, address string) (net.Conn, error) {
	_, port := fsm.SplitPort(address)
	return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(g.host, port))
}

func (g *transferGrid) listen(port int) net.Listener {
	l, err := new(net.ListenConfig).Listen(g.t.Context(), "tcp", net.JoinHostPort(g.host, strconv.Itoa(port)))
	check(g.t, err)
	g.t.Cleanup(func() { l.Close() })

	return l
}

func (g *transferGrid) startFront() *httptest.Server {
	to, err := url.Parse(g.file.Sesam[0].URL)
	check(g.t, err)

	simulator := httputil.NewSingleHostReverseProxy(to)
	simulator.Transport = g.streams
	handle := func(w http.ResponseWriter, r *http.Request) {
		if g.requests.Add(1); r.URL.Path != "/echo" {
			simulator.ServeHTTP(w, r)
			return
		}

		control := http.NewResponseController(w)
		err := control.EnableFullDuplex()
		for err == nil {
			if _, err = io.CopyN(struct{ io.Writer }{w}, r.Body, int64(len(transferPart))); err == nil {
				err = control.Flush()
			}
		}
		if !errors.Is(err, io.EOF) {
			panic(http.ErrAbortHandler)
		}
	}

	server := &http.Server{Handler: http.HandlerFunc(handle), ReadHeaderTimeout: timeLimit}
	front := &httptest.Server{Listener: g.listen(0), Config: server}
	front.StartTLS()
	g.t.Cleanup(func() { server.Close() })

	return front
}

var transferPart = strings.Repeat("data", 1000)

// httpTransfer is a request that sends parts and reads their echo, until it is finished.
type httpTransfer struct {
	stop  chan struct{}
	ended chan error
}

// openTransfer returns once the answer has begun.
func (g *transferGrid) openTransfer(base string) (*httpTransfer, error) {
	later, body := io.Pipe()
	req, err := http.NewRequestWithContext(g.t.Context(), http.MethodPost, base+"/echo", later)
	check(g.t, err)
	req.Header.Set("Authorization", "Bearer "+g.file.Admin.Token)
	if !strings.HasSuffix(base, "/proxy") {
		req.SetBasicAuth("client", "secret")
	}

	// The parts flow from the start: after a reset, the transport doesn't return while it waits for the body.
	s, sent := &httpTransfer{stop: make(chan struct{}), ended: make(chan error, 1)}, make(chan int, 1)
	go func() { sent <- s.send(body) }()

	resp, err := g.streams.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		return nil, errors.Join(fmt.Errorf("%s: %s", base, resp.Status), body.Close(), resp.Body.Close())
	}

	go func() {
		defer resp.Body.Close()
		echo, err := io.ReadAll(resp.Body)
		later.Close()
		if err == nil && (<-sent != len(echo) || strings.ReplaceAll(string(echo), transferPart, "") != "") {
			err = errors.New("the echo differs")
		}

		s.ended <- err
	}()

	return s, nil
}

// send writes parts until the transfer is finished. It returns the number of bytes, or -1 after an error.
func (s *httpTransfer) send(to io.WriteCloser) int {
	defer to.Close()
	for n := len(transferPart); ; n += len(transferPart) {
		if _, err := io.WriteString(to, transferPart); err != nil {
			return -1
		}

		select {
		case <-s.stop:
			return n
		case <-time.After(500 * time.Millisecond):
		}
	}
}

func (s *httpTransfer) finish() error {
	close(s.stop)
	return <-s.ended
}

func (g *transferGrid) mustOpen(base string) (s *httpTransfer) {
	g.t.Helper()
	g.eventually("a transfer begins", func() (err error) {
		s, err = g.openTransfer(base)
		return err
	})

	return s
}

// basesAt returns the addresses of both servers at a manager. The proxy is addressed as through a load
// balancer, so a follower forwards its requests.
func (g *transferGrid) basesAt(manager string) (all []string) {
	var n struct{ Addresses struct{ API, Sesam string } }
	g.mustCall(http.MethodGet, "/v1/nodes/"+manager, nil, &n)
	_, api := fsm.SplitPort(n.Addresses.API)
	_, shared := fsm.SplitPort(n.Addresses.Sesam)

	for _, server := range transferServers {
		all = append(all, "https://"+n.Addresses.API+"/sesam/"+server, "https://"+server+".test:"+shared,
			"https://balancer.test:"+api+"/v1/nodes/"+server+"/proxy")
	}

	return all
}

// openDataPorts gives both servers an entrance to a data port. The returned function connects through it.
func (g *transferGrid) openDataPorts() func(server string) (client, atServer net.Conn) {
	port := fsm.DataPorts()[1]
	data, entrances := g.listen(port), map[string]string{} // no other test has the grid's host
	for _, server := range transferServers {
		at := testenv.ReservePort(g.t, g.host)
		entrances[server] = at.String()
		g.mustRun("server", "entrances", server, "--port", fmt.Sprint(at.Port(), ":", port))
	}

	return func(server string) (client, atServer net.Conn) {
		g.eventually("the entrance is open", func() (err error) {
			client, err = g.dialOwnHost(g.t.Context(), "tcp", entrances[server])
			return err
		})

		deadline := time.Now().Add(timeLimit)
		check(g.t, data.(*net.TCPListener).SetDeadline(deadline))
		atServer, err := data.Accept()
		check(g.t, err)

		for _, conn := range []net.Conn{client, atServer} {
			g.t.Cleanup(func() { conn.Close() })
			check(g.t, conn.SetDeadline(deadline))
		}

		g.passPart(client, atServer)
		return client, atServer
	}
}

func (g *transferGrid) passPart(from, to net.Conn) {
	g.t.Helper()
	_, err := io.WriteString(from, transferPart)
	check(g.t, err)
	_, err = io.CopyN(io.Discard, to, int64(len(transferPart)))
	check(g.t, err)
}

func (g *transferGrid) wantReset(after string, conns ...net.Conn) {
	g.t.Helper()
	for _, conn := range conns {
		if _, err := io.ReadAll(conn); !errors.Is(err, syscall.ECONNRESET) {
			g.t.Errorf("after %s: got %v at %v, want a reset", after, err, conn.LocalAddr())
		}
	}
}

// awaitOutput repeats a command until it prints a text.
func (g *transferGrid) awaitOutput(line, want string) {
	g.t.Helper()
	g.eventually(line, func() error {
		out, err := g.run(strings.Fields(line)...)
		if !strings.Contains(out, want) {
			return errors.Join(fmt.Errorf("got %q, want %q", out, want), err)
		}

		return nil
	})
}
