package readahead

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"bcm/agent/backup/spool"
)

const (
	// maxWindow holds about three packs, so that each stripe has work while the pack of another one is read.
	maxWindow = 64 << 20 // for each volume
	minWindow = 2 << 20  // when other queues have taken the memory

	maxBatch       = 8 << 20 // bytes among which neighbours are joined
	maxBatchPieces = 4096
	minPieceCost   = 1 << 10 // bytes with which a tiny piece counts
)

// busyQueues is the number of queues that share the spool now.
var busyQueues atomic.Int64

// Range is a part of a pack.
type Range struct {
	Pack           string
	Offset, Length int64
}

func (r Range) end() int64  { return r.Offset + r.Length }
func (r Range) cost() int64 { return max(r.Length, minPieceCost) }

// Source is where a queue gets its data.
type Source struct {
	Fetch    func(context.Context, Range, *spool.Buffer) (volume string, err error)
	Volumes  int    // that have the packs; at least 1
	SpoolDir string // may be empty
}

// Growth is the factor by which a window grows with the bytes that are read.
type Growth float64

// The kinds of readers.
const (
	ToTheEnd Growth = 16
	MayStop  Growth = 0.5
)

// Queue reads ranges ahead. It is safe for concurrent use.
type Queue struct {
	source Source
	growth Growth
	ctx    context.Context //nolint:containedctx // its requests outlive the calls that start them
	cancel context.CancelFunc

	mu          sync.Mutex
	window      int64
	waiting     []*Piece // in the order of reading; some may have left
	waitingCost int64
	heldCost    int64 // of the requests
	requests    map[*request]bool
	pending     []*request // not started yet
	running     int
	lanes       map[string]lane   // by volume
	volumeOf    map[string]string // by pack
}

// Piece is a range in a queue. It must be read or skipped.
type Piece struct {
	Range
	queue   *Queue
	request *request // nil while it waits
	ended   bool
}

// NewQueue returns an empty queue, which must be closed.
func NewQueue(ctx context.Context, source Source, growth Growth) *Queue {
	q := &Queue{source: source, growth: growth, requests: map[*request]bool{}}
	q.ctx, q.cancel = context.WithCancel(ctx)
	q.lanes, q.volumeOf = map[string]lane{}, map[string]string{}
	if source.Volumes == 1 || !spool.HasRoom(source.SpoolDir) {
		q.source.SpoolDir = ""
	}

	return q
}

// Add appends a range.
func (q *Queue) Add(r Range) *Piece {
	q.mu.Lock()
	defer q.mu.Unlock()

	p := &Piece{Range: r, queue: q}
	q.waiting = append(q.waiting, p)
	q.waitingCost += r.cost()
	return p
}

// Len returns about how many ranges wait.
func (q *Queue) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()

	return len(q.waiting)
}

// WantsMore reports whether the queue has too few ranges for its window.
func (q *Queue) WantsMore() bool {
	q.mu.Lock()
	defer q.mu.Unlock()

	return q.waitingCost+q.heldCost < 2*q.window
}

// Read fills data, which has the length of the piece. A failure may concern only a neighbour of the piece.
func (p *Piece) Read(ctx context.Context, data []byte) error {
	defer p.release(float64(p.queue.growth))

	r := p.queue.demand(p)
	select {
	case <-r.done:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if r.err != nil {
		return r.err
	}

	_, err := r.buffer.ReadAt(data, p.Offset-r.Offset)
	return err
}

// Skip gives up a piece, unless it was read. p may be nil.
func (p *Piece) Skip() {
	if p != nil {
		p.release(-1)
	}
}

func (p *Piece) release(growth float64) {
	q := p.queue
	q.mu.Lock()
	defer q.mu.Unlock()

	if p.ended {
		return
	}

	p.ended = true
	q.window = min(max(q.window+int64(growth*float64(p.cost())), 0), maxWindow*int64(q.source.Volumes))
	if p.request == nil {
		q.waitingCost -= p.cost()
		q.trimWaiting()
	} else {
		p.request.readers--
		q.freeIfUnused(p.request)
	}
}

func (q *Queue) trimWaiting() {
	for len(q.waiting) > 0 && (q.waiting[0].ended || q.waiting[0].request != nil) {
		q.waiting[0], q.waiting = nil, q.waiting[1:]
	}
}

// demand fills the window, and returns the request for a piece. A piece beyond the window gets one too, so that
// no reader waits for another.
func (q *Queue) demand(p *Piece) *request {
	q.mu.Lock()
	defer q.mu.Unlock()

	for len(q.waiting) > 0 {
		limit := q.limit()
		size := min(limit/4, maxBatch)
		if q.heldCost+max(size, q.waiting[0].cost()) > limit {
			break
		}

		q.admit(q.nextBatch(size))
	}
	if p.request == nil {
		q.admit([]*Piece{p})
	}

	q.startRequests()
	return p.request
}

// limit returns the part of the window for which the spool has room.
func (q *Queue) limit() int64 {
	queues := max(busyQueues.Load(), 1)
	room := min(spool.Memory*2/3, spool.Memory/queues, q.heldCost+spool.FreeMemory())
	if q.source.SpoolDir != "" {
		room = maxWindow * int64(q.source.Volumes) / queues
	}

	return min(q.window, max(room, minWindow))
}

func (q *Queue) nextBatch(size int64) (batch []*Piece) {
	for _, p := range q.waiting {
		if p.ended || p.request != nil {
			continue
		}

		size -= p.cost()
		if len(batch) > 0 && size < 0 || len(batch) == maxBatchPieces {
			break
		}
		batch = append(batch, p)
	}

	return batch
}

// Close ends all downloads. No piece may be read during or after the call.
func (q *Queue) Close() {
	q.cancel()
	q.mu.Lock()
	defer q.mu.Unlock()

	for r := range q.requests {
		r.readers = 0
		q.freeIfUnused(r)
	}
}

func (q *Queue) freeIfUnused(r *request) {
	if r.readers > 0 || r.isRunning || !q.requests[r] {
		return
	}

	q.pending = slices.DeleteFunc(q.pending, func(other *request) bool { return other == r })
	q.heldCost -= r.cost
	r.buffer.Free()
	if delete(q.requests, r); len(q.requests) == 0 {
		busyQueues.Add(-1)
	}
}
