package storagetest

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/storage"
	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
	"bcm/agent/storage/disk"
	"bcm/fsm"
	"bcm/internal/test/testenv"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// ID is the node id of the storage returned by [Start].
const ID = "storage1"

// cluster is the id of the cluster of all storages in tests.
const cluster = "test"

// Storage is a running storage.
type Storage struct {
	ID      string
	URL     string
	Dir     string
	Backend backend.Store
	Store   *disk.Store // the same as Backend on a disk, and nil on a bucket
	Grants  *storage.Grants
	Server  *storage.Server

	SourceTimeout time.Duration // how long its copies wait for their source; 0 means two seconds

	t         testing.TB
	openStore func(*Storage) // sets Backend and Store
	ca        *pki.CA
	addr      string
	tls       *tls.Config

	mu         sync.Mutex
	table      storage.Table
	httpServer *http.Server
	listener   net.Listener
	wrap       func(http.Handler) http.Handler
	handler    http.Handler // handles requests: Server, possibly wrapped
}

// Start starts a storage that runs until the test ends. It has no grants.
func Start(t testing.TB, opt disk.Options) *Storage {
	t.Helper()
	return start(t, ID, newCA(t), onDisk(opt))
}

func newCA(t testing.TB) *pki.CA {
	t.Helper()
	ca, err := pki.NewCA(cluster, time.Now())
	if err != nil {
		t.Fatal(err)
	}

	return ca
}

func onDisk(opt disk.Options) func(*Storage) {
	return func(s *Storage) {
		store, err := disk.Open(s.Dir, opt, hclog.NewNullLogger())
		if err != nil {
			s.t.Fatal(err)
		}

		s.t.Cleanup(func() { _ = store.Close() })
		s.Backend, s.Store = store, store
	}
}

// StartAnother starts another storage of the same cluster.
func (s *Storage) StartAnother(id string, opt disk.Options) *Storage {
	s.t.Helper()
	return start(s.t, id, s.ca, onDisk(opt))
}

func start(t testing.TB, id string, ca *pki.CA, openStore func(*Storage)) *Storage {
	t.Helper()
	s := &Storage{
		ID:        id,
		Dir:       t.TempDir(),
		Grants:    &storage.Grants{},
		t:         t,
		ca:        ca,
		openStore: openStore,
	}

	s.table.Quotas = map[string]int64{}
	s.open()
	s.tls = s.Holder(id).ServerTLS("http/1.1") // as in Server.Serve
	s.addr = testenv.ReserveAddress(t)
	s.URL = "https://" + s.addr
	s.Resume()
	t.Cleanup(s.Kill)

	return s
}

// ServeHTTP handles a request with the server and the wrapper set by Wrap.
func (s *Storage) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	front := s.handler
	s.mu.Unlock()
	front.ServeHTTP(w, r)
}

// Wrap sets a function that wraps the server's handler; nil removes it. Requests in progress
// aren't affected.
func (s *Storage) Wrap(with func(http.Handler) http.Handler) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wrap, s.handler = with, s.Server
	if with != nil {
		s.handler = with(s.Server)
	}
}

// Kill stops the storage like a crash: connections are cut.
func (s *Storage) Kill() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.httpServer != nil {
		_ = s.httpServer.Close()
		_ = s.listener.Close() // the server may not have begun to use it
		s.httpServer = nil
	}
}

// Resume restarts a killed storage under the same address.
func (s *Storage) Resume() {
	s.t.Helper()
	ln := testenv.Listen(s.t, s.addr)
	srv := &http.Server{Handler: s, ErrorLog: hclog.NewNullLogger().StandardLogger(nil)}
	s.mu.Lock()
	s.httpServer, s.listener = srv, ln
	s.mu.Unlock()
	go func() { _ = srv.Serve(tls.NewListener(ln, s.tls)) }()
}

// Reopen restarts the storage like a new process, which reads its directory again.
func (s *Storage) Reopen() {
	s.t.Helper()
	s.Kill()
	if err := s.Backend.Close(); err != nil {
		s.t.Fatal(err)
	}

	s.open()
	s.Resume()
}

// open opens the directory and creates a server for it.
func (s *Storage) open() {
	s.t.Helper()
	s.openStore(s)
	s.Server = storage.NewServer(storage.Config{
		Store:  s.Backend,
		Grants: s.Grants,
		Log:    hclog.NewNullLogger(),
		Peer:   s.Holder(s.ID).PeerID,
	})

	s.Wrap(s.wrap)
}

// Allow sets a node's rights in a namespace.
func (s *Storage) Allow(node, namespace string, rights storage.Rights) {
	s.change(func(t *storage.Table) {
		var kept []storage.Grant
		for _, g := range t.Grants {
			if g.Peer != node || g.Namespace != namespace {
				kept = append(kept, g)
			}
		}

		if rights != 0 {
			kept = append(kept, storage.Grant{
				Peer:      node,
				Namespace: namespace,
				Rights:    rights,
			})
		}

		t.Grants = kept
	})
}

// Fence sets a node's rights in a namespace and their fence. Requests under an older fence are
// refused.
func (s *Storage) Fence(node, namespace string, rights storage.Rights, fence blob.Fence) {
	s.Allow(node, namespace, rights)
	s.change(func(t *storage.Table) {
		for i, g := range t.Grants {
			if g.Peer == node && g.Namespace == namespace {
				t.Grants[i].Fence = fence
			}
		}
	})
}

// Quota sets the quota of a namespace in bytes.
func (s *Storage) Quota(namespace string, bytes int64) {
	s.change(func(t *storage.Table) { t.Quotas[namespace] = bytes })
}

func (s *Storage) change(do func(t *storage.Table)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do(&s.table)
	s.table.Version.Index++
	s.Grants.Set(s.table, time.Now())
}

// Do carries out an order, like one from the cluster.
func (s *Storage) Do(ctx context.Context, o fsm.Order) (fsm.Outcome, error) {
	s.t.Helper()
	role := storage.New(storage.RoleConfig{
		Store:         s.Backend,
		Grants:        s.Grants,
		Peers:         agent.NewPeers(s.Holder(s.ID)),
		SourceTimeout: cmp.Or(s.SourceTimeout, 2*time.Second),
	})

	return role.Do(ctx, o, func(fsm.Progress) {})
}

// Copy copies a namespace from another storage after allowing this one to read it there.
func (s *Storage) Copy(
	ctx context.Context,
	from *Storage,
	namespace string,
	change ...func(*fsm.Order),
) (fsm.Outcome, error) {
	s.t.Helper()
	from.Allow(s.ID, namespace, storage.Read)
	o := fsm.Order{
		ID:   "copy",
		Kind: fsm.CopyOrder,
		Role: fsm.RoleStorage,
		Repository: &fsm.RepositoryAccess{
			Namespace: namespace,
			Storages:  []fsm.Peer{{ID: from.ID, Address: from.addr}},
		},
	}

	for _, do := range change {
		do(&o)
	}

	return s.Do(ctx, o)
}

// Scrub scrubs a namespace.
func (s *Storage) Scrub(ctx context.Context, namespace, run string) (fsm.Outcome, error) {
	s.t.Helper()
	return s.Do(ctx, fsm.Order{
		ID:         run,
		Kind:       fsm.ScrubOrder,
		Role:       fsm.RoleStorage,
		Repository: &fsm.RepositoryAccess{Namespace: namespace},
	})
}

// Client returns an HTTP client that authenticates as a node of the storage's cluster.
func (s *Storage) Client(node string) *http.Client {
	s.t.Helper()
	tr := &http.Transport{
		TLSClientConfig:     s.Holder(node).ClientTLS("http/1.1", s.ID),
		MaxIdleConnsPerHost: 16,
		DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
			return (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, network, addr)
		},
	}

	s.t.Cleanup(tr.CloseIdleConnections)
	return &http.Client{Transport: tr}
}

// Holder returns the identity of a node of the storage's cluster.
func (s *Storage) Holder(node string) *pki.Holder {
	s.t.Helper()
	return pkitest.Holder(s.t, s.ca, time.Now(), pki.Agent, node)
}
