package agentclient

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/internal/test/testenv"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// testGrid is a certificate authority with managers that have its certificates.
type testGrid struct {
	ca       *pki.CA
	managers []*manager
}

// manager is a test server that answers a node's calls with its answer function.
type manager struct {
	fsm.Peer
	listener net.Listener
	server   *http.Server
	accepted atomic.Int32 // connections

	mu        sync.Mutex
	asked     []string
	preferred string // by the last request
	answer    func(path string, body []byte) (int, any)
}

func (m *manager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}

	peer, err := pki.PeerOf(r.Context().Value(connKey{}).(*hidden).ConnectionState())
	m.mu.Lock()
	m.asked = append(m.asked, peer.ID+" "+r.URL.Path)
	m.preferred = r.Header.Get("Prefer")
	answer := m.answer
	m.mu.Unlock()

	if err != nil {
		w.WriteHeader(http.StatusForbidden)
		return
	}

	status, out := answer(r.URL.Path, body)
	data, err := table.Encode(out)
	if err != nil {
		status = http.StatusInternalServerError
	}

	w.WriteHeader(status)
	_, _ = w.Write(data)
}

// handshaker accepts TLS connections and hides their type from net/http, which would otherwise
// close them because of their ALPN protocol.
type handshaker struct {
	net.Listener
	conf     *tls.Config
	accepted *atomic.Int32
}

type hidden struct{ *tls.Conn }

type connKey struct{}

func (h *handshaker) Accept() (net.Conn, error) {
	c, err := h.Listener.Accept()
	if err != nil {
		return nil, err
	}

	h.accepted.Add(1)
	return &hidden{tls.Server(c, h.conf)}, nil // the first read starts the handshake
}

func (m *manager) count() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.asked)
}

func (m *manager) say(status int, out any) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.answer = func(string, []byte) (int, any) { return status, out }
}

func (g *testGrid) identity(t *testing.T, kind pki.Kind, id string) *pki.Holder {
	t.Helper()
	return pkitest.Holder(t, g.ca, time.Now(), kind, id)
}

func newGrid(t *testing.T, managers ...string) *testGrid {
	t.Helper()
	ca, err := pki.NewCA("c1", time.Now())
	if err != nil {
		t.Fatal(err)
	}

	g := &testGrid{ca: ca}
	for _, id := range managers {
		g.managers = append(g.managers, g.start(t, pki.Manager, id))
	}

	return g
}

// start serves the agent API with a certificate for that kind and id.
func (g *testGrid) start(t *testing.T, kind pki.Kind, id string) *manager {
	t.Helper()
	l := testenv.Listen(t, testenv.ReserveAddress(t))
	m := &manager{Peer: fsm.Peer{ID: id, Address: l.Addr().String()}, listener: l}
	m.say(http.StatusOK, fsm.Orders{Version: 7, Formats: fsm.Version})
	conf := g.identity(t, kind, id).ServerTLS("bcm-raft/1", nodeProtocol)
	quiet := hclog.NewNullLogger().StandardLogger(&hclog.StandardLoggerOptions{})

	m.server = &http.Server{
		Handler:  m,
		ErrorLog: quiet,
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, connKey{}, c)
		},
	}

	go func() { _ = m.server.Serve(&handshaker{l, conf, &m.accepted}) }()
	t.Cleanup(func() { _ = m.server.Close() })
	return m
}

func (g *testGrid) peers() []fsm.Peer {
	var list []fsm.Peer
	for _, m := range g.managers {
		list = append(list, m.Peer)
	}
	return list
}

func TestClientStaysWithOneManager(t *testing.T) {
	g := newGrid(t, "m1", "m2", "m3")
	d := New(g.identity(t, pki.Agent, "n1"), g.peers(), nil)
	for range 5 {
		o, err := d.Orders(t.Context(), "n1", 3)
		if err != nil || o.Version != 7 {
			t.Fatalf("%+v %v", o, err)
		}
	}

	asked := 0
	for _, m := range g.managers {
		if m.count() > 0 {
			asked++
		}
	}

	if asked != 1 {
		t.Errorf("%d managers were called, want 1", asked)
	}
}

// Only requests for orders say how long they can wait.
func TestClientWaits(t *testing.T) {
	g := newGrid(t, "m1")
	d := New(g.identity(t, pki.Agent, "n1"), g.peers(), nil)
	d.SetWait(15 * time.Second)
	_, err := d.Orders(t.Context(), "n1", 3)
	if err != nil || g.managers[0].preferred != "wait=15" {
		t.Errorf("the request for orders prefers %q: %v", g.managers[0].preferred, err)
	}

	err = d.Progress(t.Context(), "n1", nil)
	if err != nil || g.managers[0].preferred != "" {
		t.Errorf("the progress prefers %q: %v", g.managers[0].preferred, err)
	}
}

// A node switches to the next manager when one is down or has no leader.
func TestClientFailsOver(t *testing.T) {
	g := newGrid(t, "m1", "m2", "m3")
	d := New(g.identity(t, pki.Agent, "n1"), g.peers(), nil)
	if err := g.managers[0].server.Close(); err != nil {
		t.Fatal(err)
	}

	g.managers[1].say(http.StatusServiceUnavailable, fsm.Errorf(fsm.Unavailable, "no leader"))
	for range 4 {
		if err := d.Report(t.Context(), "n1", &command.StartBackup{ID: "b1", Attempt: 1}); err != nil {
			t.Fatal(err)
		}
	}

	if n := g.managers[2].count(); n != 4 {
		t.Errorf("the working manager was called %d times, want 4", n)
	}
	if n := g.managers[1].count(); n > 1 {
		t.Errorf("the manager without a leader was called %d times, want at most 1", n)
	}
}

// An error response is final: the caller gets it unchanged, and no other manager is tried.
func TestClientRefusal(t *testing.T) {
	g := newGrid(t, "m1", "m2")
	d := New(g.identity(t, pki.Agent, "n1"), g.peers(), nil)

	for _, m := range g.managers {
		m.say(http.StatusConflict, fsm.Errorf(fsm.Conflict, "attempt 1 is over"))
	}

	err := d.Report(t.Context(), "n1", &command.StartBackup{ID: "b1", Attempt: 1})
	if fsm.CodeOf(err) != fsm.Conflict || !strings.Contains(err.Error(), "attempt 1 is over") {
		t.Errorf("%v", err)
	}
	if n := g.managers[0].count() + g.managers[1].count(); n != 1 {
		t.Errorf("managers were called %d times, want 1", n)
	}
}

// Managers of the released version reject unknown fields. The node therefore checks their
// version before it sends new fields.
func TestClientSpeaksToOlderManagers(t *testing.T) {
	for formats, files := range map[int]int64{1: 0, 2: 5} {
		g := newGrid(t, "m1")
		d := New(g.identity(t, pki.Agent, "n1"), g.peers(), nil)
		var told command.ReportNode
		g.managers[0].mu.Lock()

		g.managers[0].answer = func(path string, body []byte) (int, any) {
			if strings.HasSuffix(path, "/orders") {
				return http.StatusOK, fsm.Orders{Version: 7, Formats: formats}
			}

			var in struct {
				Entry fsm.Entry `cbor:"entry"`
			}
			err := table.Decode(body, &in)
			if err == nil {
				err = table.Decode(in.Entry.Body, &told)
			}
			if err != nil {
				t.Error(err)
			}

			return http.StatusOK, fsm.Result{}
		}

		g.managers[0].mu.Unlock()
		cmd := &command.ReportNode{ID: "n1", Capacity: fsm.Capacity{Total: 9, Files: 5}}
		if err := d.Report(t.Context(), "n1", cmd); err != nil {
			t.Fatal(err)
		}
		if told.Capacity.Total != 9 || told.Capacity.Files != files {
			t.Errorf("managers at version %d received %+v", formats, told)
		}
	}
}

// Many concurrent reports share a few connections.
func TestClientConnections(t *testing.T) {
	g := newGrid(t, "m1")
	d := New(g.identity(t, pki.Agent, "n1"), g.peers(), nil)
	arrived := make(chan struct{}, 8)
	free := make(chan struct{})
	g.managers[0].mu.Lock()

	g.managers[0].answer = func(string, []byte) (int, any) {
		arrived <- struct{}{}
		<-free
		return http.StatusOK, fsm.Result{}
	}

	g.managers[0].mu.Unlock()
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			if err := d.Report(t.Context(), "n1", &command.StartBackup{ID: "b1", Attempt: 1}); err != nil {
				t.Error(err)
			}
		})
	}

	for range maxConnsPerManager {
		<-arrived
	}

	close(free)
	all.Wait()
	asked, conns := g.managers[0].count(), g.managers[0].accepted.Load()
	if asked != 8 || conns > maxConnsPerManager {
		t.Errorf("%d reports used %d connections", asked, conns)
	}
}

func TestClientLearns(t *testing.T) {
	g := newGrid(t, "m1", "m2", "m3")
	var heard [][]fsm.Peer
	start := []fsm.Peer{{Address: g.managers[0].Address}} // without an id
	d := New(g.identity(t, pki.Agent, "n1"), start, func(p []fsm.Peer) { heard = append(heard, p) })

	for _, m := range g.managers {
		m.say(http.StatusOK, fsm.Orders{Version: 7, Formats: fsm.Version, Managers: g.peers()})
	}

	for range 3 {
		if _, err := d.Orders(t.Context(), "n1", 0); err != nil {
			t.Fatal(err)
		}
	}

	if len(heard) != 1 || !slices.Equal(heard[0], g.peers()) {
		t.Errorf("learned managers %v", heard)
	}
	if err := g.managers[0].server.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Orders(t.Context(), "n1", 0); err != nil {
		t.Errorf("after the first manager stopped: %v", err)
	}

	for _, m := range g.managers {
		m.say(http.StatusOK, fsm.Orders{Version: 8, Formats: fsm.Version, Managers: g.peers()[1:]})
	}

	if _, err := d.Orders(t.Context(), "n1", 0); err != nil {
		t.Fatal(err)
	}
	if n := len(d.connections()); n != 2 {
		t.Errorf("%d managers are known, want 2", n)
	}
}

// While a node was off, new managers may have got the addresses of all that it knows.
func TestClientFindsSuccessors(t *testing.T) {
	g := newGrid(t, "new")
	successor, survivor := g.managers[0], g.start(t, pki.Manager, "m2")
	successor.say(http.StatusOK, fsm.Orders{Version: 8, Formats: fsm.Version, Managers: g.peers()})

	known := []fsm.Peer{{ID: "m1", Address: successor.Address}, survivor.Peer}
	var learned []fsm.Peer
	d := New(g.identity(t, pki.Agent, "n1"), nil, func(p []fsm.Peer) { learned = p })
	d.Add(known...)

	for range 2 {
		_, err := d.Orders(t.Context(), "n1", 0)
		if err != nil || successor.count() > 0 {
			t.Fatalf("while a known manager answers: %v, and %d calls to another", err, successor.count())
		}
	}
	if err := survivor.server.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := d.Orders(t.Context(), "n1", 0); !errors.Is(err, pki.ErrPeer) {
		t.Fatalf("the first call without a known manager: %v", err)
	}

	if _, err := d.Orders(t.Context(), "n1", 0); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(learned, g.peers()) || len(d.connections()) != 1 {
		t.Errorf("learned %v, and has %d connections", learned, len(d.connections()))
	}
}

// A node sends nothing to agents or to managers of another cluster.
func TestClientTrustsManagersOnly(t *testing.T) {
	g, foreign := newGrid(t, "m1"), newGrid(t, "m1")
	agent := g.start(t, pki.Agent, "n9")
	for name, peer := range map[string]fsm.Peer{
		"an agent at the address":            {Address: agent.Address},
		"a manager of another cluster":       {Address: foreign.managers[0].Address},
		"another manager than the one meant": {ID: "m2", Address: g.managers[0].Address},
	} {
		d := New(g.identity(t, pki.Agent, "n1"), []fsm.Peer{peer}, nil)
		if _, err := d.Orders(t.Context(), "n1", 0); err == nil {
			t.Errorf("the call to %s succeeded", name)
		}
	}

	for _, address := range []string{agent.Address, foreign.managers[0].Address} {
		d := New(g.identity(t, pki.Agent, "n1"), []fsm.Peer{{ID: "m1", Address: address}}, nil)
		for range 2 {
			if _, err := d.Orders(t.Context(), "n1", 0); err == nil {
				t.Errorf("%s counts as the successor of a manager", address)
			}
		}
	}

	if agent.count()+foreign.managers[0].count()+g.managers[0].count() > 0 {
		t.Error("a request was sent to an untrusted server")
	}
}

func TestClientBounds(t *testing.T) {
	g := newGrid(t, "m1")
	d := New(g.identity(t, pki.Agent, "n1"), nil, nil)
	if _, err := d.Orders(t.Context(), "n1", 0); !errors.Is(err, errNoManagers) {
		t.Errorf("without managers: %v", err)
	}

	d.Add(g.peers()...)
	ctx, cancel := context.WithCancel(t.Context())
	g.managers[0].mu.Lock() // it does not answer
	released := false
	defer func() {
		if !released {
			g.managers[0].mu.Unlock()
		}
	}()

	ended := make(chan error, 1)
	go func() {
		_, err := d.Orders(ctx, "n1", 0)
		ended <- err
	}()

	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}

	g.managers[0].mu.Unlock()
	released = true
}
