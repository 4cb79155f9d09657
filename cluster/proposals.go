package cluster

import (
	"context"

	"github.com/hashicorp/raft"

	"bcm/cluster/rpc"
	"bcm/fsm"
)

// Entries that are proposed at the same time are combined into a batch.
//
// The leader writes a batch as one record of the log, since each record costs a disk sync and a
// round trip to the followers, however much it contains. A follower sends a batch to the leader in
// one call.

// maxBatchBytes is the size at which a batch is full. Its last entry may exceed it.
const maxBatchBytes = 512 << 10

const (
	queueLength   = 1024 // entries that may wait for a batch
	entryOverhead = 64   // approximate size of an entry in bytes, in addition to its body
)

// proposalQueue collects proposals into batches. It is safe for concurrent use.
type proposalQueue struct {
	// queue has the proposals that are in no batch yet. Only Run receives from it, and Run passes
	// one batch at a time to send, so proposals keep their order.
	queue chan *proposal

	// slots is a semaphore with one value for each batch in flight. While all slots are taken, the
	// next batch grows. So batches are small when the cluster is idle and large when it is busy.
	// Hold takes all slots to stop the queue.
	slots chan struct{}

	done <-chan struct{} // closed when the node begins to close
	send func(ctx context.Context, batch []*proposal)
}

// proposal is an entry on its way into the log or to the leader.
type proposal struct {
	Entry fsm.Entry

	// resolved has room for one value, so Resolve doesn't block if the caller has given up.
	resolved chan outcome
}

type outcome struct {
	result fsm.Result
	err    error
}

// newProposal returns an unresolved proposal of an entry.
func newProposal(e fsm.Entry) *proposal {
	return &proposal{Entry: e, resolved: make(chan outcome, 1)}
}

// Resolve delivers the outcome to [proposalQueue.Wait]. Call it once.
func (p *proposal) Resolve(result fsm.Result, err error) { p.resolved <- outcome{result, err} }

// newProposalQueue returns a queue that has at most maxInFlight unanswered batches. send must resolve each
// proposal of a batch and call [proposalQueue.ReleaseSlot] once. Closing done releases all waiting callers.
func newProposalQueue(done <-chan struct{}, maxInFlight int, send func(context.Context, []*proposal)) *proposalQueue {
	return &proposalQueue{
		queue: make(chan *proposal, queueLength),
		slots: make(chan struct{}, maxInFlight),
		done:  done,
		send:  send,
	}
}

// Put queues an entry. The entries of one caller keep their order.
func (q *proposalQueue) Put(ctx context.Context, e fsm.Entry) (*proposal, error) {
	p := newProposal(e)
	select {
	case q.queue <- p:
		return p, nil
	case <-q.done:
		return nil, &rpc.LeaderError{Cause: raft.ErrRaftShutdown}
	case <-ctx.Done():
		return nil, fsm.Errorf(fsm.Unavailable, "too many changes are waiting: nothing was changed")
	}
}

// Wait returns the result of a proposal.
func (q *proposalQueue) Wait(ctx context.Context, p *proposal) (fsm.Result, error) {
	select {
	case a := <-p.resolved:
		return a.result, a.err
	case <-q.done:
		return fsm.Result{}, &rpc.LeaderError{Cause: raft.ErrRaftShutdown, OutcomeUnknown: true}
	case <-ctx.Done():
		return fsm.Result{}, &rpc.LeaderError{Cause: ctx.Err(), OutcomeUnknown: true}
	}
}

// Size returns the approximate number of bytes that the entry adds to a batch.
func (p *proposal) Size() int { return len(p.Entry.Body) + entryOverhead }

// Submit queues an entry and waits for its result.
func (q *proposalQueue) Submit(ctx context.Context, e fsm.Entry) (fsm.Result, error) {
	p, err := q.Put(ctx, e)
	if err != nil {
		return fsm.Result{}, err
	}
	return q.Wait(ctx, p)
}

// ReleaseSlot allows the next batch to be sent.
func (q *proposalQueue) ReleaseSlot() { <-q.slots }

// Run fills batches until ctx ends.
func (q *proposalQueue) Run(ctx context.Context) {
	for {
		var batch []*proposal
		select {
		case first := <-q.queue:
			batch = append(batch, first)
		case <-ctx.Done():
			return
		}

		batch, ok := q.fill(ctx, batch)
		if !ok {
			failProposals(batch, &rpc.LeaderError{Cause: raft.ErrRaftShutdown})
			return
		}

		q.send(ctx, batch)
	}
}

// fill adds queued entries to the batch until it may be sent.
func (q *proposalQueue) fill(ctx context.Context, batch []*proposal) ([]*proposal, bool) {
	size := batch[0].Size()
	for {
		more := q.queue
		if size >= maxBatchBytes {
			more = nil
		}

		select {
		case p := <-more:
			batch, size = append(batch, p), size+p.Size()
		case q.slots <- struct{}{}:
			return q.takeQueued(batch, size), true
		case <-ctx.Done():
			return batch, false
		}
	}
}

// takeQueued adds the entries that are queued at this moment.
func (q *proposalQueue) takeQueued(batch []*proposal, size int) []*proposal {
	for size < maxBatchBytes {
		select {
		case p := <-q.queue:
			batch, size = append(batch, p), size+p.Size()
		default:
			return batch
		}
	}

	return batch
}

// Hold stops new batches until release is called. It returns once all earlier ones are
// answered, or with an error if ctx ends first.
func (q *proposalQueue) Hold(ctx context.Context) (release func(), err error) {
	held := 0
	release = func() {
		for range held {
			q.ReleaseSlot()
		}
	}

	for held < cap(q.slots) {
		select {
		case q.slots <- struct{}{}:
			held++
		case <-ctx.Done():
			release()
			return nil, ctx.Err()
		}
	}

	return release, nil
}

// failProposals resolves all proposals of a batch with the same error.
func failProposals(batch []*proposal, err error) {
	for _, p := range batch {
		p.Resolve(fsm.Result{}, err)
	}
}
