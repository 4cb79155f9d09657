package cluster

import (
	"context"
	"crypto/sha256"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// testCluster contains the authority and the keys of a cluster.
type testCluster struct {
	id     string
	ca     *pki.CA
	key    pki.Key
	gossip [32]byte
}

func newTestCluster(t testing.TB) *testCluster {
	t.Helper()
	w := &testCluster{id: pki.NewID(), key: pki.NewSecret(), gossip: pki.NewSecret()}
	var err error
	if w.ca, err = pki.NewCA(w.id, time.Now()); err != nil {
		t.Fatal(err)
	}

	return w
}

// holder returns an identity, and its certificate as stored in the state.
func (w *testCluster) holder(t testing.TB, kind pki.Kind, id string, roles ...string) (*pki.Holder, fsm.Certificate) {
	t.Helper()
	h := pkitest.Holder(t, w.ca, time.Now(), kind, id, roles...)
	cert := h.Certificate()

	return h, fsm.Certificate{
		ID:        certificateID(cert),
		Node:      id,
		Roles:     roles,
		NotBefore: table.At(cert.NotBefore),
		NotAfter:  table.At(cert.NotAfter),
		Key:       pki.KeyDigest(cert.RawSubjectPublicKeyInfo),
	}
}

// config returns the configuration of a new member on loopback, with short election timeouts.
func (w *testCluster) config(t testing.TB) (Config, fsm.Certificate) {
	t.Helper()
	cfg := DefaultConfig()
	cfg.DataDir = t.TempDir()
	cfg.ID = pki.NewID()
	cfg.Name = "m"
	cfg.Cluster = w.id
	cfg.Bind = "127.0.0.1:0"
	cfg.GossipBind = "127.0.0.1:0"
	cfg.GossipKeys = [][]byte{w.gossip[:]}
	cfg.Key = w.key
	cfg.HeartbeatTimeout = 50 * time.Millisecond
	cfg.ElectionTimeout = 50 * time.Millisecond
	cfg.LeaderLease = 50 * time.Millisecond
	cfg.DiskReserve = 0
	var cert fsm.Certificate

	cfg.Identity, cert = w.holder(t, pki.Manager, cfg.ID, fsm.RoleManager)
	if err := raftstore.Create(cfg.DataDir, raftstore.Metadata{Cluster: w.id, ID: cfg.ID, Name: cfg.Name}); err != nil {
		t.Fatal(err)
	}

	return cfg, cert
}

func (w *testCluster) initCommand(n *Node, cert fsm.Certificate) command.InitCluster {
	return command.InitCluster{
		Format:        fsm.Version,
		Cluster:       w.id,
		CACertificate: w.ca.CertPEM(),
		CAKey:         pki.Seal(w.key, "setting/ca.key", w.ca.KeyPEM()),
		Admin: command.CreateUser{
			ID:       pki.NewID(),
			Name:     "admin",
			Groups:   []string{"Superusers"},
			Password: "none",
		},
		Manager: fsm.NewNode{
			ID:          n.cfg.ID,
			Name:        n.cfg.Name,
			Roles:       []string{fsm.RoleManager},
			Version:     "test",
			Understands: fsm.Version,
			Addresses:   fsm.Addresses{Member: n.Address(), Gossip: n.gossip.Address()},
		},
		Certificate: cert,
	}
}

// startSingle starts a cluster with one member, which runs until the test ends.
func (w *testCluster) startSingle(t testing.TB) (*Node, fsm.Certificate) {
	t.Helper()
	cfg, cert := w.config(t)
	n := start(t, cfg)
	if err := n.Bootstrap(context.Background(), w.initCommand(n, cert)); err != nil {
		t.Fatal(err)
	}

	eventually(t, "it is online", func() bool {
		m, ok := n.state.Now().Nodes.Get(cfg.ID)
		return ok && m.Status == fsm.Online
	})

	return n, cert
}

// start opens and runs a member. When the test ends, the member is closed without leaving.
func start(t testing.TB, cfg Config) *Node {
	t.Helper()
	n, err := Open(cfg, machine.New(hclog.NewNullLogger()), nil, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}

	ended := make(chan error, 1)
	go func() { ended <- n.Run(context.Background()) }()
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})

	return n
}

// eventually waits until ok returns true.
func eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()

	end := time.After(20 * time.Second)
	for !ok() {
		select {
		case <-tick.C:
		case <-end:
			t.Fatalf("%s: not within twenty seconds", what)
		}
	}
}

// admit adds a node to the grid, and returns its identity.
func (w *testCluster) admit(t testing.TB, n *Node, id, role string) *pki.Holder {
	t.Helper()
	kind := pki.Agent
	if role == fsm.RoleManager {
		kind = pki.Manager
	}

	h, cert := w.holder(t, kind, id, role)
	token, secret := pki.NewID(), sha256.Sum256([]byte(id))
	ctx := context.Background()
	_, err := n.Apply(ctx, "system:test", &command.CreateToken{
		ID:    token,
		Kind:  fsm.JoinToken,
		Hash:  secret[:],
		Roles: []string{fsm.RoleManager, fsm.RoleBackupManager, fsm.RoleStorage, fsm.RoleSesam},
		Uses:  1,
		TTL:   time.Hour,
	})
	if err != nil {
		t.Fatal(err)
	}

	_, err = n.Apply(ctx, "system:join", &command.JoinNode{
		Token:       token,
		Secret:      secret[:],
		Key:         cert.Key,
		Certificate: cert,
		Node: fsm.NewNode{
			ID:          id,
			Name:        "node-" + id[:6],
			Roles:       []string{role},
			Version:     "test",
			Understands: fsm.Version,
		},
	})
	if err != nil {
		t.Fatal(err)
	}

	return h
}
