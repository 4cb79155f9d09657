package sesamapi_test

import (
	"bufio"
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
)

// keepAlive sends requests over persistent connections.
type keepAlive struct {
	resttest.FakeServers
	transport *http.Transport
}

func (k keepAlive) Plain(fsm.ServerAccess) http.RoundTripper   { return k.transport }
func (k keepAlive) Account(fsm.ServerAccess) http.RoundTripper { return k.transport }

// pool is the simplest [httputil.BufferPool].
type pool struct{ sync.Pool }

func (p *pool) Get() []byte {
	if b, ok := p.Pool.Get().(*[64 << 10]byte); ok {
		return b[:]
	}
	return make([]byte, 64<<10)
}

func (p *pool) Put(b []byte) { p.Pool.Put((*[64 << 10]byte)(b)) }

// BenchmarkPassThrough sends small requests through the API to a server, with TLS on both
// sides. For comparison, "library" does the same with only the proxy of the standard library.
func BenchmarkPassThrough(b *testing.B) {
	small := `{"name":"` + strings.Repeat("x", 288) + `"}`
	env := resttest.Populated(b)
	to := &http.Transport{
		TLSClientConfig:     &tls.Config{InsecureSkipVerify: true},
		MaxIdleConnsPerHost: 256,
		DisableCompression:  true,
	} //nolint:gosec // a test's own server
	defer to.CloseIdleConnections()

	env.SetServers(b, keepAlive{transport: to})
	server := env.AddSesam(b, env.Key, "v1", "sesam-1", func(rw http.ResponseWriter, _ *http.Request) {
		rw.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(rw, small)
	})

	front, _ := env.ServeHTTPS(b)
	at, err := url.Parse(server.URL)
	if err != nil {
		b.Fatal(err)
	}

	bare := httptest.NewTLSServer(&httputil.ReverseProxy{
		Rewrite:    func(r *httputil.ProxyRequest) { r.SetURL(at) },
		Transport:  to,
		BufferPool: new(pool),
	})
	defer bare.Close()

	b.Run("api", func(b *testing.B) { sendMany(b, front, "/sesam/sesam-1/sep/api/v2/server/info") })
	b.Run("library", func(b *testing.B) { sendMany(b, bare, "/sep/api/v2/server/info") })
}

// sendMany sends requests over eight connections per processor.
func sendMany(b *testing.B, to *httptest.Server, path string) {
	b.ReportAllocs()
	b.SetParallelism(8)
	before := computed(b)
	defer func() { b.ReportMetric(float64((computed(b)-before).Microseconds())/float64(b.N), "cpu-µs/op") }()

	b.RunParallel(func(pb *testing.PB) {
		conn, err := tls.Dial("tcp", to.Listener.Addr().String(), &tls.Config{
			InsecureSkipVerify: true,
		}) //nolint:gosec // a test's own server
		if err != nil {
			b.Error(err)
			return
		}
		defer conn.Close()

		in := bufio.NewReader(conn)
		for pb.Next() {
			if _, err := io.WriteString(conn, "GET "+path+" HTTP/1.1\r\nHost: bench\r\n\r\n"); err != nil {
				b.Error(err)
				return
			}

			resp, err := http.ReadResponse(in, nil)
			if err != nil || resp.StatusCode != http.StatusOK {
				b.Errorf("got %v %v, want no error and status %v", resp, err, http.StatusOK)
				return
			}

			if _, err := io.Copy(io.Discard, resp.Body); err != nil {
				b.Error(err)
				return
			}
		}
	})
}

// computed returns the CPU time of this process. On a busy machine, it is more reliable than
// elapsed time.
func computed(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
