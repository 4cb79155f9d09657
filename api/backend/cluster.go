package backend

import (
	"context"
	"io"
	"time"

	"bcm/fsm"
)

// Observer tells what a manager has observed itself, apart from the state. Its calls are cheap.
type Observer interface {
	// Leadership returns the current leader.
	Leadership() Leadership
	// Status returns the status of this manager and of its raft group.
	Status() Status
	// Gossip returns what the gossip ring says about a node, or "" if the node takes no part in it.
	Gossip(node string) fsm.GossipStatus
	// HasReached reports whether another node has lately connected to a storage.
	HasReached(storage string) bool
	// Progresses returns the progress of all runs.
	Progresses() []fsm.Progress
	// WrongClocks returns how far the clocks that disagree with the others are ahead, by node id.
	WrongClocks() map[string]time.Duration
}

// Cluster gives access to the replicated state and to the raft group of the managers.
type Cluster interface {
	Observer

	// Apply applies a command and returns when this manager's state includes it.
	Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error)
	// View returns the state, at least as fresh as requested.
	View(ctx context.Context, f fsm.Freshness) (*fsm.View, error)

	// IsRevoked reports whether another manager has said that the token with a hash is no longer valid, although
	// the state here still has it.
	IsRevoked(hash []byte) bool

	// Orders returns the orders for a node as soon as they differ from the version after, and at
	// the latest after wait. Passwords in them are decrypted.
	Orders(ctx context.Context, node string, after uint64, wait time.Duration) (fsm.Orders, error)
	// Seen records that a node has contacted this manager.
	Seen(node string)
	// RecordDiskFault records what a node reports about its disks.
	RecordDiskFault(node, fault string)
	// RecordProbe records whether a node could connect to a storage.
	RecordProbe(node string, p fsm.AddressProbe)
	// SetProgress records the progress of runs.
	SetProgress(progress []fsm.Progress)
	// Progress returns the progress of a run, if it is known.
	Progress(run string) (fsm.Progress, bool)
	// ProgressChanged returns a channel that is closed when any progress changes.
	ProgressChanged() <-chan struct{}
	// Tunnels returns the ids of the managers to which a node has an open tunnel.
	Tunnels(node string) []string

	// ListFolder asks a node to list a folder. It waits for the answer until ctx ends.
	ListFolder(ctx context.Context, node, path string) (fsm.FolderListing, error)
	// AnswerFolder delivers the answer of a node to the manager that waits for it.
	AnswerFolder(ctx context.Context, node string, a fsm.FolderAnswer) error

	// TryLogin returns how long a client in the network from must wait before it may try to log
	// in to the account; zero means that it may try now. The limit applies to all managers
	// together.
	TryLogin(ctx context.Context, account, from string) time.Duration
	// RecordLogin records whether a login attempt succeeded that TryLogin had allowed.
	RecordLogin(ctx context.Context, account, from string, ok bool)

	// GossipKey returns the key that encrypts this manager's gossip. The state contains the key
	// only after its first change.
	GossipKey() []byte
	// TransferLeadership transfers the leadership to a manager. If to is empty, the cluster
	// chooses one.
	TransferLeadership(ctx context.Context, to string) error
	// RemoveMember removes a manager from the raft group.
	RemoveMember(ctx context.Context, id string) error
	// SaveSnapshot returns a snapshot of the whole current state.
	SaveSnapshot(ctx context.Context) (io.ReadCloser, error)
	// RestoreSnapshot replaces the whole state on all managers.
	RestoreSnapshot(ctx context.Context, from io.Reader) error
}

// Leadership is the current leader, as this manager sees it.
type Leadership struct {
	Leader      string // id; empty if there is no leader
	LeaderName  string
	LeaderAPI   string        // host:port of its HTTPS API
	IsLeader    bool          // whether this manager leads
	LastContact time.Duration // time since the last contact with the leader
	Lags        bool          // the state here doesn't keep up with that of the others

	// These are only set without a leader.
	Electing bool   // the leader is gone so recently that an election may still end
	Relay    string // id of a manager that has a leader, which this manager doesn't reach
}

// Status is the status of the raft group, as this manager sees it.
type Status struct {
	Leadership
	Term             uint64
	CommitIndex      uint64
	AppliedIndex     uint64
	Members          []Member
	FailureTolerance int // how many more managers may fail
	Expected         int // number of managers that the configuration plans for; 0 if it names none

	InContact  int    // nodes that a manager has heard lately
	TurnedAway uint64 // connections of nodes, since the start
}

// Member is a manager in the raft group.
type Member struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Address string `json:"address"`
	Voter   bool   `json:"voter"`

	// It has the state, but no vote. It takes the vote of a voter that is removed or stays down
	Spare bool `json:"spare,omitempty"`

	// It answers the other managers, even if it is not healthy
	Running bool `json:"running,omitempty"`

	Healthy   bool   `json:"healthy"`
	LastIndex uint64 `json:"last_index"`

	// Its state differs from that of the answering manager at the same log index, so one of the two
	// is damaged
	Differs bool `json:"differs"`

	// Its state differs from that of most managers. It cannot lead and does not count towards the
	// failure tolerance
	Damaged bool `json:"damaged,omitempty"`

	// Disk resource that is exhausted, so that the manager accepts no changes
	Full string `json:"full,omitempty"`

	// Why the manager can't write to its disk, which hangs, is read-only or fails
	DiskFault string `json:"disk_fault,omitempty"`

	// Disk resource that is running low
	Low string `json:"low,omitempty"`

	// Free bytes on the disk of the data directory
	FreeBytes int64 `json:"free_bytes,omitempty"`

	// Free inodes on the disk of the data directory
	FreeFiles int64 `json:"free_files,omitempty"`

	// Problem with the manager's clock. Such a manager leads only if no other can
	Clock string `json:"clock,omitempty"`

	// A manager of another cluster answers at its address
	OtherCluster bool `json:"other_cluster,omitempty"`

	// Running managers to which it has no working link
	CutFrom []string `json:"cut_from,omitempty"`

	Silent bool `json:"-"` // it neither answers nor refuses connections, so it may run out of reach

	// Program version
	Version string `json:"version"`

	// Newest version of the stored formats that the program supports
	Understands int `json:"understands"`
}
