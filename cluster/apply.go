package cluster

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/placement"
	"bcm/internal/backoff"
	"bcm/pki"
)

const (
	firstRetryPause = 2 * time.Millisecond
	maxRetryPause   = 100 * time.Millisecond

	maxEntryBytes   = 2 << 20
	maxUncommitted  = 2 // log records that may wait for their commit at once
	maxForwardCalls = 1 // concurrent calls to the leader; more would mean smaller, costlier batches
)

// Apply changes the state. It returns when a view of this node shows the change, whichever
// member leads. Without a leader it waits for one until ctx ends or, if ctx has no deadline,
// for [Config.Timeout]. Without a majority of managers it gives up after [electionGrace].
//
// The error is an [*fsm.Error]. The command itself may have been refused. With Unavailable or
// NoRoom, nothing was changed. With OutcomeUnknown, the change may have been made; it is safe
// to repeat it with the same request id. A change without a request id gets one before it is
// forwarded, so that retries between members cannot apply it twice.
func (n *Node) Apply(ctx context.Context, by string, cmd fsm.Command) (fsm.Result, error) {
	e, err := machine.NewEntry(ctx, by, cmd)
	if err != nil {
		return fsm.Result{}, err
	}

	ctx, cancel := n.withDefaultTimeout(ctx)
	defer cancel()

	if err := n.checkVersion(ctx, cmd); err != nil {
		return fsm.Result{}, err
	}

	return n.deliver(ctx, e)
}

// checkVersion refuses a command that the active format doesn't allow. The leader checks that too, but one with an
// older program could only say that it can't read the command.
func (n *Node) checkVersion(ctx context.Context, cmd fsm.Command) error {
	local := n.state.Now()
	if local.Version() == fsm.Version || n.isLeader() || machine.CheckVersion(local, cmd) == nil {
		return nil
	}

	latest, err := n.View(ctx, fsm.Linearizable())
	if err != nil {
		return cmp.Or(n.state.Now().CheckFormat(), err)
	}

	return machine.CheckVersion(latest, cmd)
}

// Report applies what a node reports, unless the state contains it already.
func (n *Node) Report(ctx context.Context, node string, cmd fsm.Command) error {
	n.Seen(node)
	v := n.state.Now()
	if machine.IsReported(v, node, cmd) {
		return nil
	}

	machine.ClearNewerFields(v, cmd)
	_, err := n.Apply(ctx, "node:"+node, cmd)
	return err
}

// deliver sends an entry to the leader and retries when the leader changes. Once an attempt
// has ended without an answer, the outcome stays unknown until a later attempt is answered.
func (n *Node) deliver(ctx context.Context, e fsm.Entry) (fsm.Result, error) {
	if err := n.store.CheckSpace(); err != nil {
		return fsm.Result{}, err // another member could apply it, but this one would never see the change
	}

	retry := backoff.New(firstRetryPause, maxRetryPause)
	unknown := false

	for {
		changed := n.leader.Changed()
		result, err := n.sendOnce(ctx, &e)
		var leaderErr *rpc.LeaderError
		if !errors.As(err, &leaderErr) {
			if unknown && fsm.CodeOf(err).NotDone() {
				return result, (&rpc.LeaderError{Cause: err, OutcomeUnknown: true}).AsFSMError()
			}
			return result, err
		}

		unknown = unknown || leaderErr.OutcomeUnknown
		if noMajority := n.noMajority(); noMajority != nil {
			if unknown {
				return result, (&rpc.LeaderError{Cause: noMajority, OutcomeUnknown: true}).AsFSMError()
			}
			return result, noMajority
		}

		repeatable := !unknown || e.ID != "" // without a request id, the change could be applied twice
		if ctx.Err() == nil && repeatable {
			waitUntil(ctx, changed, time.Now().Add(retry.Next()))
		}

		if ctx.Err() != nil || n.closed() || !repeatable {
			return fsm.Result{}, (&rpc.LeaderError{Cause: leaderErr.Cause, OutcomeUnknown: unknown}).AsFSMError()
		}
	}
}

// sendOnce sends the entry once, to the current leader.
func (n *Node) sendOnce(ctx context.Context, e *fsm.Entry) (fsm.Result, error) {
	if err := n.checkAside(); err != nil {
		return fsm.Result{}, err
	}
	if n.isLeader() {
		return n.propose(ctx, *e)
	}

	leader := n.leaderID()
	if leader == "" || leader == n.cfg.ID {
		return fsm.Result{}, &rpc.LeaderError{Cause: raft.ErrNotLeader}
	}
	if err := checkSize(*e); err != nil {
		return fsm.Result{}, err
	}

	addRequestID(e)
	return n.forwards.Submit(ctx, *e)
}

// untilLeaderChanges returns a context that also ends when another leader becomes known. A leader
// that was cut off neither answers nor refuses.
func (n *Node) untilLeaderChanges(ctx context.Context, leader string) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		for ctx.Err() == nil {
			changed := n.leader.Changed()
			now := n.leaderID()
			if now != "" && now != leader {
				cancel()
			}

			waitUntil(ctx, changed, time.Time{})
		}
	}()

	return ctx, cancel
}

// propose adds an entry to the log, as the leader, and waits for its result.
func (n *Node) propose(ctx context.Context, e fsm.Entry) (fsm.Result, error) {
	p, err := n.enqueue(ctx, e)
	if err != nil {
		return fsm.Result{}, err
	}
	return n.proposals.Wait(ctx, p)
}

// enqueue queues an entry for the log, as the leader.
func (n *Node) enqueue(ctx context.Context, e fsm.Entry) (*proposal, error) {
	if err := n.checkEntry(e); err != nil {
		return nil, err
	}
	return n.proposals.Put(ctx, e)
}

// proposeBatch writes a batch as one record of the log and delivers the results.
func (n *Node) proposeBatch(_ context.Context, batch []*proposal) {
	entries := make([]fsm.Entry, len(batch))
	for i, p := range batch {
		entries[i] = p.Entry
	}

	entries, done, err := n.stamp(entries)
	if err != nil {
		n.proposals.ReleaseSlot()
		failProposals(batch, err)
		return
	}

	data, err := fsm.EncodeBatch(entries)
	if err != nil {
		done(false)
		n.proposals.ReleaseSlot()
		failProposals(batch, fsm.Errorf(fsm.Internal, "entries cannot be encoded: %v", err))
		return
	}

	future := n.raft.Apply(data, n.cfg.Timeout)
	go func() {
		err := future.Error()
		done(err == nil)
		n.proposals.ReleaseSlot()
		if err != nil {
			failProposals(batch, applyError(err))
			return
		}

		switch r := future.Response().(type) {
		case machine.Outcomes:
			for i, p := range batch {
				p.Resolve(r.At(len(entries) - len(batch) + i))
			}
		case error:
			failProposals(batch, fsm.Errorf(fsm.Internal, "%v", r))
		default:
			failProposals(batch, fsm.Errorf(fsm.Internal, "the state answered with a %T", r))
		}
	}()
}

// addRequestID gives an entry a request id, so that it can be sent twice. Commands of nodes
// and plans need none, since they only apply to the state that they expect. Remembering
// their results would cost a lot of space.
func addRequestID(e *fsm.Entry) {
	class, _, _ := strings.Cut(e.By, ":")
	if e.ID != "" || class == "node" || class == "plan" {
		return
	}

	sum := sha256.Sum256(append([]byte(e.Kind), e.Body...))
	e.ID, e.Sum = pki.NewID(), sum[:16]
}

// checkEntry refuses an entry before it gets into the log, if it is unreadable or too large,
// if it names an object confusingly like another one, if it asks for a volume that no storage can
// take, or if the disk is almost full.
func (n *Node) checkEntry(e fsm.Entry) error {
	if err := checkSize(e); err != nil {
		return err
	}
	if err := n.store.CheckSpace(); err != nil {
		return err
	}
	if !machine.IsKnownKind(e.Kind) {
		return fsm.Errorf(fsm.Invalid, "the leader does not know changes of kind %q; upgrade it", e.Kind)
	}

	cmd, err := decodeFromLog(e)
	if err != nil {
		return err
	}

	v := n.state.Now()
	if err := machine.CheckVersion(v, cmd); err != nil {
		return err
	}

	if c, ok := cmd.(*command.RequestVolume); ok {
		return placement.CheckVolumeRequest(v, c.Backup, c.Full)
	}

	return machine.CheckLookalikeName(v, cmd)
}

func checkSize(e fsm.Entry) error {
	if len(e.Body) > maxEntryBytes {
		return fsm.Errorf(fsm.Invalid, "a change of %d bytes is too large; %d are allowed", len(e.Body), maxEntryBytes)
	}
	return nil
}

// decodeFromLog returns the command of an entry. It refuses an entry that cannot be decoded from
// the log again, e.g. because its body has the wrong type or is nested too deeply. Such an
// entry would stop every member, and again after each restart.
func decodeFromLog(e fsm.Entry) (fsm.Command, error) {
	data, err := fsm.EncodeBatch([]fsm.Entry{e})
	if err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "%s cannot be encoded: %v", e.Kind, err)
	}

	decoded, err := fsm.DecodeBatch(data)
	if err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "%s: %v", e.Kind, err)
	}

	cmd, err := machine.DecodeCommand(decoded[0])
	if err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "%v", err)
	}

	return cmd, nil
}

// leaderID returns the id of the leader as far as this node knows, or "".
func (n *Node) leaderID() string {
	if n.standsAside() {
		return ""
	}

	_, id := n.raft.LeaderWithID()
	return string(id)
}
