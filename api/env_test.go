package api

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"sync"
	"testing"
	"time"

	"bcm/api/apitest"
	"bcm/api/backend"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/pki"
)

// soloCluster is a cluster with a single manager. Tests set the fields for everything that it can't
// do itself.
type soloCluster struct {
	*apitest.Cluster

	mu       sync.Mutex
	status   backend.Status
	progress map[string]fsm.Progress
	changed  chan struct{}
	refuse   error // error of the following changes
	seen     []string
	moved    string
	removed  string
	restored []byte
	wait     time.Duration       // until the next login attempt is allowed
	logins   []string            // reported login attempts with their results
	tunnels  map[string][]string // node -> managers
	untried  string              // id of a storage that no other node has reached
	folders  func(ctx context.Context, node, path string) (fsm.FolderListing, error)

	gossip      map[string]fsm.GossipStatus
	wrongClocks map[string]time.Duration
}

func newSoloCluster() *soloCluster {
	return &soloCluster{
		Cluster:  apitest.NewCluster(),
		progress: make(map[string]fsm.Progress),
		changed:  make(chan struct{}),
		status: backend.Status{
			Term: 3,
			Leadership: backend.Leadership{
				Leader:      "m1",
				LeaderName:  "manager-1",
				LeaderAPI:   "127.0.0.1:7443",
				IsLeader:    true,
				LastContact: 12 * time.Millisecond,
			},
			Members: []backend.Member{{
				ID:      "m1",
				Name:    "manager-1",
				Voter:   true,
				Healthy: true,
			}},
		},
	}
}

func (s *soloCluster) Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	s.mu.Lock()
	refuse := s.refuse
	s.mu.Unlock()

	if refuse != nil {
		return fsm.Result{}, refuse
	}

	return s.Cluster.Apply(ctx, by, cmd)
}

func (s *soloCluster) Orders(_ context.Context, node string, _ uint64, _ time.Duration) (fsm.Orders, error) {
	return dispatch.Orders(s.State.Now(), node), nil
}

func (s *soloCluster) Seen(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seen = append(s.seen, node)
}

func (s *soloCluster) ListFolder(ctx context.Context, node, path string) (fsm.FolderListing, error) {
	if s.folders == nil {
		return fsm.FolderListing{Missing: true}, nil
	}
	return s.folders(ctx, node, path)
}

func (s *soloCluster) AnswerFolder(context.Context, string, fsm.FolderAnswer) error { return nil }

func (s *soloCluster) RecordDiskFault(_, _ string) {}

func (s *soloCluster) RecordProbe(string, fsm.AddressProbe) {}

func (s *soloCluster) HasReached(storage string) bool { return storage != s.untried }

func (s *soloCluster) Gossip(node string) fsm.GossipStatus { return s.gossip[node] }

func (s *soloCluster) Tunnels(node string) []string { return s.tunnels[node] }

func (s *soloCluster) SetProgress(all []fsm.Progress) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, p := range all {
		s.progress[p.Run] = p
	}

	close(s.changed)
	s.changed = make(chan struct{})
}

func (s *soloCluster) Progress(run string) (fsm.Progress, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, ok := s.progress[run]
	return p, ok
}

func (s *soloCluster) Progresses() []fsm.Progress {
	s.mu.Lock()
	defer s.mu.Unlock()

	var all []fsm.Progress
	for _, p := range s.progress {
		all = append(all, p)
	}

	return all
}

func (s *soloCluster) ProgressChanged() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changed
}

func (s *soloCluster) GossipKey() []byte              { return []byte("gossip") }
func (s *soloCluster) Leadership() backend.Leadership { return s.Status().Leadership }

func (s *soloCluster) WrongClocks() map[string]time.Duration { return s.wrongClocks }

func (s *soloCluster) Status() backend.Status {
	s.mu.Lock()
	defer s.mu.Unlock()

	status := s.status
	status.CommitIndex = s.State.Now().Index
	status.AppliedIndex = status.CommitIndex

	return status
}

func (s *soloCluster) TransferLeadership(_ context.Context, to string) error {
	s.moved = to
	return nil
}
func (s *soloCluster) RemoveMember(_ context.Context, id string) error {
	s.removed = id
	return nil
}

func (s *soloCluster) TryLogin(_ context.Context, account, from string) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.wait > 0 {
		s.logins = append(s.logins, account+" "+from+" put off")
	}

	return s.wait
}

func (s *soloCluster) RecordLogin(_ context.Context, account, from string, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.logins = append(s.logins, fmt.Sprint(account, " ", from, " ", ok))
}

func (s *soloCluster) SaveSnapshot(context.Context) (io.ReadCloser, error) {
	var buf bytes.Buffer
	if err := s.State.Now().WriteSnapshot(&buf); err != nil {
		return nil, err
	}
	return io.NopCloser(&buf), nil
}

func (s *soloCluster) RestoreSnapshot(_ context.Context, from io.Reader) error {
	data, err := io.ReadAll(from)
	s.restored = data
	return err
}

// adminPassword is the password of the first user.
const adminPassword = apitest.AdminPassword

// testEnv is the API of a cluster with one manager and an administrator.
type testEnv struct {
	*soloCluster
	api   *rest.API
	ca    *pki.CA
	key   pki.Key
	token string // API token of the administrator
}

func newTestEnv(t testing.TB) *testEnv {
	t.Helper()
	w := &testEnv{soloCluster: newSoloCluster(), key: pki.Key{1, 2, 3}}
	w.ca = w.Init(t, w.key)
	w.token = w.speaksFor(t, "u-admin")

	w.rebuild(t, rest.Config{
		Cluster: w.soloCluster,
		Key:     w.key,
		Name:    "manager-1",
		Version: "test",
		Now:     w.Clock,
		Files:   fakeFiles{},
	})

	return w
}

// rebuild replaces the API by a new one.
func (w *testEnv) rebuild(t testing.TB, cfg rest.Config) {
	t.Helper()
	api, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}

	w.api = api
}

// setServers replaces the connections to SEP sesam servers.
func (w *testEnv) setServers(t testing.TB, s backend.Servers) {
	t.Helper()
	cfg := w.api.Config
	cfg.Servers = s
	w.rebuild(t, cfg)
}

// speaksFor creates an API token for a user.
func (w *testEnv) speaksFor(t testing.TB, user string) string {
	t.Helper()
	token := pki.NewBearer(pki.BearerAPI)
	w.Must(t, "system:test", &command.CreateToken{
		ID:   pki.NewID(),
		Kind: fsm.APIToken,
		Hash: pki.HashSecret(token),
		User: user,
	})

	return token
}

// adminHash returns the hash of adminPassword.
func adminHash() string { return apitest.AdminHash() }
