package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"time"

	"bcm/api/client"
	"bcm/fsm"
	"bcm/internal/test/bcmbench/benchgrid"
	"bcm/internal/test/bcmbench/process"
	"bcm/internal/test/bcmbench/rival"
	"bcm/pki"
)

// route is a way to the origin server through a proxy, with TLS on both sides.
type route struct {
	name, host, prefix string
	trust              *tls.Config

	requests *load
	streams  []float64 // MiB a second, in each round
}

// Address implements [system].
func (r *route) Address(context.Context, bool) (string, *tls.Config, error) {
	return r.host, r.trust, nil
}

// CPU implements [system]. The CPU time of proxies isn't reported.
func (r *route) CPU() (time.Duration, error) { return 0, nil }

// smallResponse has about the size of a SEP sesam server's most frequent responses.
var smallResponse = `{"name":"` + strings.Repeat("x", 288) + `"}`

// measureProxy compares bcm's ways to SEP sesam servers with nginx, for small requests and a stream.
func (b *bench) measureProxy(ctx context.Context) error {
	routes, err := b.openRoutes(ctx, b.startOrigin(b.serveData))
	if err != nil {
		return err
	}

	var loads []*load
	for _, r := range routes {
		r.requests = &load{
			name:    "requests, " + r.name,
			system:  r,
			clients: usualClients,
			request: func(int, int) string { return r.get("/small") },
		}
		loads = append(loads, r.requests)

		// A port or a tunnel opens a moment after it was requested.
		if err := process.Await(ctx, func() error { return r.fetch(ctx, "/small", len(smallResponse)) }); err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
	}

	if err := b.runLoads(ctx, loads...); err != nil {
		return err
	}

	for range b.rounds {
		for _, r := range routes {
			begin := time.Now()
			if err := r.fetch(ctx, "/stream", b.mib<<20); err != nil {
				return fmt.Errorf("stream, %s: %w", r.name, err)
			}

			r.streams = append(r.streams, float64(b.mib)/time.Since(begin).Seconds())
		}
	}

	b.reportRoutes(routes)
	return nil
}

// reportRoutes reports the routes, which are in the order of [bench.openRoutes].
func (b *bench) reportRoutes(routes []*route) {
	for _, r := range routes {
		b.add(r.requests.name, "/s", r.requests.rates...)
		b.add("stream, "+r.name, "MiB/s", r.streams...)
	}

	compare := func(r, baseline *route) {
		names := r.name + " / " + baseline.name
		b.addRatio("requests, "+names, r.requests.rates, baseline.requests.rates)
		b.addRatio("stream, "+names, r.streams, baseline.streams)
	}

	proxy, entrance := routes[0], routes[1]
	compare(routes[2], proxy)

	for _, nginx := range routes[3:] {
		compare(proxy, nginx)
		compare(entrance, nginx)
	}
}

// openRoutes returns the routes through the proxy, an entrance, a tunnel and, if it exists, nginx.
func (b *bench) openRoutes(ctx context.Context, origin *httptest.Server) ([]*route, error) {
	g, err := b.startGrid(ctx, benchgrid.Shape{Managers: 3})
	if err != nil {
		return nil, err
	}

	leader, err := g.Leader(ctx)
	if err != nil {
		return nil, err
	}
	if err := addServer(ctx, g, "near", origin, ""); err != nil {
		return nil, err
	}
	if err := addServer(ctx, g, "far", origin, g.OtherManagers(leader)[0].Name); err != nil {
		return nil, err
	}

	entrance, err := openEntrance(ctx, g, "near")
	if err != nil {
		return nil, err
	}

	atLeader := func(name, server string) *route {
		return &route{
			name:   name,
			host:   leader.Host,
			prefix: "/sesam/" + server,
			trust:  g.TLSConfig,
		}
	}

	trustOrigin := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	trustOrigin.RootCAs.AddCert(origin.Certificate())
	routes := []*route{
		atLeader("proxy", "near"),
		{name: "entrance", host: entrance, trust: trustOrigin},
		atLeader("tunnel", "far"),
	}

	nginx, err := b.startNginx(ctx, origin)
	if nginx != "" {
		routes = append(routes, &route{name: "nginx", host: nginx, trust: trustOrigin})
	}

	return routes, err
}

// openEntrance requests a port for a server and returns its address. The managers share a host, so
// only one of them gets the port.
func openEntrance(ctx context.Context, g *benchgrid.Grid, server string) (string, error) {
	host, err := process.ReserveAddress(ctx)
	if err != nil {
		return "", err
	}

	entrances := []client.Entrance{{Listen: int64(netip.MustParseAddrPort(host).Port())}}
	return host, g.Call(ctx, http.MethodPatch, "/v1/nodes/"+server, fields{"entrances": entrances}, nil)
}

// startNginx starts nginx until the part ends, and returns its address; "" if it isn't installed.
func (b *bench) startNginx(ctx context.Context, origin *httptest.Server) (string, error) {
	binary := b.findRival(ctx, "nginx")
	if binary == "" {
		return "", nil
	}

	dir, err := b.tempDir("")
	if err != nil {
		return "", err
	}

	nginx, host, err := rival.StartNginx(ctx, binary, dir, origin)
	if err == nil {
		b.atEnd(nginx.Stop)
	}

	return host, err
}

func (r *route) get(path string) string {
	return "GET " + r.prefix + path + " HTTP/1.1\r\nHost: bench\r\n\r\n"
}

// fetch reads a response on a new connection and checks its size.
func (r *route) fetch(ctx context.Context, path string, want int) error {
	conn, err := dial(ctx, r.host, r.trust)
	if err != nil {
		return err
	}
	defer conn.Close()

	got, err := conn.roundTrip(r.get(path), process.StartTimeout)
	if err == nil && got != int64(want) {
		return fmt.Errorf("got %d of %d bytes", got, want)
	}

	return err
}

// serveData sends a stream or a small response.
func (b *bench) serveData(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != "/stream" {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, smallResponse)
		return
	}

	part := make([]byte, 1<<20)
	for range b.mib {
		if _, err := w.Write(part); err != nil {
			return // the client has disconnected
		}
	}
}

// startOrigin starts a server that stands for a SEP sesam server until the part ends. A simulated
// one would be the bottleneck. Of the real API it has only the login, because bcm checks that before
// it adds a server.
func (b *bench) startOrigin(handler http.HandlerFunc) *httptest.Server {
	origin := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/sep/api/v2/auth/login":
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, `{"sessionId":"bench"}`)
		case r.URL.Path == "/sep/api/v2/clients" && r.Header.Get("X-SEP-Session") == "":
			w.WriteHeader(http.StatusUnauthorized) // pass-through needs a server that demands a login
		case strings.HasPrefix(r.URL.Path, "/sep/"):
			http.NotFound(w, r)
		default:
			handler(w, r)
		}
	}))

	origin.Config.ErrorLog = log.New(io.Discard, "", 0) // a killed leader leaves unfinished handshakes
	origin.StartTLS()
	b.atEnd(func() error {
		origin.Close()
		return nil
	})

	return origin
}

// addServer adds an origin to the grid, with pass-through, and waits until all managers know it. The
// managers reach it through the node via, or directly.
func addServer(ctx context.Context, g *benchgrid.Grid, name string, origin *httptest.Server, via string) error {
	server := fields{
		"name":        name,
		"roles":       []string{fsm.RoleSesam},
		"address":     origin.URL,
		"user":        "bench",
		"password":    "bench",
		"fingerprint": pki.Fingerprint(origin.Certificate()),
		"passthrough": true,
	}
	if via != "" {
		server["via"] = via
		server["address"] = strings.Replace(origin.URL, "127.0.0.1", "localhost", 1) // addresses must differ
	}
	if err := g.Call(ctx, http.MethodPost, "/v1/nodes", server, nil); err != nil {
		return err
	}

	for _, m := range g.Managers {
		if err := m.Call(ctx, http.MethodGet, "/v1/nodes/"+name+"?consistent", nil, nil); err != nil {
			return err
		}
	}

	return nil
}
