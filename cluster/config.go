package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"bcm/cluster/clock"
	"bcm/cluster/raftstore"
	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/fsm/traffic"
	"bcm/pki"
)

// Config configures a member. Start with [DefaultConfig] and fill in the rest.
type Config struct {
	DataDir string // must exist, prepared by [raftstore.Create]
	ID      string // node id
	Name    string // shown to people
	Cluster string // cluster id

	ProcessID string // of this run, see [transport.Process]; empty for a new one

	Expected int // number of managers that the configuration plans for; 0 if it names none

	Bind            string // host:port of the members' port
	Advertise       string // address at which others reach it; Bind if empty
	API             string // address of this member's HTTPS API, published by gossip
	GossipBind      string // host:port, UDP and TCP
	GossipAdvertise string
	GossipKeys      [][]byte // 32 bytes each; the first encrypts, all decrypt
	Seeds           []string // gossip addresses for the first contact; the state contains the others

	Managers []fsm.Peer // the other managers and their addresses when this member last stopped
	// FindManagers returns addresses of members' ports where missing managers may be. It may take a
	// few seconds. nil disables the search.
	FindManagers func(ctx context.Context) []string

	Key      pki.Key     // decrypts sealed values
	Identity *pki.Holder // certificate and key of the member
	Secret   pki.Token   // with which it would join again; may be the zero value

	LogStore    string // see [raftstore.Config.Log]
	DiskReserve int64  // bytes to keep free; with less free space, changes are refused

	HeartbeatTimeout time.Duration // a follower without a message from the leader for so long starts an election
	ElectionTimeout  time.Duration // a candidate without a majority starts another election after so long
	// LeaderLease is how long a leader may go without a majority before it steps down. Reads do not
	// rely on it, and short leases end leaderships needlessly on busy machines.
	LeaderLease time.Duration

	StableFor   time.Duration // a new manager must keep up for so long before it gets a vote
	NodeTimeout time.Duration // a node without contact for so long is offline
	Timeout     time.Duration // for calls whose context has no deadline

	SnapshotInterval  time.Duration // how often raft checks whether a snapshot is due
	SnapshotThreshold uint64        // entries after which a snapshot is due
	SnapshotBytes     int64         // bytes of entries after which a snapshot is due
	TrailingLogs      uint64        // entries kept in the log after a snapshot, for followers that lag

	Tasks map[string]Task // run while this member leads, by name

	Traffic func(*fsm.View) traffic.Report // counts this manager's transfers to SEP sesam servers; may be nil

	Background []func(ctx context.Context) // run while this member runs, whoever leads

	// Probe tests a server outside the grid for another manager, see [Node.Probe]. It may be nil.
	Probe func(ctx context.Context, body []byte) error

	Network transport.Network // zero value: the network of the operating system

	// Now is the clock that stamps the log and drives the plans, and Machine says whose clock that
	// is; see [clock.Machine]. Tests replace them.
	Now     func() time.Time
	Machine string

	// MeasureSpace measures the file system of a directory. Tests replace it.
	MeasureSpace func(dir string) (raftstore.Space, error)
	// InjectFault is called before each access to the log and the vote. If it returns an error, the
	// access fails with it. It is for tests only and may be nil.
	InjectFault func(op string) error
}

// DefaultConfig returns the settings for a local network.
func DefaultConfig() Config {
	return Config{
		DiskReserve:       raftstore.DefaultReserve,
		HeartbeatTimeout:  300 * time.Millisecond,
		ElectionTimeout:   300 * time.Millisecond,
		LeaderLease:       300 * time.Millisecond,
		StableFor:         10 * time.Second,
		NodeTimeout:       9 * time.Second,
		Timeout:           10 * time.Second,
		SnapshotInterval:  30 * time.Second,
		SnapshotThreshold: 16384,
		SnapshotBytes:     64 << 20,
		TrailingLogs:      10240,
		Tasks:             make(map[string]Task),
		Now:               time.Now,
		Machine:           clock.Machine(),
		MeasureSpace:      raftstore.MeasureSpace,
	}
}

// Validate returns an error that lists everything wrong with the configuration.
func (c Config) Validate() error {
	var errs []error
	need := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}

	need(c.DataDir != "", "the data directory is missing")
	need(c.ID != "" && c.Name != "" && c.Cluster != "", "id, name or cluster is missing")
	need(c.Identity != nil, "the identity is missing")
	need(slices.Contains([]string{"", raftstore.WAL, raftstore.Bolt}, c.LogStore), "log store %q is neither %s nor %s",
		c.LogStore, raftstore.WAL, raftstore.Bolt)
	need(len(c.GossipKeys) > 0, "the gossip key is missing")

	for i, k := range c.GossipKeys {
		need(len(k) == 32, "gossip key %d has %d bytes instead of 32", i+1, len(k))
	}

	for _, addr := range []string{c.Bind, c.GossipBind} {
		_, _, err := net.SplitHostPort(addr)
		need(err == nil, "address to listen on: %v", err)
	}

	need(
		c.HeartbeatTimeout >= 5*time.Millisecond &&
			c.ElectionTimeout >= 5*time.Millisecond &&
			c.LeaderLease >= 5*time.Millisecond,
		"heartbeat, election and lease must be at least 5ms")

	need(c.LeaderLease <= c.HeartbeatTimeout, "the leader's lease %v is longer than the heartbeat %v",
		c.LeaderLease, c.HeartbeatTimeout)
	need(c.ElectionTimeout >= c.HeartbeatTimeout, "the election timeout %v is shorter than the heartbeat %v",
		c.ElectionTimeout, c.HeartbeatTimeout)
	need(c.NodeTimeout > 0 && c.StableFor >= 0 && c.Timeout > 0, "timeouts must be positive")
	need(c.SnapshotBytes > 0, "the bytes after which a snapshot is due must be positive")
	need(c.DiskReserve >= 0, "the disk reserve must not be negative")
	need(c.Now != nil, "the clock is missing")
	need(c.MeasureSpace != nil, "the function that measures free space is missing")

	return errors.Join(errs...)
}
