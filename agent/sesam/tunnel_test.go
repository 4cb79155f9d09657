package sesam_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/sesam"
	"bcm/agent/sesam/forward"
	"bcm/agent/sesam/rest"
	"bcm/agent/tunnel"
	"bcm/fsm"
)

// handshakeListener is a listener that completes the TLS handshake in Accept, like a manager's
// port.
type handshakeListener struct{ net.Listener }

func (g handshakeListener) Accept() (net.Conn, error) {
	c, err := g.Listener.Accept()
	if conn, ok := c.(*tls.Conn); ok {
		err = conn.HandshakeContext(context.Background())
	}
	return c, err
}

// throughNode returns the hub of a manager and starts node n1, which monitors the servers and
// opens a tunnel to the hub.
func throughNode(t *testing.T, servers ...fsm.ServerAccess) *tunnel.Hub {
	t.Helper()
	shown := httptest.NewTLSServer(nil)
	shown.Close()
	ln, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		Certificates: shown.TLS.Certificates,
		MinVersion:   tls.VersionTLS13,
	})
	if err != nil {
		t.Fatal(err)
	}

	hub := tunnel.NewHub(tunnel.HubConfig{
		Peer:     func(tls.ConnectionState) (string, error) { return "n1", nil },
		OnChange: func(map[string]bool) {},
		Log:      hclog.NewNullLogger(),
	})

	served := make(chan error, 1)
	go func() { served <- hub.Serve(handshakeListener{ln}) }()
	role := sesam.New(sesam.Config{
		Report:       func(context.Context, fsm.Command) error { return nil },
		Log:          hclog.NewNullLogger(),
		ReadInterval: time.Hour,
		Node:         "n1",
		DialManager: func(ctx context.Context, m fsm.Peer) (net.Conn, error) {
			d := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // the test's own manager
			return d.DialContext(ctx, "tcp", m.Address)
		},
	})

	role.Keep(fsm.Order{
		ID:      "watch",
		Kind:    fsm.WatchOrder,
		Servers: servers,
		Tunnels: []fsm.Peer{{ID: "m1", Address: ln.Addr().String()}},
	}, fsm.Fence{})

	t.Cleanup(func() {
		role.Close()
		hub.Close()
		ln.Close()

		if err := <-served; err != nil {
			t.Error(err)
		}
	})

	return hub
}

func TestForwardThroughNode(t *testing.T) {
	t.Parallel()

	c := newForwardTest(t)
	c.access.Via = "n1"
	hub := throughNode(t, c.access)
	c.Forwarder = forward.NewForwarder("m1", hub)

	status, _, err := c.ask(c.Transport(c.access), "GET", "/sep/api/v2/clients", nil)
	if err != nil || status != http.StatusUnauthorized {
		t.Errorf("unchanged: got %d %v, want no error and status %v", status, err, http.StatusUnauthorized)
	}
	status, body, err := c.ask(c.SessionTransport(c.access), "GET", "/sep/api/v2/clients", nil)
	switch {
	case err != nil:
		t.Errorf("under the account: got %v, want no error", err)
	case status != 200:
		t.Errorf("under the account: status = %v, want 200", status)
	case !strings.HasPrefix(body, "["):
		t.Errorf("under the account: body = %q, want it to begin with %q", body, "[")
	}

	s := hub.Stats()

	// one unchanged, one in the account's session, one for the login
	switch {
	case len(s) != 1:
		t.Errorf("streams in the tunnel: s = %+v, want a length of 1", s)
	case s[0].Streams != 3:
		t.Errorf("streams in the tunnel: s[0].Streams = %v, want 3", s[0].Streams)
	case s[0].From == 0:
		t.Error("streams in the tunnel: s[0].From is 0, want a value")
	}

	wrong := c.access
	wrong.Fingerprint = strings.Repeat("0", 64)
	if _, _, err := c.ask(c.Transport(wrong), "GET", "/x", nil); !errors.Is(err, rest.ErrFingerprint) {
		t.Errorf("another certificate: got %v, want %v", err, rest.ErrFingerprint)
	}

	here := c.access
	here.Via = "m1" // the manager itself reaches the server
	status, _, err = c.ask(c.Transport(here), "GET", "/sep/api/v2/clients", nil)
	if err != nil || status != http.StatusUnauthorized {
		t.Errorf("without a tunnel: got %d %v, want no error and status %v", status, err, http.StatusUnauthorized)
	}
}

// A node connects only to the servers in its own orders, whatever a manager requests.
func TestNodeConnectsOnlyToItsServers(t *testing.T) {
	t.Parallel()

	c := newForwardTest(t)
	c.access.Via = "n1"
	u, err := url.Parse(c.access.Address)
	if err != nil {
		t.Fatal(err)
	}

	others := c.access
	others.ID, others.Via = "v2", "n2"
	c.Forwarder = forward.NewForwarder("m1", throughNode(t, c.access, others))
	others.Via = "n1" // as a faulty manager might claim
	unknown := others

	unknown.ID = "v9"
	for _, tt := range []struct {
		to            fsm.ServerAccess
		address, want string
	}{
		{c.access, u.Host, ""},
		{c.access, u.Hostname() + ":22", "port 22 does not belong to server v1"},
		{c.access, "127.0.0.2:" + u.Port(), "not on the host of the server"},
		{others, u.Host, "server v2 is not reached through this node"},
		{unknown, u.Host, "server v9 is not reached through this node"},
	} {
		conn, err := c.Dial(t.Context(), tt.to, tt.address)
		if err == nil {
			conn.Close()
		}
		if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s at %s: %v", tt.to.ID, tt.address, err)
		}
	}
}

// Large bodies in both directions at once and upgraded connections work through a node as they
// do directly.
func TestForwardStreamsThroughNode(t *testing.T) {
	t.Parallel()

	const size = 16 << 20
	s := httptest.NewTLSServer(demandingLogin(func(rw http.ResponseWriter, r *http.Request) {
		control := http.NewResponseController(rw)
		if r.Header.Get("Upgrade") == "" {
			_ = control.EnableFullDuplex()
			_, _ = io.Copy(rw, r.Body)
			return
		}

		conn, buffered, err := control.Hijack()
		if err != nil {
			return
		}
		defer conn.Close()

		_, _ = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: echo\r\nConnection: Upgrade\r\n\r\n")
		_, _ = io.Copy(conn, buffered)
	}))
	defer s.Close()

	cert, err := rest.Probe(t.Context(), s.URL)
	if err != nil {
		t.Fatal(err)
	}

	access := fsm.ServerAccess{
		ID:          "v1",
		Address:     s.URL,
		Fingerprint: cert.Fingerprint,
		Via:         "n1",
	}

	carrier := forward.NewForwarder("m1", throughNode(t, access))
	defer carrier.Close(t.Context())

	send := func(body io.Reader, headers ...string) *http.Response {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.URL+"/x", body)
		if err != nil {
			t.Fatal(err)
		}

		for i := 0; i < len(headers); i += 2 {
			req.Header.Set(headers[i], headers[i+1])
		}

		resp, err := carrier.Transport(access).RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}

		return resp
	}

	noise := func() io.Reader { return io.LimitReader(rand.NewChaCha8([32]byte{1}), size) }
	resp := send(noise())
	sent, got := sha256.New(), sha256.New()
	_, err = io.Copy(got, resp.Body)
	_, sentErr := io.Copy(sent, noise())
	resp.Body.Close()

	switch {
	case err != nil:
		t.Errorf("the response differs from the request: got %v, want no error", err)
	case sentErr != nil:
		t.Errorf("the response differs from the request: got %v, want no error", sentErr)
	case !bytes.Equal(sent.Sum(nil), got.Sum(nil)):
		t.Error("the response differs from the request: the checksums differ")
	}

	resp = send(nil, "Upgrade", "echo", "Connection", "Upgrade")
	conn, ok := resp.Body.(io.ReadWriteCloser)
	if !ok || resp.StatusCode != http.StatusSwitchingProtocols {
		t.Fatalf("status %d, body of type %T", resp.StatusCode, resp.Body)
	}
	defer conn.Close()

	for _, word := range []string{"one", "two"} {
		if _, err := io.WriteString(conn, word); err != nil {
			t.Fatal(err)
		}

		back := make([]byte, len(word))
		_, err := io.ReadFull(conn, back)
		if err != nil || string(back) != word {
			t.Errorf("%q came back: got %v, want no error and back %q", back, err, word)
		}
	}
}
