package clustertest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/cluster"
	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/pki"
	"bcm/pki/pkitest"
)

// Ports of each member.
const (
	memberPort = 7444
	gossipPort = 7445
)

// Member is a manager of the cluster under test. It may be running or not.
type Member struct {
	*cluster.Node              // of the current or last run
	State         *machine.FSM // of the current or last run
	ID, Name      string
	Host          string // its IP address

	knownManagers []fsm.Peer // addresses of the managers at its last stop, if it remembers them

	c          *Cluster
	dir        string
	identity   *pki.Holder
	cert       fsm.Certificate
	cancelRun  context.CancelFunc
	stopped    chan error // receives the result of the current run; buffered
	up         bool
	fault      atomic.Pointer[func(op string) error]
	freeBytes  atomic.Int64
	freeInodes atomic.Int64
	clockAhead atomic.Int64
}

// Up reports whether the member is running.
func (m *Member) Up() bool {
	m.c.lifeMu.RLock()
	defer m.c.lifeMu.RUnlock()
	return m.up
}

// SetFault calls f before each access to the member's log and vote. If f returns an error, the
// access fails. nil removes f.
func (m *Member) SetFault(f func(op string) error) {
	if f == nil {
		m.fault.Store(nil)
		return
	}
	m.fault.Store(&f)
}

// SetFreeBytes sets the free space of the member's disk in bytes.
func (m *Member) SetFreeBytes(bytes int64) { m.freeBytes.Store(bytes) }

// SetFreeInodes sets the number of free inodes of the member's file system.
func (m *Member) SetFreeInodes(inodes int64) { m.freeInodes.Store(inodes) }

// SetClock sets the member's clock to the time of the bubble plus ahead. Certificates are still
// checked with the time of the bubble.
func (m *Member) SetClock(ahead time.Duration) { m.clockAhead.Store(int64(ahead)) }

// newMember creates a member without starting it.
func (c *Cluster) newMember() *Member {
	i := len(c.Members) + 1
	m := &Member{
		c:    c,
		ID:   pki.NewID(),
		Name: fmt.Sprintf("manager-%d", i),
		Host: fmt.Sprintf("10.0.0.%d", i),
		dir:  filepath.Join(c.dir, fmt.Sprint(i)),
	}

	m.freeBytes.Store(1 << 40)
	m.freeInodes.Store(1 << 20)
	m.identity, m.cert = c.certify(pki.Manager, m.ID, fsm.RoleManager)
	if err := os.Mkdir(m.dir, 0o700); err != nil {
		c.t.Fatal(err)
	}

	if err := raftstore.Create(m.dir, raftstore.Metadata{
		Cluster: c.ID,
		ID:      m.ID,
		Name:    m.Name,
	}); err != nil {
		c.t.Fatal(err)
	}

	c.Members = append(c.Members, m)
	return m
}

// certify returns the identity of a new node, and its certificate as stored in the state.
func (c *Cluster) certify(kind pki.Kind, id, role string) (*pki.Holder, fsm.Certificate) {
	c.t.Helper()
	h := pkitest.Holder(c.t, c.ca, time.Now(), kind, id, role)
	cert := h.Certificate()

	return h, fsm.Certificate{
		ID:        cert.SerialNumber.Text(16),
		Node:      id,
		Roles:     []string{role},
		NotBefore: table.At(cert.NotBefore),
		NotAfter:  table.At(cert.NotAfter),
		Key:       pki.KeyDigest(cert.RawSubjectPublicKeyInfo),
	}
}

// config returns the production configuration on the in-memory network. Only the time until
// a new manager gets a vote is shorter, since nearly all tests wait for that.
func (m *Member) config() cluster.Config {
	cfg := cluster.DefaultConfig()
	cfg.DataDir = m.dir
	cfg.ID = m.ID
	cfg.Name = m.Name
	cfg.Cluster = m.c.ID
	cfg.Bind = fmt.Sprintf("%s:%d", m.Host, memberPort)
	cfg.GossipBind = fmt.Sprintf("%s:%d", m.Host, gossipPort)
	cfg.GossipKeys = [][]byte{m.c.gossipKey[:]}
	cfg.Key, cfg.Identity = m.c.key, m.identity
	cfg.StableFor = time.Second
	cfg.Machine = m.Host
	cfg.Now = func() time.Time { return time.Now().Add(time.Duration(m.clockAhead.Load())) }
	cfg.Network, cfg.Managers = m.c.Net.ForHost(m.Host), m.knownManagers
	cfg.Seeds = []string{fmt.Sprintf("%s:%d", m.c.Members[0].Host, gossipPort)}

	cfg.MeasureSpace = func(string) (raftstore.Space, error) {
		return raftstore.Space{
			Total:     1 << 41,
			Free:      m.freeBytes.Load(),
			Files:     1 << 20,
			FreeFiles: m.freeInodes.Load(),
		}, nil
	}

	cfg.InjectFault = func(op string) error {
		if f := m.fault.Load(); f != nil {
			return (*f)(op)
		}
		return nil
	}
	if m.c.Configure != nil {
		m.c.Configure(&cfg)
	}

	return cfg
}

// Start starts the member.
func (m *Member) Start() {
	m.c.t.Helper()
	if err := m.TryStart(); err != nil {
		m.c.t.Fatalf("start of %s: %v", m.Name, err)
	}
}

// TryStart starts the member, and returns an error if it refuses to start.
func (m *Member) TryStart() error {
	log := hclog.New(&hclog.LoggerOptions{
		Name:       m.Name,
		Level:      m.c.LogLevel,
		Output:     m.c.LogTo,
		TimeFormat: "15:04:05.000",
	})

	state := machine.New(log)
	node, err := cluster.Open(m.config(), state, func() map[string]cluster.Plan { return m.c.Plans }, log)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(context.Background())
	stopped := make(chan error, 1)
	m.c.lifeMu.Lock()
	m.Node = node
	m.State = state
	m.cancelRun = cancel
	m.up = true
	m.stopped = stopped
	m.c.lifeMu.Unlock()
	go func() { stopped <- node.Run(ctx) }()

	return nil
}

// Kill stops the member like kill -9. Nothing that it sends from now on arrives.
func (m *Member) Kill() {
	m.c.t.Helper()
	if !m.markStopped() {
		return
	}

	m.c.faults++
	m.c.Net.Crash(m.Host)
	err := m.Close()
	if err != nil && !errors.Is(err, raftstore.ErrStorage) {
		m.c.t.Logf("%s was killed: %v", m.Name, err)
	}

	<-m.stopped
	m.cancelRun()
}

// Wait waits until the member stops by itself, and returns the result of its Run. The test
// fails after a minute. The caller must still call Kill.
func (m *Member) Wait() error {
	m.c.t.Helper()
	m.c.Await(m.Name+" stops", func() bool { return len(m.stopped) > 0 })
	err := <-m.stopped
	m.stopped <- err
	return err
}

// Leave stops the member in an orderly way, and returns the result of its Run.
func (m *Member) Leave() error {
	m.c.faults++ // a leader hands over, and the last members to leave must elect a new one later
	m.markStopped()
	m.cancelRun()

	return <-m.stopped
}

// markStopped marks the member as stopped, and reports whether it was running.
func (m *Member) markStopped() bool {
	m.c.lifeMu.Lock()
	defer m.c.lifeMu.Unlock()
	wasUp := m.up
	m.up = false
	return wasUp
}

// Restart kills the member if it is running, and starts it again with the files on its disk.
func (m *Member) Restart() {
	m.c.t.Helper()
	m.Kill()
	m.Start()
}

// newNode returns what the member reports when it joins.
func (m *Member) newNode() fsm.NewNode {
	return fsm.NewNode{
		ID:          m.ID,
		Name:        m.Name,
		Roles:       []string{fsm.RoleManager},
		Version:     "test",
		Understands: m.c.FormatVersion,
		Addresses: fsm.Addresses{
			Member: fmt.Sprintf("%s:%d", m.Host, memberPort),
			Gossip: fmt.Sprintf("%s:%d", m.Host, gossipPort),
			API:    m.Host + ":7443",
		},
	}
}
