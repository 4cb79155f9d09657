package proxy

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"syscall"
	"testing"

	"bcm/api/apitest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/splice"
)

// A client of a port or of a name does its TLS handshake with the server itself.
func TestBytesAreRelayedUnchanged(t *testing.T) {
	const size = 5 << 20
	env, server := newTestEnv(t, func(rw http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/ws" {
			apitest.Echo(rw, r)
			return
		}

		_ = http.NewResponseController(rw).EnableFullDuplex()
		if _, err := io.Copy(rw, r.Body); err != nil {
			t.Error(err)
		}
	})

	env.update(t, &command.UpdateServer{SNI: new("sesam-1.example.org"), Entrances: &[]fsm.Entrance{{Listen: 18401}}})
	p, shared := env.open(t)
	p.becomes(t, "the port is open", func() bool { return p.at(18401) != "" })

	for kind, at := range map[string]string{KindPort: p.at(18401), KindSNI: shared} {
		seen := make(map[string]bool)
		var mu sync.Mutex
		secure := &tls.Config{
			InsecureSkipVerify: true,
			ServerName:         "Sesam-1.example.org", //nolint:gosec // VerifyConnection looks at it
			VerifyConnection: func(s tls.ConnectionState) error {
				mu.Lock()
				defer mu.Unlock()
				seen[string(s.PeerCertificates[0].Raw)] = true
				return nil
			},
		}

		client := &http.Client{Transport: &http.Transport{TLSClientConfig: secure}}
		sent, got := sha256.New(), sha256.New()
		req, err := http.NewRequestWithContext(t.Context(), "POST", "https://"+at+"/echo",
			io.TeeReader(io.LimitReader(new(apitest.Pattern), size), sent))
		if err != nil {
			t.Fatal(err)
		}

		resp, err := client.Do(req)
		if err != nil {
			t.Fatalf("%s: %v", kind, err)
		}

		n, err := io.Copy(got, resp.Body)
		resp.Body.Close()
		switch {
		case err != nil:
			t.Errorf("%s: got %v, want no error", kind, err)
		case n != size:
			t.Errorf("%s: n = %v, want %v", kind, n, size)
		case !bytes.Equal(sent.Sum(nil), got.Sum(nil)):
			t.Errorf("%s: the checksums differ", kind)
		}

		client.CloseIdleConnections()
		conn, err := tls.Dial("tcp", at, secure) //nolint:noctx // a test's
		if err != nil {
			t.Fatal(err)
		}

		fmt.Fprint(conn, "GET /ws HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\nword\n")
		in := bufio.NewReader(conn)
		resp, err = http.ReadResponse(in, nil)
		if err != nil || resp.StatusCode != 101 {
			t.Errorf("%s: got %v %v, want no error and status 101", kind, resp, err)
		}

		line, err := in.ReadString('\n')
		if err != nil || line != "word\n" {
			t.Errorf("%s: got %q %v, want no error and line %q", kind, line, err, "word\n")
		}

		conn.Close()
		if len(seen) != 1 || !seen[string(server.Certificate().Raw)] {
			t.Errorf("%s: not the certificate of the server, or others too", kind)
		}
	}

	p.end()
	env.counted(t, `connections_total{node="sesam-1",result="carried",way="port"} 2`,
		`connections_total{node="sesam-1",result="carried",way="sni"} 2`,
		`connections_open{node="sesam-1",way="port"} 0`, `bytes_total{direction="from",node="sesam-1",way="sni"}`)
}

// A client may have learned a new name from a manager that is ahead of this one.
func TestNewNamesWorkAtOnce(t *testing.T) {
	env, _ := newTestEnv(t, nil)
	_, shared := env.open(t)
	for i := range 2 * updatesPerSecond {
		name := fmt.Sprintf("name-%d.example.org", i)
		env.update(t, &command.UpdateServer{SNI: &name})
		conn, err := tls.Dial("tcp", shared, &tls.Config{
			InsecureSkipVerify: true,
			ServerName:         name,
		}) //nolint:noctx,gosec // a test's
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		conn.Close()
	}
}

func TestPortsRelayPlainHTTP(t *testing.T) {
	plain := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(rw, "in clear")
	}))
	defer plain.Close()

	env, server := newTestEnv(t, nil)
	env.servers.Moved = map[string]string{strings.TrimPrefix(server.URL, "https://"): plain.Listener.Addr().String()}
	env.update(t, &command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 18401}}})
	p, _ := env.open(t)
	p.becomes(t, "the port is open", func() bool { return p.at(18401) != "" })

	req, err := http.NewRequestWithContext(t.Context(), "GET", "http://"+p.at(18401)+"/", nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := new(http.Client).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()

	data, err := io.ReadAll(resp.Body)
	if err != nil || string(data) != "in clear" {
		t.Errorf("got %q %v, want no error and data %q", data, err, "in clear")
	}
}

// A client that has sent its data closes one direction and still gets the answer.
func TestDataPorts(t *testing.T) {
	data, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer data.Close()

	go func() {
		for {
			conn, err := data.Accept()
			if err != nil {
				return
			}
			all, err := io.ReadAll(conn) // until the client closes this direction
			if err == nil {
				fmt.Fprintf(conn, "%d bytes are stored", len(all))
			}

			conn.Close()
		}
	}()

	env, _ := newTestEnv(t, nil)
	env.servers.Moved = map[string]string{"127.0.0.1:11000": data.Addr().String()}
	env.update(t, &command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 21000, To: 11000}}})
	p, _ := env.open(t)
	p.becomes(t, "the port is open", func() bool { return p.at(21000) != "" })

	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", p.at(21000))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	if _, err := conn.Write(make([]byte, 1<<20)); err != nil {
		t.Fatal(err)
	}
	if err := splice.CloseWrite(conn); err != nil {
		t.Fatal(err)
	}

	answer, err := io.ReadAll(conn)
	if err != nil || string(answer) != "1048576 bytes are stored" {
		t.Errorf("got %q %v, want no error and answer %q", answer, err, "1048576 bytes are stored")
	}
}

func TestRefusedConnectionsAreClosed(t *testing.T) {
	env, server := newTestEnv(t, nil)
	env.update(t, &command.UpdateServer{SNI: new("sesam-1"), Entrances: &[]fsm.Entrance{{Listen: 18401}}})
	p, shared := env.open(t)
	p.becomes(t, "the port is open", func() bool { return p.at(18401) != "" })

	refused := func(at, says string) {
		t.Helper()
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", at)
		if errors.Is(err, syscall.ECONNRESET) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()

		_, _ = io.WriteString(conn, says)
		n, err := conn.Read(make([]byte, 1))
		if n > 0 || err == nil {
			t.Errorf("%q is answered", says)
		}
	}

	var leave []func()
	for range maxPerClient {
		out, err := env.proxy.connections.acquire("v1", "v1 127.0.0.1")
		if err != nil {
			t.Fatal(err)
		}
		leave = append(leave, out)
	}

	refused(p.at(18401), "too many")
	for _, out := range leave {
		out()
	}

	server.Listener.Close()
	refused(p.at(18401), "the server is stopped")
	refused(shared, "GET / HTTP/1.1\r\n\r\n")
	hello := &tls.Config{InsecureSkipVerify: true, ServerName: "sesam-2"} //nolint:gosec // nobody answers
	if conn, err := tls.Dial("tcp", shared, hello); err == nil {          //nolint:noctx // a test's
		conn.Close()
		t.Error("a name that nobody has is answered")
	}

	env.counted(t, `connections_total{node="sesam-1",result="refused",way="port"} 1`,
		`connections_total{node="sesam-1",result="unreachable",way="port"} 1`,
		`connections_total{node="",result="unknown",way="sni"} 2`)
}

// For any input from a client, serverName returns a connection that still delivers all of it.
func FuzzServerName(f *testing.F) {
	here, there := net.Pipe()
	go func() {
		_ = tls.Client(there, &tls.Config{
			ServerName: "sesam-1",
			RootCAs:    x509.NewCertPool(),
			MinVersion: tls.VersionTLS12,
		}).
			HandshakeContext(context.Background())
	}()

	hello := make([]byte, 4<<10)
	n, err := here.Read(hello)
	if err != nil {
		f.Fatal(err)
	}

	here.Close()
	f.Add(hello[:n])
	f.Add([]byte("GET / HTTP/1.1\r\n\r\n"))
	f.Add([]byte{0x16, 3, 1, 0xff, 0xff})

	f.Fuzz(func(t *testing.T, data []byte) {
		near, far := net.Pipe()
		go func() {
			_, _ = far.Write(data)
			far.Close()
		}()

		_, whole, err := serverName(near)
		if err != nil {
			near.Close()
			return
		}

		if got, _ := io.ReadAll(whole); !bytes.Equal(got, data) {
			t.Errorf("%x of %x is passed on", got, data)
		}
	})
}
