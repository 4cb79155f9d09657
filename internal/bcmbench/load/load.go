package load

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"syscall"
	"time"

	"bcm/internal/bcmbench/process"
	"bcm/internal/bcmbench/report"
)

// System is a cluster under load.
type System interface {
	// Address returns the address of the leader or, if follower is set, of another member.
	Address(ctx context.Context, follower bool) (host string, trust *tls.Config, err error)
	// CPU returns the CPU time of all members.
	CPU() (time.Duration, error)
}

// Objects is the number of objects that the requests change and read.
const Objects = 256

// Load is one kind of request, sent by several clients at once, each with its own persistent
// connection.
type Load struct {
	Name        string
	Clients     int
	Follower    bool // send to a member that isn't the leader
	Request     func(client, call int) string
	EtcdRequest func(client, call int) string // the same request for etcd; nil if there is no comparison
	RateGoal    report.Goal                   // for the rate, as a multiple of etcd's
	LatencyGoal report.Goal                   // for the median latency, as a multiple of etcd's

	// The results, with one value for each round.
	Rates     []float64 // requests a second
	p50s      []float64 // median latency in ms
	p99s      []float64
	ServerCPU []float64 // CPU time of all members, in µs a request
	clientCPU []float64 // CPU time of this program, in µs a request

	Failed int // number of clients that stopped at an error
}

// Connection is a connection to a server.
type Connection struct {
	Conn   *tls.Conn
	Reader *bufio.Reader
}

// Dial connects to a host.
func Dial(ctx context.Context, trust *tls.Config, host string) (*Connection, error) {
	conn, err := (&tls.Dialer{Config: trust}).DialContext(ctx, "tcp", host)
	if err != nil {
		return nil, err
	}

	secured, ok := conn.(*tls.Conn)
	if !ok {
		return nil, errors.Join(fmt.Errorf("connection of type %T", conn), conn.Close())
	}

	return &Connection{secured, bufio.NewReader(secured)}, nil
}

// TLSConfig returns a TLS configuration that accepts the certificate of a test server on any host.
func TLSConfig(origin *httptest.Server) *tls.Config {
	roots := x509.NewCertPool()
	roots.AddCert(origin.Certificate())
	return &tls.Config{
		RootCAs:    roots,
		ServerName: "127.0.0.1",
		MinVersion: tls.VersionTLS13,
		NextProtos: []string{"http/1.1"},
	}
}

// roundTrip sends a request and reads the complete response.
func (l *Connection) roundTrip(request string) error {
	if err := l.Conn.SetDeadline(time.Now().Add(process.CallTimeout)); err != nil {
		return err
	}
	if _, err := io.WriteString(l.Conn, request); err != nil {
		return err
	}

	resp, err := http.ReadResponse(l.Reader, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	text, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode >= 300 {
		err = fmt.Errorf("%s: %s", resp.Status, text)
	}

	return err
}

// Round runs the load once and stores the results.
func (l *Load) Round(ctx context.Context, s System, length time.Duration) error {
	host, trust, err := s.Address(ctx, l.Follower)
	if err != nil {
		return err
	}

	conns := make([]*Connection, l.Clients)
	for i := range conns {
		if conns[i], err = Dial(ctx, trust, host); err != nil {
			return err
		}
		defer func() { conns[i].Conn.Close() }()
	}

	server, err := s.CPU()
	if err != nil {
		return err
	}

	client, begin := ownCPU(), time.Now()
	latencies, lastErr := l.Send(conns, begin, length)
	took := time.Since(begin)

	if len(latencies) == 0 {
		return fmt.Errorf("%s: no request succeeded: %w", l.Name, lastErr)
	}

	after, err := s.CPU()
	if err != nil {
		return err
	}

	slices.Sort(latencies)
	ops := float64(len(latencies))
	l.Rates = append(l.Rates, ops/took.Seconds())
	l.p50s = append(l.p50s, latencies[len(latencies)/2])
	l.p99s = append(l.p99s, latencies[len(latencies)*99/100])
	l.ServerCPU = append(l.ServerCPU, float64((after-server).Microseconds())/ops)
	l.clientCPU = append(l.clientCPU, float64((ownCPU()-client).Microseconds())/ops)

	return nil
}

// Send runs all clients for the given time. A client stops at its first error, for instance
// when the leader changes; the last error is returned.
func (l *Load) Send(conns []*Connection, begin time.Time, length time.Duration) (latencies []float64, lastErr error) {
	var wg sync.WaitGroup
	var mu sync.Mutex
	for i, conn := range conns {
		wg.Go(func() {
			var ownLatencies []float64
			var err error
			for call := 0; err == nil && time.Since(begin) < length; call++ {
				at := time.Now()
				if err = conn.roundTrip(l.Request(i, call)); err == nil {
					ownLatencies = append(ownLatencies, float64(time.Since(at).Microseconds())/1000)
				}
			}

			mu.Lock()
			defer mu.Unlock()

			latencies = append(latencies, ownLatencies...)
			if err != nil {
				lastErr = err
				l.Failed++
			}
		})
	}

	wg.Wait()
	return latencies, lastErr
}

// AddTo adds the results to a report.
func (l *Load) AddTo(r *report.Report) {
	r.Add(l.Name, "/s", report.Goal{}, l.Rates...)
	r.Add("  p50", "ms", report.Goal{}, l.p50s...)
	r.Add("  p99", "ms", report.Goal{}, l.p99s...)
	r.Add("  CPU of all members", "µs/op", report.Goal{}, l.ServerCPU...)
	r.Add("  CPU of the load generator", "µs/op", report.Goal{}, l.clientCPU...)

	if l.Failed > 0 {
		r.Note(fmt.Sprintf("%s: %d clients lost the leader and ended their round early", l.Name, l.Failed))
	}
}

// ownCPU returns the CPU time of this program.
func ownCPU() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// Compare adds the results of the same load on etcd and the ratios to the report.
func (l *Load) Compare(r *report.Report, etcd *Load) {
	if len(etcd.Rates) == 0 {
		return
	}

	etcd.AddTo(r)
	r.Add("  rate, of etcd's", "times", l.RateGoal, report.Ratios(l.Rates, etcd.Rates)...)
	r.Add("  p50, of etcd's", "times", l.LatencyGoal, report.Ratios(l.p50s, etcd.p50s)...)
	r.Add("  CPU of all members, of etcd's", "times", report.Goal{}, report.Ratios(l.ServerCPU, etcd.ServerCPU)...)
}
