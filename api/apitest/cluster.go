package apitest

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
)

// Cluster is a cluster of one manager. It applies changes at once, and its clock moves only by
// [Cluster.Tick] and by a millisecond with each change.
type Cluster struct {
	State *machine.FSM

	mu  sync.Mutex
	now time.Time
}

// NewCluster returns a cluster without any state.
func NewCluster() *Cluster {
	return &Cluster{State: machine.New(hclog.NewNullLogger()), now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)}
}

// Clock returns the cluster's time.
func (c *Cluster) Clock() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

// Tick moves the clock.
func (c *Cluster) Tick(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
}

// Apply makes a change.
func (c *Cluster) Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	e, err := machine.NewEntry(ctx, by, cmd)
	if err != nil {
		return fsm.Result{}, err
	}

	c.now = c.now.Add(time.Millisecond)
	e.At = table.At(c.now)
	outcomes, err := c.State.Replay(c.State.Now().Index+1, e)
	if err != nil {
		return fsm.Result{}, err
	}

	return outcomes.At(0)
}

// Replay applies entries in one record of the log, at the times that they have.
func (c *Cluster) Replay(t testing.TB, entries ...fsm.Entry) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, err := c.State.Replay(c.State.Now().Index+1, entries...); err != nil {
		t.Fatal(err)
	}
}

// View returns the state.
func (c *Cluster) View(ctx context.Context, f fsm.Freshness) (*fsm.View, error) {
	return c.State.View(ctx, f.Index())
}

// Must applies commands and fails the test if one is refused. It returns the id of the last object.
func (c *Cluster) Must(t testing.TB, by string, commands ...fsm.Command) (id string) {
	t.Helper()
	for _, cmd := range commands {
		result, err := c.Apply(t.Context(), by, cmd)
		if err != nil {
			t.Fatalf("%s: %v", machine.KindOf(cmd), err)
		}
		id = result.ID
	}

	return id
}

// AdminPassword is the password of the first user.
const AdminPassword = "a long enough secret"

// AdminHash returns the hash of [AdminPassword], which is computed once for all tests.
var AdminHash = sync.OnceValue(func() string { return pki.HashPassword(AdminPassword) })

// Init gives the cluster its first state: the cluster grid with the user admin and the manager
// m1, manager-1. It returns the cluster's CA, whose key is sealed with key in the state.
func (c *Cluster) Init(t testing.TB, key pki.Key) *pki.CA {
	t.Helper()
	return c.InitAtFormat(t, key, fsm.Version)
}

// InitAtFormat is [Cluster.Init] for a state that begins in an older format.
func (c *Cluster) InitAtFormat(t testing.TB, key pki.Key, format int) *pki.CA {
	t.Helper()
	ca, err := pki.NewCA("grid", c.Clock())
	if err != nil {
		t.Fatal(err)
	}

	c.Must(t, "system:bootstrap", &command.InitCluster{
		Format:        format,
		Cluster:       "grid",
		CACertificate: ca.CertPEM(),
		CAKey:         pki.Seal(key, "setting/"+fsm.CAKey, ca.KeyPEM()),
		Admin: command.CreateUser{
			ID:       "u-admin",
			Name:     "admin",
			Groups:   []string{fsm.Superusers},
			Password: AdminHash(),
		},
		Manager: fsm.NewNode{
			ID:          "m1",
			Name:        "manager-1",
			Roles:       []string{fsm.RoleManager},
			Addresses:   fsm.Addresses{API: "127.0.0.1:7443", Member: "127.0.0.1:7444"},
			Version:     "test",
			Understands: fsm.Version,
		},
		Certificate: fsm.Certificate{
			ID:       "c1",
			Roles:    []string{fsm.RoleManager},
			NotAfter: table.At(c.Clock().Add(pki.ManagerLifetime)),
		},
	})

	return ca
}

// Admit adds a node that is online.
func (c *Cluster) Admit(t testing.TB, id, name string, roles ...string) {
	t.Helper()
	c.Join(
		t,
		fsm.NewNode{
			ID:          id,
			Name:        name,
			Roles:       roles,
			Site:        "fra1",
			Labels:      map[string]string{"rack": "7"},
			Version:     "test",
			Understands: fsm.Version,
			Addresses:   fsm.Addresses{Storage: "127.0.0.1:7446"},
		},
		fsm.Certificate{
			ID:       "cert-" + id,
			Roles:    roles,
			Key:      []byte(id),
			NotAfter: table.At(c.Clock().Add(pki.AgentLifetime)),
		},
	)
}

// Join adds a node that is online, with its certificate.
func (c *Cluster) Join(t testing.TB, n fsm.NewNode, cert fsm.Certificate) {
	t.Helper()
	secret := pki.HashSecret("join " + n.ID)
	c.Must(
		t,
		"system:test",
		&command.CreateToken{
			ID:    "join-" + n.ID,
			Kind:  fsm.JoinToken,
			Hash:  secret,
			Roles: n.Roles,
			Uses:  1,
			TTL:   time.Hour,
		},
		&command.JoinNode{
			Token:       "join-" + n.ID,
			Secret:      secret,
			Key:         cert.Key,
			Certificate: cert,
			Node:        n,
		},
	)

	c.Must(t, "plan:members", &command.MarkNode{
		ID:       n.ID,
		From:     fsm.Joining,
		To:       fsm.Online,
		LastSeen: table.At(c.Clock()),
	})
}
