package clustertest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/cluster"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// Cluster is a cluster under test. It belongs to one synctest bubble.
type Cluster struct {
	ID        string
	Net       *Net
	Members   []*Member
	Plans     map[string]cluster.Plan
	Configure func(*cluster.Config) // adjusts each member's default configuration
	LogLevel  hclog.Level
	LogTo     io.Writer // nil: the output of the test

	// FormatVersion is the format in which the cluster begins, and which its managers report to understand. By
	// default, it is that of this program.
	FormatVersion int

	t           *testing.T
	dir         string
	ca          *pki.CA
	key         pki.Key
	gossipKey   [32]byte
	joinSecret  [32]byte // secret of the token with which members join
	writes      writeLog
	lifeMu      sync.RWMutex // protects Node and up of all members
	faults      int          // number of faults so far
	skipCheck   bool         // the cluster cannot pass [Cluster.Check], on purpose
	settledTerm uint64       // raft term in which the cluster first settled
}

const joinTokenID = "join"

// Run runs a test in a new bubble, on a cluster of n managers that has settled. Options change
// the cluster before it starts. Afterwards, Run checks the invariants and stops the cluster. It
// uses one processor, for the reason in the package comment.
func Run(t *testing.T, n int, test func(t *testing.T, c *Cluster), options ...func(*Cluster)) {
	t.Helper()
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		c := New(t, options...)
		for range n {
			c.Add()
		}

		c.Settle()
		c.settledTerm = c.Leader().Status().Term
		test(t, c)
	})
}

// New creates a cluster without members. Call it in a bubble.
func New(t *testing.T, options ...func(*Cluster)) *Cluster {
	t.Helper()
	c := &Cluster{
		ID:            pki.NewID(),
		Net:           NewNet(1),
		t:             t,
		key:           pki.NewSecret(),
		gossipKey:     pki.NewSecret(),
		joinSecret:    pki.NewSecret(),
		dir:           t.TempDir(),
		LogLevel:      hclog.Off,
		FormatVersion: fsm.Version,
	}

	var err error
	if c.ca, err = pki.NewCA(c.ID, time.Now()); err != nil {
		t.Fatal(err)
	}

	for _, o := range options {
		o(c)
	}

	if c.LogTo == nil {
		c.LogTo = t.Output()
	}

	t.Cleanup(func() {
		for _, m := range c.Members {
			m.Kill()
		}
		time.Sleep(time.Minute) // lets time-outs of libraries end their goroutines
	})

	t.Cleanup(func() {
		if !t.Failed() && !c.skipCheck {
			c.Check()
		}
	})

	return c
}

// Add adds and starts a manager. The first one creates the cluster, the others join it.
func (c *Cluster) Add() *Member {
	c.t.Helper()
	m := c.newMember()
	if len(c.Members) > 1 {
		c.admit(m.newNode(), m.cert)
	}

	m.Start()
	if len(c.Members) == 1 {
		c.bootstrap(m)
	}

	return m
}

// bootstrap creates the cluster and the token with which others join.
func (c *Cluster) bootstrap(m *Member) {
	c.t.Helper()
	ctx := context.Background()
	first := command.InitCluster{
		Format:        c.FormatVersion,
		Cluster:       c.ID,
		CACertificate: c.ca.CertPEM(),
		CAKey:         pki.Seal(c.key, "setting/ca.key", c.ca.KeyPEM()),
		Admin: command.CreateUser{
			ID:       pki.NewID(),
			Name:     "admin",
			Groups:   []string{"Superusers"},
			Password: "none",
		},
		Manager:     m.newNode(),
		Certificate: m.cert,
	}
	if err := m.Bootstrap(ctx, first); err != nil {
		c.t.Fatalf("bootstrap: %v", err)
	}

	m.AwaitFormat(ctx)

	hash := sha256.Sum256(c.joinSecret[:])
	_, err := m.Apply(ctx, "system:test", &command.CreateToken{
		ID:    joinTokenID,
		Kind:  fsm.JoinToken,
		Hash:  hash[:],
		Roles: []string{fsm.RoleManager, fsm.RoleBackupManager, fsm.RoleStorage, fsm.RoleSesam},
		Uses:  fsm.MaxJoinUses,
		TTL:   fsm.MaxJoinTTL,
	})
	if err != nil {
		c.t.Fatalf("join token: %v", err)
	}
}

// admit adds a node to the grid.
func (c *Cluster) admit(n fsm.NewNode, cert fsm.Certificate) {
	c.t.Helper()
	hash := sha256.Sum256(c.joinSecret[:])
	_, err := c.AnyRunning().Apply(context.Background(), "system:join", &command.JoinNode{
		Token:       joinTokenID,
		Secret:      hash[:],
		Key:         cert.Key,
		Node:        n,
		Certificate: cert,
	})
	if err != nil {
		c.t.Fatalf("admit %s: %v", n.Name, err)
	}
}

// AddNode adds a node that is not a manager, and returns its id. The node has no process: call
// Seen or Orders on a member in its name.
func (c *Cluster) AddNode(name, role string) string {
	c.t.Helper()
	id := pki.NewID()
	_, cert := c.certify(pki.Agent, id, role)
	c.admit(fsm.NewNode{
		ID:          id,
		Name:        name,
		Roles:       []string{role},
		Version:     "test",
		Understands: fsm.Version,
	}, cert)

	return id
}

// Seal encrypts a secret with the cluster's key; see [pki.Seal] for aad.
func (c *Cluster) Seal(aad string, secret []byte) []byte { return pki.Seal(c.key, aad, secret) }

// AnyRunning returns the first running member.
func (c *Cluster) AnyRunning() *Member {
	for _, m := range c.Members {
		if m.Up() {
			return m
		}
	}

	c.t.Fatal("no member is running")
	return nil
}

// Running returns the running members.
func (c *Cluster) Running() []*Member {
	var up []*Member
	for _, m := range c.Members {
		if m.Up() {
			up = append(up, m)
		}
	}

	return up
}

// Leader returns the member that leads in the newest term, or nil.
func (c *Cluster) Leader() *Member {
	var leader *Member
	var term uint64
	for _, m := range c.Running() {
		s := m.Status()
		if s.IsLeader && s.Term > term {
			leader, term = m, s.Term
		}
	}

	return leader
}

// Follower returns a running member that does not lead.
func (c *Cluster) Follower() *Member {
	leader := c.Leader()
	for _, m := range c.Running() {
		if m != leader {
			return m
		}
	}

	c.t.Fatal("no follower is running")
	return nil
}

// Await waits until ok returns true, and fails the test after a minute.
func (c *Cluster) Await(what string, ok func() bool) {
	c.t.Helper()
	end := time.Now().Add(time.Minute)
	for !ok() {
		if time.Now().After(end) {
			c.t.Fatalf("%s: not within a minute; %s", what, c.describe())
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// Settle waits until one member leads, the expected number of members vote, and all running
// members have the same state and the same log. The log matters because it contains the voters:
// a leader counts a new voter before the others know about it.
func (c *Cluster) Settle() {
	c.t.Helper()
	c.Await("settle", func() bool {
		leader := c.Leader()
		if leader == nil {
			return false
		}

		voters, s := 0, leader.Status()
		for _, m := range s.Members {
			if m.Voter {
				voters++
			}
		}

		up := c.Running()
		wantVoters := len(c.Members) - (len(c.Members)+1)%2 // the largest odd number
		if voters < wantVoters && len(up) == len(c.Members) {
			return false
		}

		for _, m := range up {
			own := m.Status()
			if own.AppliedIndex != s.AppliedIndex || own.LastIndex != s.LastIndex || own.Leader != leader.ID {
				return false
			}
		}

		return s.CommitIndex == s.LastIndex
	})
}

func (c *Cluster) describe() string {
	text := ""
	for _, m := range c.Running() {
		s := m.Status()
		text += fmt.Sprintf("\n  %s: term %d, leader %q, index %d, members %+v",
			m.Name, s.Term, s.LeaderName, s.AppliedIndex, s.Members)
	}

	return text
}

// Partition cuts the connections between the given members and all others.
func (c *Cluster) Partition(side ...*Member) {
	c.faults++
	in := make(map[*Member]bool)
	for _, m := range side {
		in[m] = true
	}

	for _, a := range c.Members {
		for _, b := range c.Members {
			if in[a] != in[b] {
				c.Net.Cut(a.Host, b.Host)
			}
		}
	}
}

// Heal restores all connections.
func (c *Cluster) Heal() { c.Net.Heal() }
