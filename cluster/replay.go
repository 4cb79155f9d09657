package cluster

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"bcm/fsm"
	"bcm/fsm/machine"
)

// replayFSM is the state machine that raft uses. After a start, raft does not apply the log
// until there is a leader, so a manager without the others would have no state to show.
// Therefore replayFSM applies the entries again that were applied before, and skips them when
// raft reaches them.
type replayFSM struct {
	*machine.FSM

	// mu serialises raft's goroutine and the caller of Replay. It is held while entries are
	// applied, so that each entry is applied once, and in order.
	mu          sync.Mutex
	replayedTo  uint64 // last entry that was replayed before raft reached it
	raftReached uint64 // last entry that raft has reached

	// wasRaised is set while the log after the last snapshot contains an upgrade of the format, and thus old entries.
	wasRaised atomic.Bool
}

// apply applies records, and notes whether they raise the format.
func (r *replayFSM) apply(records []*raft.Log) []any {
	before := r.Now()
	answers := r.FSM.ApplyBatch(records)
	if before.Settings.Len() > 0 && r.Now().Version() > before.Version() {
		r.wasRaised.Store(true)
	}

	return answers
}

// Apply implements [raft.FSM].
func (r *replayFSM) Apply(record *raft.Log) any { return r.ApplyBatch([]*raft.Log{record})[0] }

// ApplyBatch implements [raft.BatchingFSM].
func (r *replayFSM) ApplyBatch(records []*raft.Log) []any {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.raftReached = records[len(records)-1].Index
	known := 0
	for known < len(records) && records[known].Index <= r.replayedTo {
		known++
	}

	answers := make([]any, known, len(records)) // nobody waits for the results of replayed entries
	if known == len(records) {
		return answers
	}

	return append(answers, r.apply(records[known:])...)
}

// Snapshot implements [raft.FSM]. Raft assumes that a snapshot ends with the last entry that
// raft has reached, so there is none before raft has caught up.
func (r *replayFSM) Snapshot() (raft.FSMSnapshot, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.raftReached < r.replayedTo {
		return nil, raft.ErrNothingNewToSnapshot
	}

	r.wasRaised.Store(false)
	return r.FSM.Snapshot()
}

// Restore implements [raft.FSM].
func (r *replayFSM) Restore(from io.ReadCloser) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.replayedTo = 0
	return r.FSM.Restore(from)
}

// Replay applies entries before raft reaches them. It returns false once raft is ahead,
// through entries or a snapshot.
func (r *replayFSM) Replay(records []*raft.Log) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	if len(records) == 0 {
		return true
	}
	if r.raftReached > r.replayedTo || records[0].Index <= r.Now().Index {
		return false
	}

	r.apply(records)
	r.replayedTo = records[len(records)-1].Index
	return true
}

// replayApplied replays the entries that this member had applied before its last start.
func (n *Node) replayApplied(last uint64) {
	for index := n.state.Now().Index + 1; index <= last; {
		var records []*raft.Log
		for ; index <= last && len(records) < maxAppendEntries; index++ {
			var record raft.Log
			if n.store.GetLog(index, &record) != nil {
				last = index - 1 // replaced by a snapshot
				break
			}

			if record.Type == raft.LogCommand || record.Type == raft.LogConfiguration { // raft passes on the same types
				records = append(records, &record)
			}
		}

		n.store.CountReplayed(records)
		if !n.raftFSM.Replay(records) {
			n.awaitRaft(last)
			index = last + 1
		}
		if n.closed() {
			return
		}
	}

	close(n.replayed)
}

// awaitRaft waits until raft has applied an entry, or the member is closed.
func (n *Node) awaitRaft(index uint64) {
	for v := n.state.Now(); v.Index < index && !n.closed(); v = n.state.Now() {
		select {
		case <-v.Stale():
		case <-n.done:
		}
	}
}

func (n *Node) isReplaying() bool {
	select {
	case <-n.replayed:
		return false
	default:
		return true
	}
}

// replayWait is how long a request waits for the replay.
const replayWait = 5 * time.Second

// awaitReplay keeps readers from a state that may accept revoked tokens. Only HTTP requests get a timeout, so that
// their senders learn the reason and try another manager. The manager's own parts would stop without a state.
func (n *Node) awaitReplay(ctx context.Context) error {
	if !n.isReplaying() {
		return nil
	}

	if ctx.Value(http.ServerContextKey) != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, replayWait)
		defer cancel()
	}

	select {
	case <-n.replayed:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", errReplaying, ctx.Err())
	case <-n.done:
		return errReplaying
	}
}

var errReplaying = fsm.Errorf(fsm.Unavailable, "this manager has not yet read its log after its start; try again")
