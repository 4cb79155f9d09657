package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"time"

	"bcm/api/client"
	"bcm/internal/backoff"
	"bcm/internal/bcmbench/benchgrid"
	"bcm/internal/bcmbench/load"
	"bcm/internal/bcmbench/process"
	"bcm/internal/bcmbench/report"
	"bcm/internal/bcmbench/rival"
	"bcm/pki"
)

// proxyTarget is a reverse proxy under test, in front of the benchmark's origin server.
type proxyTarget struct {
	name, host, prefix string
	tlsConfig          *tls.Config
	processes          []*process.Process
}

// smallResponse has about the size of a SEP sesam server's most frequent responses.
var smallResponse = `{"name":"` + strings.Repeat("x", 288) + `"}`

// measureProxy compares bcm's proxy for SEP sesam servers with nginx: requests, streams and
// memory, with TLS on both sides.
func (b *bench) measureProxy(ctx context.Context) error {
	origin := httptest.NewTLSServer(http.HandlerFunc(handleOrigin))
	defer origin.Close()

	g, err := b.sharedGrid(ctx)
	if err != nil {
		return err
	}

	all, err := b.registerOrigin(ctx, g, origin)
	if err != nil {
		return err
	}

	port, err := openPort(ctx, g, origin)
	if err != nil {
		return err
	}

	all = append(all, port)
	if n, err := rival.StartNginx(ctx, g.Dir, b.nginx, origin); err != nil {
		b.report.Note("proxy: SKIPPED the comparison with nginx: " + err.Error())
	} else {
		defer n.Stop()
		all = append(all, &proxyTarget{
			name:      nginxName,
			host:      n.Host,
			prefix:    "",
			tlsConfig: n.TLSConfig,
			processes: n.Processes,
		})
	}

	rates := make(map[string][]float64)
	for range b.rounds {
		for _, p := range all {
			if err := b.proxyRound(ctx, p, rates); err != nil {
				return fmt.Errorf("%s: %w", p.name, err)
			}
		}
	}

	for _, what := range proxyFigures {
		for _, p := range all {
			b.report.Add(what.name+", "+p.name, what.unit, report.Goal{}, rates[p.name+what.name]...)
		}
	}

	b.compareProxies(rates)

	return nil
}

// compareProxies reports the figures of one proxy as a share of those of another.
func (b *bench) compareProxies(rates map[string][]float64) {
	comparisons := []struct {
		proxy, baseline string
		figure          int
		minShare        float64
	}{
		{directName, nginxName, figureManyClients, 0.7},
		{portName, nginxName, figureManyClients, 0.7},
		{directName, nginxName, figureStream, 0.9},
		{portName, nginxName, figureStream, 0.9},
		{tunnelName, directName, figureOneClient, 0.5},
		{tunnelName, directName, figureManyClients, 0.5},
		{tunnelName, directName, figureStream, 0.5},
	}

	for _, c := range comparisons {
		name := proxyFigures[c.figure].name

		var shares []float64
		for i, baseline := range rates[c.baseline+name] {
			shares = append(shares, rates[c.proxy+name][i]/baseline)
		}

		title := fmt.Sprintf("%s, %s of %s", name, c.proxy, c.baseline)
		b.report.Add(title, "", report.Goal{Min: c.minShare}, shares...)
	}
}

// Names of the proxies in the report.
const (
	directName = "bcm"
	tunnelName = "bcm through a tunnel"
	portName   = "bcm by a port"
	nginxName  = "nginx"
)

// Indexes of proxyFigures.
const (
	figureOneClient = iota
	figureManyClients
	figureCPU
	figureStream
	figureStreamMemory
)

var proxyFigures = []struct{ name, unit string }{
	{"proxied requests, 1 client", "/s"},
	{"proxied requests, 64 clients", "/s"},
	{"  CPU of the proxy, 64 clients", "µs/op"},
	{"proxied stream", "MiB/s"},
	{"  memory gained while streaming", "MiB"},
}

// handleOrigin is the origin's handler. It sends a small response, or as many MiB as the path
// says.
func handleOrigin(w http.ResponseWriter, r *http.Request) {
	n, err := strconv.Atoi(strings.TrimPrefix(r.URL.Path, "/stream/"))
	if err != nil {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, smallResponse)
		return
	}

	part := make([]byte, 1<<20)
	for range n {
		if _, err := w.Write(part); err != nil {
			return // the client has disconnected
		}
	}
}

// registerOrigin registers the origin as a server of the grid, once directly and once through a
// node.
func (b *bench) registerOrigin(
	ctx context.Context,
	g *benchgrid.Grid,
	origin *httptest.Server,
) ([]*proxyTarget, error) {
	leader, err := g.Leader(ctx, true)
	if err != nil {
		return nil, err
	}

	via := g.OtherManagers(leader)[0] // its agent works like any other
	server := map[string]any{
		"name":        "origin",
		"roles":       []string{"sesam-server"},
		"address":     origin.URL,
		"user":        "bench",
		"password":    "bench",
		"fingerprint": pki.Fingerprint(origin.Certificate()),
		"passthrough": true,
	}
	if err := g.Call(ctx, http.MethodPost, "/v1/nodes", server, nil); err != nil {
		return nil, err
	}

	server["name"] = "far"
	server["via"] = via.Name
	server["address"] = strings.Replace(origin.URL, "127.0.0.1", "localhost", 1)
	if err := g.Call(ctx, http.MethodPost, "/v1/nodes", server, nil); err != nil {
		return nil, err
	}

	trust := g.TLSConfig.Clone()
	trust.ServerName, _, _ = strings.Cut(leader.Host, ":")
	direct := &proxyTarget{
		name:      directName,
		host:      leader.Host,
		prefix:    "/sesam/origin",
		tlsConfig: trust,
		processes: []*process.Process{leader.Process},
	}

	tunnelled := &proxyTarget{
		name:      tunnelName,
		host:      leader.Host,
		prefix:    "/sesam/far",
		tlsConfig: trust,
		processes: []*process.Process{leader.Process, via.Process},
	}

	return []*proxyTarget{direct, tunnelled}, nil
}

// proxyRound runs one round for one proxy.
func (b *bench) proxyRound(ctx context.Context, p *proxyTarget, rates map[string][]float64) error {
	note := func(i int, v float64) {
		rates[p.name+proxyFigures[i].name] = append(rates[p.name+proxyFigures[i].name], v)
	}
	for i, clients := range []int{1, 64} {
		lines := make([]*load.Connection, clients)
		for j := range lines {
			var err error
			if lines[j], err = load.Dial(ctx, p.tlsConfig, p.host); err != nil {
				return err
			}
			defer lines[j].Conn.Close()
		}

		before, err := p.cpu()
		if err != nil {
			return err
		}

		l := &load.Load{
			Request: func(int, int) string { return "GET " + p.prefix + "/small HTTP/1.1\r\nHost: bench\r\n\r\n" },
		}
		begin := time.Now()

		times, last := l.Send(lines, begin, b.roundLength)
		if len(times) == 0 || l.Failed > 0 {
			return fmt.Errorf("%d of %d clients failed: %w", l.Failed, clients, last)
		}

		took := time.Since(begin)
		after, err := p.cpu()
		if err != nil {
			return err
		}

		note(i, float64(len(times))/took.Seconds())
		if clients > 1 {
			note(figureCPU, float64((after-before).Microseconds())/float64(len(times)))
		}
	}

	rate, gained, err := b.measureStream(ctx, p)
	if err != nil {
		return err
	}

	note(figureStream, rate)
	note(figureStreamMemory, gained)
	return nil
}

// measureStream reads a response of b.mib MiB and returns the rate and the growth of the proxy's
// memory.
func (b *bench) measureStream(ctx context.Context, p *proxyTarget) (rate, gained float64, err error) {
	l, err := load.Dial(ctx, p.tlsConfig, p.host)
	if err != nil {
		return 0, 0, err
	}
	defer l.Conn.Close()

	before, err := p.resident()
	if err != nil {
		return 0, 0, err
	}

	begin := time.Now()
	if _, err := fmt.Fprintf(l.Conn, "GET %s/stream/%d HTTP/1.1\r\nHost: bench\r\n\r\n", p.prefix, b.mib); err != nil {
		return 0, 0, err
	}

	resp, err := http.ReadResponse(l.Reader, nil)
	if err != nil {
		return 0, 0, err
	}
	defer resp.Body.Close()

	highest, read := before, int64(0)
	for in := bufio.NewReader(resp.Body); ; {
		n, err := io.CopyN(io.Discard, in, 16<<20)
		read += n
		if errors.Is(err, io.EOF) {
			break
		}

		if err != nil {
			return 0, 0, err
		}

		now, err := p.resident()
		if err != nil {
			return 0, 0, err
		}

		highest = max(highest, now)
	}

	if read != b.mib<<20 {
		return 0, 0, fmt.Errorf("got %d of %d bytes", read, b.mib<<20)
	}

	return float64(b.mib) / time.Since(begin).Seconds(), highest - before, nil
}

func (p *proxyTarget) cpu() (sum time.Duration, err error) {
	for _, one := range p.processes {
		used, err := one.CPU()
		if err != nil {
			return 0, err
		}
		sum += used
	}

	return sum, nil
}

func (p *proxyTarget) resident() (sum float64, err error) {
	for _, one := range p.processes {
		size, err := one.Resident()
		if err != nil {
			return 0, err
		}
		sum += size
	}

	return sum, nil
}

// openPort opens a port for the origin on the managers. As they share a host, only one of them
// gets it.
func openPort(ctx context.Context, g *benchgrid.Grid, origin *httptest.Server) (*proxyTarget, error) {
	host, err := process.ReserveAddress(ctx)
	if err != nil {
		return nil, err
	}

	_, port, _ := net.SplitHostPort(host)
	listen, err := strconv.Atoi(port)
	if err != nil {
		return nil, err
	}

	err = g.Call(ctx, http.MethodPatch, "/v1/nodes/origin",
		map[string]any{"entrances": []client.Entrance{{Listen: int64(listen)}}}, nil)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, process.StartTimeout)
	defer cancel()

	for {
		var n struct{ Server client.SesamServer }
		if err := g.Call(ctx, http.MethodGet, "/v1/nodes/origin", nil, &n); err != nil {
			return nil, err
		}

		for _, w := range n.Server.Ways {
			if w.Listen != int64(listen) || len(w.Closed) != len(g.Managers)-1 {
				continue
			}

			for _, m := range g.Managers {
				if w.Closed[m.Name] == "" {
					return &proxyTarget{
						name:      portName,
						host:      host,
						prefix:    "",
						tlsConfig: load.TLSConfig(origin),
						processes: []*process.Process{m.Process},
					}, nil
				}
			}
		}

		if err := backoff.Sleep(ctx, 50*time.Millisecond); err != nil {
			return nil, fmt.Errorf("the port was not opened in time: %w", err)
		}
	}
}
