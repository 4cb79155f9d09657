package batching

import (
	"context"

	"github.com/hashicorp/raft"

	"bcm/cluster/rpc"
	"bcm/fsm"
)

// MaxBytes is the size at which a batch is full. Its last entry may exceed it.
const MaxBytes = 512 << 10

const (
	queueLength   = 1024 // entries that may wait for a batch
	entryOverhead = 64   // approximate size of an entry in bytes, in addition to its body
)

// Queue collects proposals into batches. It is safe for concurrent use.
type Queue struct {
	// queue has the proposals that are in no batch yet. Only Run receives from it, and Run passes
	// one batch at a time to send, so proposals keep their order.
	queue chan *Proposal

	// slots is a semaphore with one value for each batch in flight. While all slots are taken, the
	// next batch grows. So batches are small when the cluster is idle and large when it is busy.
	// Hold takes all slots to stop the queue.
	slots chan struct{}

	done <-chan struct{} // closed when the node begins to close
	send func(ctx context.Context, batch []*Proposal)
}

// Proposal is an entry on its way into the log or to the leader.
type Proposal struct {
	Entry fsm.Entry

	// resolved has room for one value, so Resolve doesn't block if the caller has given up.
	resolved chan outcome
}

type outcome struct {
	result fsm.Result
	err    error
}

// NewProposal returns an unresolved proposal of an entry.
func NewProposal(e fsm.Entry) *Proposal {
	return &Proposal{Entry: e, resolved: make(chan outcome, 1)}
}

// Resolve delivers the outcome to [Queue.Wait]. Call it once.
func (p *Proposal) Resolve(result fsm.Result, err error) { p.resolved <- outcome{result, err} }

// New returns a queue that has at most maxInFlight unanswered batches. send must resolve each
// proposal of a batch and call [Queue.ReleaseSlot] once. Closing done releases all waiting callers.
func New(done <-chan struct{}, maxInFlight int, send func(context.Context, []*Proposal)) *Queue {
	return &Queue{
		queue: make(chan *Proposal, queueLength),
		slots: make(chan struct{}, maxInFlight),
		done:  done,
		send:  send,
	}
}

// Put queues an entry. The entries of one caller keep their order.
func (q *Queue) Put(ctx context.Context, e fsm.Entry) (*Proposal, error) {
	p := NewProposal(e)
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
func (q *Queue) Wait(ctx context.Context, p *Proposal) (fsm.Result, error) {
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
func (p *Proposal) Size() int { return len(p.Entry.Body) + entryOverhead }

// Submit queues an entry and waits for its result.
func (q *Queue) Submit(ctx context.Context, e fsm.Entry) (fsm.Result, error) {
	p, err := q.Put(ctx, e)
	if err != nil {
		return fsm.Result{}, err
	}
	return q.Wait(ctx, p)
}

// ReleaseSlot allows the next batch to be sent.
func (q *Queue) ReleaseSlot() { <-q.slots }

// Run fills batches until ctx ends.
func (q *Queue) Run(ctx context.Context) {
	for {
		var batch []*Proposal
		select {
		case first := <-q.queue:
			batch = append(batch, first)
		case <-ctx.Done():
			return
		}

		batch, ok := q.fill(ctx, batch)
		if !ok {
			FailAll(batch, &rpc.LeaderError{Cause: raft.ErrRaftShutdown})
			return
		}

		q.send(ctx, batch)
	}
}

// fill adds queued entries to the batch until it may be sent.
func (q *Queue) fill(ctx context.Context, batch []*Proposal) ([]*Proposal, bool) {
	size := batch[0].Size()
	for {
		more := q.queue
		if size >= MaxBytes {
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
func (q *Queue) takeQueued(batch []*Proposal, size int) []*Proposal {
	for size < MaxBytes {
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
func (q *Queue) Hold(ctx context.Context) (release func(), err error) {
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

// FailAll resolves all proposals of a batch with the same error.
func FailAll(batch []*Proposal, err error) {
	for _, p := range batch {
		p.Resolve(fsm.Result{}, err)
	}
}
