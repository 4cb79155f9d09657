package cluster

import (
	"context"

	"github.com/hashicorp/raft"

	"bcm/cluster/rpc"
	"bcm/fsm"
)

const (
	maxBytes        = 512 << 10 // bytes of entries in one log record
	maxEntry        = 2 << 20   // bytes of one entry
	maxUncommitted  = 2         // records waiting to be committed
	maxForwardCalls = 1         // calls waiting for the leader; more calls would carry fewer entries each and cost more
	queueLength     = 1024      // entries waiting for a record or a call
	entryOverhead   = 64        // approximate overhead of an entry in bytes, in addition to its body
)

// batches combines entries that are proposed at the same time. The leader writes them as one
// log record, since each record costs a disk sync and a round trip to the followers, however
// much it contains. A follower sends them to the leader in one call.
type batches struct {
	queue chan *proposal
	slots chan struct{}
	done  <-chan struct{}                              // closed when the node begins to close
	send  func(ctx context.Context, batch []*proposal) // answers the batch, then calls free
}

// proposal is an entry on its way into the log or to the leader.
type proposal struct {
	entry  fsm.Entry
	answer chan answer // has room for the one answer
}

type answer struct {
	result fsm.Result
	err    error
}

func newBatches(done <-chan struct{}, atOnce int, send func(context.Context, []*proposal)) *batches {
	return &batches{
		queue: make(chan *proposal, queueLength),
		slots: make(chan struct{}, atOnce),
		done:  done,
		send:  send,
	}
}

// put queues an entry. The entries of one caller keep their order.
func (b *batches) put(ctx context.Context, e fsm.Entry) (*proposal, error) {
	p := &proposal{entry: e, answer: make(chan answer, 1)}
	select {
	case b.queue <- p:
		return p, nil
	case <-b.done:
		return nil, &rpc.LeaderError{Cause: raft.ErrRaftShutdown}
	case <-ctx.Done():
		return nil, fsm.Errorf(fsm.Unavailable, "too many changes are waiting: nothing was changed")
	}
}

// wait returns the result of a proposal.
func (b *batches) wait(ctx context.Context, p *proposal) (fsm.Result, error) {
	select {
	case a := <-p.answer:
		return a.result, a.err
	case <-b.done:
		return fsm.Result{}, &rpc.LeaderError{Cause: raft.ErrRaftShutdown, Unknown: true}
	case <-ctx.Done():
		return fsm.Result{}, &rpc.LeaderError{Cause: ctx.Err(), Unknown: true}
	}
}

func (p *proposal) size() int { return len(p.entry.Body) + entryOverhead }

// submit queues an entry and waits for its result.
func (b *batches) submit(ctx context.Context, e fsm.Entry) (fsm.Result, error) {
	p, err := b.put(ctx, e)
	if err != nil {
		return fsm.Result{}, err
	}
	return b.wait(ctx, p)
}

// releaseSlot allows the next batch to be sent.
func (b *batches) releaseSlot() { <-b.slots }

// run fills batches until ctx ends.
func (b *batches) run(ctx context.Context) {
	for {
		var batch []*proposal
		select {
		case first := <-b.queue:
			batch = append(batch, first)
		case <-ctx.Done():
			return
		}

		batch, ok := b.fill(ctx, batch)
		if !ok {
			failAll(batch, &rpc.LeaderError{Cause: raft.ErrRaftShutdown})
			return
		}

		b.send(ctx, batch)
	}
}

// fill adds queued entries to the batch until it may be sent.
func (b *batches) fill(ctx context.Context, batch []*proposal) ([]*proposal, bool) {
	size := batch[0].size()
	for {
		more := b.queue
		if size >= maxBytes {
			more = nil
		}

		select {
		case p := <-more:
			batch, size = append(batch, p), size+p.size()
		case b.slots <- struct{}{}:
			return b.takeQueued(batch, size), true
		case <-ctx.Done():
			return batch, false
		}
	}
}

// takeQueued adds the entries that are queued at this moment.
func (b *batches) takeQueued(batch []*proposal, size int) []*proposal {
	for size < maxBytes {
		select {
		case p := <-b.queue:
			batch, size = append(batch, p), size+p.size()
		default:
			return batch
		}
	}

	return batch
}

// hold stops new batches until release is called. It returns once all earlier ones are
// answered, or with an error if ctx ends first.
func (b *batches) hold(ctx context.Context) (release func(), err error) {
	held := 0
	release = func() {
		for range held {
			b.releaseSlot()
		}
	}

	for held < cap(b.slots) {
		select {
		case b.slots <- struct{}{}:
			held++
		case <-ctx.Done():
			release()
			return nil, ctx.Err()
		}
	}

	return release, nil
}

func failAll(batch []*proposal, err error) {
	for _, p := range batch {
		p.answer <- answer{err: err}
	}
}
