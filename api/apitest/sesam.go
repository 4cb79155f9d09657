package apitest

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/test/testenv"
	"bcm/pki"
)

// Fingerprint is the fingerprint with which [Cluster.AddSesam] registers servers.
const Fingerprint = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

// Servers connects to SEP sesam servers of tests, and accepts all certificates. It implements
// proxy.Servers.
type Servers struct {
	ResponseTimeout time.Duration      // until an answer must begin; 0 for ever
	Accounts        []fsm.ServerAccess // with which [Servers.Account] was called
	Moved           map[string]string  // addresses to dial instead of others
	WithoutLogin    atomic.Int64       // status of the answer to a login check; 0 for 401
}

func (s *Servers) transport() *http.Transport {
	return &http.Transport{
		TLSClientConfig:       &tls.Config{InsecureSkipVerify: true}, //nolint:gosec // a test's own servers
		ResponseHeaderTimeout: s.ResponseTimeout,
		DisableCompression:    true,
		DisableKeepAlives:     true,
	}
}

// Dial connects to an address, or to the one that [Servers.Moved] has for it.
func (s *Servers) Dial(ctx context.Context, _ fsm.ServerAccess, address string) (net.Conn, error) {
	if to := s.Moved[address]; to != "" {
		address = to
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// AskWithoutLogin returns [Servers.WithoutLogin].
func (s *Servers) AskWithoutLogin(_ context.Context, to fsm.ServerAccess) (fsm.LoginCheck, error) {
	status := cmp.Or(int(s.WithoutLogin.Load()), http.StatusUnauthorized)
	return fsm.LoginCheck{Address: to.Address, Via: to.Via, Status: status}, nil
}

// Forget does nothing, since no connections are kept.
func (*Servers) Forget(string) {}

// Plain returns a transport that changes nothing.
func (s *Servers) Plain(fsm.ServerAccess) http.RoundTripper { return s.transport() }

// Account returns a transport that adds the session "of the account".
func (s *Servers) Account(to fsm.ServerAccess) http.RoundTripper {
	s.Accounts = append(s.Accounts, to)
	return sessionTransport{s.transport()}
}

type sessionTransport struct{ http.RoundTripper }

func (s sessionTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("X-SEP-Session", "of the account")
	return s.RoundTripper.RoundTrip(r)
}

// AddSesam starts a fake SEP sesam server with a handler, and adds it to the grid with
// passthrough.
func (c *Cluster) AddSesam(t testing.TB, key pki.Key, id, name string, handler http.HandlerFunc) *httptest.Server {
	t.Helper()
	server := testenv.UnstartedServer(t, handler)
	server.Config.ErrorLog = discardLogger()
	server.StartTLS()
	t.Cleanup(server.Close)

	c.Must(t, "user:admin", &command.AddServer{
		ID:          id,
		Name:        name,
		Address:     server.URL,
		Account:     "bcm",
		Password:    pki.Seal(key, "server/"+id, []byte("s3cret")),
		Fingerprint: Fingerprint,
		PassThrough: true,
	})

	return server
}

// Front serves HTTPS with s until the test ends, and returns the server and a client for it. The
// client does not follow redirects.
func Front(t testing.TB, s *http.Server) (*httptest.Server, *http.Client) {
	t.Helper()
	front := httptest.NewUnstartedServer(nil)
	front.Config = s
	front.Config.ErrorLog = discardLogger()
	front.StartTLS()
	t.Cleanup(front.Close)
	client := front.Client()
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

	return front, client
}

// Echo handles a request by upgrading the connection to the protocol that the client wants.
// Then it sends back all that it receives.
func Echo(rw http.ResponseWriter, r *http.Request) {
	conn, both, err := http.NewResponseController(rw).Hijack()
	if err != nil {
		panic(err)
	}
	defer conn.Close()

	fmt.Fprintf(both, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n\r\n",
		r.Header.Get("Upgrade"))
	_ = both.Flush()
	_, _ = io.Copy(conn, both)
}

// Socket is an upgraded connection to [Echo].
type Socket struct {
	*tls.Conn
	in *bufio.Reader
}

// OpenSocket opens a socket at an address, with a bearer token.
func OpenSocket(t testing.TB, address string, secure *tls.Config, path, token string) *Socket {
	t.Helper()
	conn, err := tls.Dial("tcp", address, secure) //nolint:noctx // the test's own server
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	fmt.Fprintf(conn,
		"GET %s HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nAuthorization: Bearer %s\r\n\r\n",
		path, token)
	s := &Socket{conn, bufio.NewReader(conn)}

	resp, err := http.ReadResponse(s.in, nil)
	if err != nil || resp.StatusCode != 101 {
		t.Fatalf("%s: got %v, %v; want status 101", path, resp, err)
	}

	return s
}

// AssertEchoes fails the test unless the socket echoes a line of text.
func (s *Socket) AssertEchoes(t testing.TB, text string) {
	t.Helper()
	fmt.Fprintln(s, text)
	line, err := s.in.ReadString('\n')
	if err != nil || line != text+"\n" {
		t.Errorf("echo: got %q, %v; want %q", line, err, text+"\n")
	}
}

// AssertClosed waits until the other side closes the socket.
func (s *Socket) AssertClosed(t testing.TB, what string) {
	t.Helper()
	_, err := s.in.ReadByte()
	timeout, ok := err.(net.Error)
	timedOut := ok && timeout.Timeout()
	if err == nil || timedOut {
		t.Errorf("%s: got an open connection (%v), want a closed one", what, err)
	}
}
