package s3server

import (
	"crypto/tls"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"testing"

	"bcm/internal/test/testenv"
)

// Proxy stands between a client and the server, injects faults and records the requests. It has the
// server's certificate.
type Proxy struct {
	// Bucket is the bucket as seen through the proxy.
	Bucket Bucket

	logf   func(format string, args ...any)
	closed chan struct{}

	mutex     sync.Mutex
	faults    Faults
	random    *rand.Rand
	injected  int // since the last SetFaults
	down      bool
	intercept func(http.ResponseWriter, *http.Request) bool
	requests  []Request
	endedLast map[string]bool   // the listings whose last answer was an early end, by URL
	lastPages map[string][]byte // by listing
}

// Proxy starts a proxy without faults, which ends with the test.
func (b Bucket) Proxy(t testing.TB) *Proxy {
	t.Helper()

	p := &Proxy{
		Bucket:    b,
		logf:      t.Logf,
		closed:    make(chan struct{}),
		endedLast: make(map[string]bool),
		lastPages: make(map[string][]byte),
	}

	p.SetFaults(Faults{})

	server := testenv.UnstartedServer(t, http.HandlerFunc(p.serve))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{b.Server.certificate}}
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()

	t.Cleanup(func() {
		close(p.closed)
		server.CloseClientConnections()
		server.Close()
	})

	p.Bucket.Endpoint = server.URL

	return p
}

// SetFaults changes the faults of the following requests.
func (p *Proxy) SetFaults(faults Faults) {
	p.mutex.Lock()
	defer p.mutex.Unlock()

	p.faults, p.injected = faults, 0
	p.random = rand.New(rand.NewPCG(faults.Seed, 0))
}

// SetDown begins or ends an outage, in which the proxy closes the connection of every request.
func (p *Proxy) SetDown(down bool) {
	p.mutex.Lock()
	defer p.mutex.Unlock()

	p.down = down
}

// Intercept shows each request to a handler first, which returns true if it has answered. Nil ends
// that.
func (p *Proxy) Intercept(handler func(http.ResponseWriter, *http.Request) bool) {
	p.mutex.Lock()
	defer p.mutex.Unlock()

	p.intercept = handler
}

// Requests returns the requests since the start or the last Reset.
func (p *Proxy) Requests() []Request {
	p.mutex.Lock()
	defer p.mutex.Unlock()

	return slices.Clone(p.requests)
}

// Reset forgets the requests so far.
func (p *Proxy) Reset() {
	p.mutex.Lock()
	defer p.mutex.Unlock()

	p.requests = nil
}

// Counts returns the number of requests of each operation.
func (p *Proxy) Counts() map[Operation]int {
	counts := make(map[Operation]int)
	for _, request := range p.Requests() {
		counts[request.Operation]++
	}

	return counts
}

// Injected returns the number of requests that had each fault.
func (p *Proxy) Injected() map[Fault]int {
	counts := make(map[Fault]int)

	for _, request := range p.Requests() {
		if request.Fault != "" {
			counts[request.Fault]++
		}
	}

	return counts
}

// plan records a request and decides on its fate.
func (p *Proxy) plan(w http.ResponseWriter, r *http.Request) *exchange {
	p.mutex.Lock()
	defer p.mutex.Unlock()

	request := describe(r)
	request.Fault = p.chooseFault(r, request)
	p.requests = append(p.requests, request)

	if request.Fault != "" {
		p.injected++
	}
	if request.Operation == List {
		p.endedLast[r.URL.String()] = request.Fault == EarlyEnd
	}

	return &exchange{
		proxy:     p,
		writer:    w,
		request:   r,
		operation: request.Operation,
		fault:     request.Fault,
		faults:    p.faults,
		down:      p.down,
		intercept: p.intercept,
		position:  p.random.Float64(),
	}
}

func (p *Proxy) chooseFault(r *http.Request, request Request) Fault {
	exhausted := p.faults.Limit > 0 && p.injected >= p.faults.Limit
	exempt := p.faults.Only != nil && !p.faults.Only(request)

	if exhausted || exempt || p.down {
		return ""
	}

	for _, fault := range allFaults {
		if fault == EarlyEnd && p.endedLast[r.URL.String()] {
			continue
		}

		if fault.affects(r, request.Operation) && p.random.Float64() < p.faults.Rates[fault] {
			return fault
		}
	}

	return ""
}

// swapPage remembers the latest page of a listing, and returns the one before. Nil only asks.
func (p *Proxy) swapPage(r *http.Request, page []byte) []byte {
	p.mutex.Lock()
	defer p.mutex.Unlock()

	listing := r.URL.Query().Get("list-type") + " " + r.URL.Query().Get("prefix")
	previous := p.lastPages[listing]

	if page != nil {
		p.lastPages[listing] = page
	}

	return previous
}

func (p *Proxy) serve(w http.ResponseWriter, r *http.Request) { p.plan(w, r).run() }
