package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/raftstore"
	"bcm/cluster/rpc"
	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/backoff"
	"bcm/internal/logdedup"
)

const (
	maxAppendEntries = 128 // entries in one message of raft; package transport also limits their size

	// raftLogRepeatEvery is how often a recurring message of raft is logged. Without a majority,
	// raft repeats the same five lines with each election.
	raftLogRepeatEvery = 6 * time.Hour

	// commitTimeout is how soon followers learn of a commit if the leader sends nothing else, and
	// no response carries it (see [commit]). Raft takes up to twice as long, and sends a message to
	// each follower every time.
	commitTimeout = 50 * time.Millisecond
)

// openRaft starts raft on the member's files and port.
func (n *Node) openRaft() (err error) {
	defer raftstore.RecoverAsDamage(&err, n.cfg.DataDir) // raft panics on logs with gaps

	log := logdedup.NewLogger(n.log.Named("raft"), raftLogRepeatEvery, "peer", "target", "server-id", "command", "from")
	n.raftTransport = transport.NewRaft(n.port, n.cfg.ID, n.store.Intercept, log)
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(n.cfg.ID)
	c.HeartbeatTimeout = n.cfg.HeartbeatTimeout
	c.ElectionTimeout = n.cfg.ElectionTimeout
	c.LeaderLeaseTimeout = n.cfg.LeaderLease
	c.CommitTimeout = commitTimeout
	c.MaxAppendEntries = maxAppendEntries
	c.SnapshotInterval = n.cfg.SnapshotInterval
	c.SnapshotThreshold = n.cfg.SnapshotThreshold
	c.TrailingLogs = n.cfg.TrailingLogs
	c.PreVoteDisabled = false // a member that was cut off must not raise the term
	c.ShutdownOnRemove = false
	c.NoLegacyTelemetry = true

	c.Logger = log
	n.raftTransport.SetMuted(true) // to admit a peer, the port asks n.raft who votes
	defer n.raftTransport.SetMuted(false)

	if n.raft, err = raft.NewRaft(c, n.raftFSM, n.store.Log(), n.store, n.store.Snapshots(),
		n.raftTransport); err != nil {
		return fmt.Errorf("%w: %w", raftstore.ErrDamaged, err)
	}

	n.store.RaftStarted()
	if applied, err := n.store.Applied(); err == nil { // after an error, the member is about to stop
		n.replaying.Go(func() { n.replayApplied(applied) })
	}

	return nil
}

// applyError converts an error of raft's Apply.
func applyError(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrEnqueueTimeout),
		errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return &rpc.LeaderError{Cause: err} // the entry is not in the log
	case errors.Is(err, raft.ErrAbortedByRestore):
		return fsm.Errorf(fsm.Unavailable, "the state was replaced by a snapshot in the meantime: nothing was changed")
	case fsm.CodeOf(err) == fsm.NoRoom:
		return err
	default: // leadership lost, shut down or storage failed: other members may have the entry
		return &rpc.LeaderError{Cause: err, OutcomeUnknown: true}
	}
}

const (
	logSizeCheckEvery = time.Second // how often the size of the log is checked
	// maxThresholdFactor limits the interval between snapshots when they are large, as a multiple
	// of [Config.SnapshotThreshold]. A restart applies all of these entries again.
	maxThresholdFactor = 4
)

// tuneRaft adapts raft's snapshots to the state, and takes one when the log has grown by enough bytes. Raft
// itself takes snapshots after a number of entries, however large they are. An upgrade of the format causes one too,
// so that later starts replay no old entries.
func (n *Node) tuneRaft(ctx context.Context) {
	for ctx.Err() == nil {
		_ = backoff.Sleep(ctx, logSizeCheckEvery)

		// One reading decides both whether to take a snapshot and how much of the log it may keep.
		entries, bytes := n.store.Growth()
		if want := n.snapshotSettings(entries, bytes); want != n.raft.ReloadableConfig() {
			if err := n.raft.ReloadConfig(want); err != nil {
				n.log.Error("cannot change the snapshot settings of raft", "error", err)
			}
		}

		isDue := bytes >= n.snapshotAfter() || n.raftFSM.wasRaised.Load()
		if !isDue || ctx.Err() != nil {
			continue
		}

		if err := n.takeSnapshot(); err != nil {
			n.log.Warn("cannot take a snapshot to compact the log; trying again later", "error", err)
			_ = backoff.Sleep(ctx, n.cfg.SnapshotInterval)
		}
	}
}

func (n *Node) takeSnapshot() error {
	err := n.await(n.raft.Snapshot())
	if errors.Is(err, raft.ErrNothingNewToSnapshot) || errors.Is(err, raft.ErrRaftShutdown) {
		return nil
	}

	return err
}

// snapshotAtStop saves the state of a member that stops in an orderly way. The next start may be that of a newer
// release, which then has no old entries to replay. The log has the same data, so a failure loses nothing.
func (n *Node) snapshotAtStop() {
	const limit = 10 * time.Second // the disk may hang

	done := make(chan error, 1)
	go func() { done <- n.takeSnapshot() }()

	select {
	case err := <-done:
		if err != nil {
			n.log.Info("stopping without a snapshot", "reason", err)
		}
	case <-time.After(limit):
		n.log.Info("stopping without a snapshot", "reason", "it takes too long")
	}
}

// snapshotAfter returns that growth. After a start, a byte of the log takes far longer to read than one of a
// snapshot, so a small state gets its snapshots earlier.
func (n *Node) snapshotAfter() int64 {
	return min(max(n.store.SnapshotSize()/4, 8<<20), n.cfg.SnapshotBytes)
}

// snapshotSettings returns after how many entries raft takes a snapshot, and how many it then keeps
// in the log. The larger the last snapshot was, the longer the interval. The kept entries are
// also limited to [Config.SnapshotBytes], if the log has grown by more than that.
func (n *Node) snapshotSettings(entries, bytes int64) raft.ReloadableConfig {
	rules := n.raft.ReloadableConfig()
	times := min(max(n.store.SnapshotSize()/n.cfg.SnapshotBytes, 1), maxThresholdFactor)
	rules.SnapshotThreshold = uint64(times) * n.cfg.SnapshotThreshold
	rules.TrailingLogs = n.cfg.TrailingLogs
	if bytes >= n.cfg.SnapshotBytes {
		fitting := float64(entries) * float64(n.cfg.SnapshotBytes) / float64(bytes)
		rules.TrailingLogs = min(rules.TrailingLogs, uint64(fitting))
	}

	return rules
}

// saveAppliedIndex stores the index of the state, if it has changed.
func (n *Node) saveAppliedIndex() {
	index := n.state.Now().Index
	if index > n.savedIndex.Load() && n.store.SetApplied(index) == nil {
		n.savedIndex.Store(index)
	}
}

// Bootstrap creates the cluster, with this member as the only one. Call it once in the life of a
// cluster, and only on request: a member with an empty log may have lost it. The error has code
// Conflict if there is a log already. A log without the cluster's identity does not count, since
// the first attempt may have been interrupted. The node must be running.
func (n *Node) Bootstrap(ctx context.Context, first command.InitCluster) error {
	if first.Cluster != n.cfg.Cluster || first.Manager.ID != n.cfg.ID {
		return fsm.Errorf(fsm.Invalid,
			"cannot create cluster %s with manager %s here: this is manager %s of cluster %s",
			first.Cluster, first.Manager.ID, n.cfg.ID, n.cfg.Cluster)
	}

	self := raft.Server{
		Suffrage: raft.Voter,
		ID:       raft.ServerID(n.cfg.ID),
		Address:  raft.ServerAddress(n.cfg.ID),
	}

	err := n.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{self}}).Error()
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return err
	}
	if n.state.Now().Setting(fsm.ClusterID) != nil {
		return fsm.Errorf(fsm.Conflict, "this member already belongs to a cluster")
	}

	ctx, cancel := n.withDefaultTimeout(ctx)
	defer cancel()

	_, err = n.Apply(ctx, "system:bootstrap", &first)
	return err
}
