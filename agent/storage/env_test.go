package storage

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/internal/test/testenv"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// testEnv is one storage and a CA that signs certificates for its clients.
type testEnv struct {
	t      *testing.T
	ca     *pki.CA
	own    *pki.Holder
	store  *disk.Store
	grants *Grants
	server *Server
	url    string
}

// newTestEnv starts a storage without any grants.
func newTestEnv(t *testing.T, cfg Config, opt disk.Options) *testEnv {
	t.Helper()
	w := &testEnv{
		t:      t,
		ca:     newCA(t, "c1"),
		store:  openStore(t, t.TempDir(), opt),
		grants: &Grants{},
	}

	cfg.Store = w.store
	cfg.Grants = w.grants
	cfg.Log = hclog.NewNullLogger()
	w.own = holder(t, w.ca, "store1")
	cfg.Peer = w.own.PeerID

	w.server = NewServer(cfg)
	w.serve(testenv.Listen(t, testenv.ReserveAddress(t)))
	return w
}

// serve serves on the listener until the test ends or stop is called. stop waits for the server
// to return.
func (w *testEnv) serve(ln net.Listener) (stop func()) {
	w.url = "https://" + ln.Addr().String()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- w.server.Serve(ctx, ln, w.own.ServerTLS()) }()

	stop = func() {
		cancel()
		err, ok := <-done
		if ok && err != nil {
			w.t.Errorf("serve: %v", err)
		}
	}

	w.t.Cleanup(func() { cancel() })
	return stop
}

func newCA(t *testing.T, cluster string) *pki.CA {
	t.Helper()
	ca, err := pki.NewCA(cluster, time.Now())
	if err != nil {
		t.Fatal(err)
	}

	return ca
}

// holder returns the identity of a node, signed by the CA.
func holder(t *testing.T, ca *pki.CA, id string) *pki.Holder {
	t.Helper()
	return pkitest.Holder(t, ca, time.Now(), pki.Agent, id, "backup-storage")
}

// httpClient returns an HTTP client that authenticates as a node.
func (w *testEnv) httpClient(node string) *http.Client {
	tr := &http.Transport{TLSClientConfig: holder(w.t, w.ca, node).ClientTLS("", "store1")}
	w.t.Cleanup(tr.CloseIdleConnections)
	return &http.Client{Transport: tr}
}

// client returns a blob client that authenticates as a node.
func (w *testEnv) client(node, ns string, opt blob.Options) *blob.Client {
	w.t.Helper()
	opt.MinBackoff = time.Millisecond
	opt.MaxBackoff = 10 * time.Millisecond
	if opt.OutageTimeout == 0 {
		opt.OutageTimeout = 100 * time.Millisecond
	}

	c, err := blob.NewClient(w.httpClient(node), []string{w.url}, ns, opt)
	if err != nil {
		w.t.Fatal(err)
	}

	return c
}

// setGrants replaces the grants.
func (w *testEnv) setGrants(grants ...Grant) {
	w.grants.Set(Table{Version: blob.Fence{Index: 10}, Grants: grants}, time.Now())
}

// ask sends a request and returns the status, the error code and the body.
func (w *testEnv) ask(hc *http.Client, method, path string, body []byte, headers ...string) (int, string, []byte) {
	w.t.Helper()
	req, err := http.NewRequest(method, w.url+path, bytes.NewReader(body))
	if err != nil {
		w.t.Fatal(err)
	}

	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}

	resp, err := hc.Do(req)
	if err != nil {
		w.t.Fatal(err)
	}
	defer resp.Body.Close()

	data, err := io.ReadAll(resp.Body)
	if err != nil {
		w.t.Fatal(err)
	}

	return resp.StatusCode, resp.Header.Get(blob.HeaderError), data
}

// memory is a blob.Body and a blob.Sink in memory.
type memory struct{ bytes.Buffer }

func (m *memory) Length() int         { return m.Len() }
func (m *memory) Open() io.ReadCloser { return io.NopCloser(bytes.NewReader(m.Bytes())) }

func bodyOf(data string) *memory { return &memory{*bytes.NewBufferString(data)} }

// wantEqual ends the test unless a value is the wanted one.
func wantEqual[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("got %v, want no error", err)
	}
}
