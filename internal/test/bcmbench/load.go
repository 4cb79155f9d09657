package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"bcm/internal/test/bcmbench/process"
)

// system is a cluster or a proxy under load.
type system interface {
	// Address returns the address of the leader or, if follower is set, of another member. trust is nil
	// for plain HTTP.
	Address(ctx context.Context, follower bool) (host string, trust *tls.Config, err error)
	// CPU returns the CPU time of all members.
	CPU() (time.Duration, error)
}

// load is one kind of request, sent by several clients at once, each with its own persistent
// connection.
type load struct {
	name     string
	system   system
	clients  int
	follower bool                          // send to a member that isn't the leader
	ordinary bool                          // send through an [http.Client]
	request  func(client, call int) string // as it goes over the connection

	// The results, with one value for each round.
	rates []float64 // requests a second
	p99s  []float64 // latency in ms
	cpu   []float64 // of all members, in µs a request
}

// runLoads runs the loads in turns, in each round.
func (b *bench) runLoads(ctx context.Context, loads ...*load) error {
	for range b.rounds {
		for _, l := range loads {
			if err := b.runRound(ctx, l); err != nil {
				return fmt.Errorf("%s: %w", l.name, err)
			}
		}
	}

	return nil
}

// runRound runs a load once and stores the results.
func (b *bench) runRound(ctx context.Context, l *load) error {
	conns, err := l.connect(ctx)
	for _, conn := range conns {
		defer conn.Close()
	}

	if err != nil {
		return err
	}

	before, err := l.system.CPU()
	if err != nil {
		return err
	}

	begin := time.Now()
	latencies, errs := l.send(conns, begin.Add(b.roundLength))
	took := time.Since(begin)

	if len(latencies) == 0 {
		return fmt.Errorf("no request succeeded: %w", errs[0])
	}
	if len(errs) > 0 {
		b.note("%s: %d clients ended a round early, the first with: %v", l.name, len(errs), errs[0])
	}

	after, err := l.system.CPU()
	requests := float64(len(latencies))
	l.rates = append(l.rates, requests/took.Seconds())
	l.p99s = append(l.p99s, percentile(latencies, 99))
	l.cpu = append(l.cpu, float64((after-before).Microseconds())/requests)

	return err
}

// connect connects the clients. After an error, it returns the connections that are open.
func (l *load) connect(ctx context.Context) ([]*connection, error) {
	host, trust, err := l.system.Address(ctx, l.follower)
	if err != nil {
		return nil, err
	}

	conns := make([]*connection, l.clients)
	err = process.ForEachParallel(l.clients, func(i int) (err error) {
		if conns[i], err = dial(ctx, host, trust); err != nil {
			return err
		}

		if l.ordinary {
			conns[i].useClient()
		}

		// A manager soon closes a connection without a request, and connecting all clients can take long.
		_, err = conns[i].roundTrip(l.request(i, -1), process.CallTimeout)
		return err
	})

	return slices.DeleteFunc(conns, func(c *connection) bool { return c == nil }), err
}

// send runs all clients until the end, and returns their latencies in ms. Each client sends at least
// one request. It stops at its first error, for instance when the leader changes.
func (l *load) send(conns []*connection, end time.Time) ([]float64, []error) {
	latencies := make([][]float64, len(conns))
	errs := make([]error, len(conns))

	var wg sync.WaitGroup
	for i, conn := range conns {
		wg.Go(func() {
			for call := 0; call == 0 || time.Now().Before(end); call++ {
				at := time.Now()
				if _, errs[i] = conn.roundTrip(l.request(i, call), process.CallTimeout); errs[i] != nil {
					return
				}

				latencies[i] = append(latencies[i], 1000*time.Since(at).Seconds())
			}
		})
	}

	wg.Wait()
	return slices.Concat(latencies...), slices.DeleteFunc(errs, func(err error) bool { return err == nil })
}

// connection is a persistent connection. It needs less CPU time for a request than an [http.Client].
type connection struct {
	net.Conn
	reader *bufio.Reader
	client *http.Client // see useClient
	redial func() (net.Conn, error)
}

// useClient lets Go's ordinary client send the requests over the connection. On a busy machine, that client may
// close it and ask for another.
func (c *connection) useClient() {
	used := false
	c.client = &http.Client{Transport: &http.Transport{
		DialContext: func(context.Context, string, string) (net.Conn, error) {
			if !used {
				used = true
				return c.Conn, nil
			}

			conn, err := c.redial()
			if err == nil {
				c.Conn = conn
			}

			return conn, err
		},
	}}
}

func (c *connection) send(request string) (*http.Response, error) {
	if c.client == nil {
		if _, err := io.WriteString(c.Conn, request); err != nil {
			return nil, err
		}
		return http.ReadResponse(c.reader, nil)
	}

	c.reader.Reset(strings.NewReader(request))
	r, err := http.ReadRequest(c.reader)
	if err != nil {
		return nil, err
	}

	r.RequestURI, r.Host = "", c.RemoteAddr().String()
	r.URL.Scheme, r.URL.Host = "http", r.Host // the connection has TLS already
	if r.ContentLength > 0 {                  // the client sends a body in memory together with the header
		r.Body = io.NopCloser(strings.NewReader(request[len(request)-int(r.ContentLength):]))
	}

	return c.client.Do(r)
}

// dial connects to a host, with TLS unless trust is nil.
func dial(ctx context.Context, host string, trust *tls.Config) (*connection, error) {
	connect := new(net.Dialer).DialContext
	if trust != nil {
		connect = (&tls.Dialer{Config: trust}).DialContext
	}

	redial := func() (net.Conn, error) { return connect(ctx, "tcp", host) }
	conn, err := redial()
	if err != nil {
		return nil, err
	}

	return &connection{Conn: conn, reader: bufio.NewReader(conn), redial: redial}, nil
}

// roundTrip sends a request, reads the complete response and returns the size of its body.
func (c *connection) roundTrip(request string, limit time.Duration) (int64, error) {
	_ = c.SetDeadline(time.Now().Add(limit)) // a closed connection fails below, or is replaced
	resp, err := c.send(request)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()

	if resp.StatusCode >= http.StatusMultipleChoices {
		text, _ := io.ReadAll(resp.Body) // the status is the error
		return 0, fmt.Errorf("%s: %s", resp.Status, text)
	}

	return io.Copy(io.Discard, resp.Body)
}
