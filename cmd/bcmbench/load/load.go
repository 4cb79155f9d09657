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

	"bcm/cmd/bcmbench/process"
	"bcm/cmd/bcmbench/report"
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
	What     string
	Clients  int
	Follower bool // send to a member that isn't the leader
	Request  func(client, call int) string
	Rival    func(client, call int) string // the same request for etcd; nil if there is no comparison
	Times    report.Goal                   // for the rate, as a multiple of etcd's
	Delay    report.Goal                   // for the median latency, as a multiple of etcd's

	// The results, with one value for each round.
	Rates  []float64 // requests a second
	p50s   []float64 // median latency in ms
	p99s   []float64
	Server []float64 // CPU time of all members, in µs a request
	client []float64 // CPU time of this program, in µs a request

	Failed int // number of clients that stopped at an error
}

// Line is a connection to a server.
type Line struct {
	Conn *tls.Conn
	In   *bufio.Reader
}

// Dial connects to a host.
func Dial(ctx context.Context, trust *tls.Config, host string) (*Line, error) {
	conn, err := (&tls.Dialer{Config: trust}).DialContext(ctx, "tcp", host)
	if err != nil {
		return nil, err
	}

	secured, ok := conn.(*tls.Conn)
	if !ok {
		return nil, errors.Join(fmt.Errorf("connection of type %T", conn), conn.Close())
	}

	return &Line{secured, bufio.NewReader(secured)}, nil
}

// Trust returns a TLS configuration that accepts the certificate of a test server on any host.
func Trust(origin *httptest.Server) *tls.Config {
	roots := x509.NewCertPool()
	roots.AddCert(origin.Certificate())
	return &tls.Config{
		RootCAs:    roots,
		ServerName: "127.0.0.1",
		MinVersion: tls.VersionTLS13,
		NextProtos: []string{"http/1.1"},
	}
}

// ask sends a request and reads the complete response.
func (l *Line) ask(request string) error {
	if err := l.Conn.SetDeadline(time.Now().Add(process.CallLimit)); err != nil {
		return err
	}
	if _, err := io.WriteString(l.Conn, request); err != nil {
		return err
	}

	resp, err := http.ReadResponse(l.In, nil)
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

	lines := make([]*Line, l.Clients)
	for i := range lines {
		if lines[i], err = Dial(ctx, trust, host); err != nil {
			return err
		}
		defer func() { lines[i].Conn.Close() }()
	}

	server, err := s.CPU()
	if err != nil {
		return err
	}

	client, begin := ownCPU(), time.Now()
	times, last := l.Send(lines, begin, length)
	took := time.Since(begin)

	if len(times) == 0 {
		return fmt.Errorf("%s: no request succeeded: %w", l.What, last)
	}

	after, err := s.CPU()
	if err != nil {
		return err
	}

	slices.Sort(times)
	ops := float64(len(times))
	l.Rates = append(l.Rates, ops/took.Seconds())
	l.p50s = append(l.p50s, times[len(times)/2])
	l.p99s = append(l.p99s, times[len(times)*99/100])
	l.Server = append(l.Server, float64((after-server).Microseconds())/ops)
	l.client = append(l.client, float64((ownCPU()-client).Microseconds())/ops)

	return nil
}

// Send runs all clients for the given time. A client stops at its first error, for instance
// when the leader changes; the last error is returned.
func (l *Load) Send(lines []*Line, begin time.Time, length time.Duration) (times []float64, last error) {
	var wg sync.WaitGroup
	var mu sync.Mutex
	for i, line := range lines {
		wg.Go(func() {
			var mine []float64
			var err error
			for call := 0; err == nil && time.Since(begin) < length; call++ {
				at := time.Now()
				if err = line.ask(l.Request(i, call)); err == nil {
					mine = append(mine, float64(time.Since(at).Microseconds())/1000)
				}
			}

			mu.Lock()
			defer mu.Unlock()

			times = append(times, mine...)
			if err != nil {
				last = err
				l.Failed++
			}
		})
	}

	wg.Wait()
	return times, last
}

// AddTo adds the results to a report.
func (l *Load) AddTo(r *report.Report) {
	r.Add(l.What, "/s", report.Goal{}, l.Rates...)
	r.Add("  p50", "ms", report.Goal{}, l.p50s...)
	r.Add("  p99", "ms", report.Goal{}, l.p99s...)
	r.Add("  CPU of all members", "µs/op", report.Goal{}, l.Server...)
	r.Add("  CPU of the load generator", "µs/op", report.Goal{}, l.client...)

	if l.Failed > 0 {
		r.Note(fmt.Sprintf("%s: %d clients lost the leader and ended their round early", l.What, l.Failed))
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
	r.Add("  rate, of etcd's", "times", l.Times, ratios(l.Rates, etcd.Rates)...)
	r.Add("  p50, of etcd's", "times", l.Delay, ratios(l.p50s, etcd.p50s)...)
	r.Add("  CPU of all members, of etcd's", "times", report.Goal{}, ratios(l.Server, etcd.Server)...)
}

func ratios(ours, theirs []float64) []float64 {
	out := make([]float64, len(ours))
	for i := range ours {
		out[i] = ours[i] / theirs[i]
	}
	return out
}
