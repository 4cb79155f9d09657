package members

import (
	"time"

	"bcm/cluster/heartbeat"
	"bcm/cluster/raftstore"
)

// Disk describes the disk of the leader. [raftstore.Store] implements it.
type Disk interface {
	CheckSpace() error
	DiskState() raftstore.DiskState
}

// Config is what a [Reconciler] needs to know about the leader.
type Config struct {
	ID          string        // node id of the leader
	NodeTimeout time.Duration // a node without contact for so long is offline
	StableFor   time.Duration // a new manager must keep up for so long before it gets a vote
	Heartbeats  *heartbeat.State
	Disk        Disk
	// WrongClocks returns how far the wrong clocks are ahead, by node id. It may be nil.
	WrongClocks func() map[string]time.Duration
}

// Reconciler compares raft's configuration and the status of nodes with the state and the last
// contacts. Its own state is not replicated, because the next leader can rebuild it. A Reconciler
// belongs to one term and one goroutine, so it has no lock.
type Reconciler struct {
	Config

	termStart      time.Time            // the timeout of a node without any contact starts here
	keepingUpSince map[string]time.Time // of non-voters, by id
	departures     map[string]departure // of nodes that have left, by id
	removals       map[string]removal   // removed managers that are still in the group, by id
}

// NewReconciler returns the reconciler for a term that began at termStart.
func NewReconciler(cfg Config, termStart time.Time) *Reconciler {
	if cfg.WrongClocks == nil {
		cfg.WrongClocks = func() map[string]time.Duration { return nil }
	}

	return &Reconciler{
		Config:         cfg,
		termStart:      termStart,
		keepingUpSince: map[string]time.Time{},
		departures:     map[string]departure{},
		removals:       map[string]removal{},
	}
}
