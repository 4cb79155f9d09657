package readahead

import (
	"cmp"
	"slices"
	"strings"

	"bcm/agent/backup/spool"
	"bcm/internal/panics"
)

const (
	maxRequest = 4 << 20 // bytes of joined pieces; a bucket rounds each request up to whole blocks
	gapShare   = 6       // for so many wanted bytes, one more is fetched to save requests

	// If the whole window were requested at once, it would arrive at once, and the connection would then be idle.
	maxRunningBytes = 12 << 20 // for each volume
	maxRunning      = 32

	maxKnownPacks = 1 << 14
)

// request is the download of neighbouring pieces.
type request struct {
	Range
	cost   int64
	buffer *spool.Buffer
	done   chan struct{}
	err    error

	// Protected by the lock of the queue.
	readers   int
	isRunning bool
}

// lane counts the running requests to one volume.
type lane struct{ count, bytes int64 }

// admit makes the requests for some waiting pieces, in the order in which they are needed.
func (q *Queue) admit(batch []*Piece) {
	if len(q.requests) == 0 {
		busyQueues.Add(1)
	}

	join(slices.Clone(batch))
	for _, p := range batch {
		q.waitingCost -= p.cost()
		r := p.request
		if q.requests[r] {
			continue
		}
		if r.buffer = spool.New(r.Length, q.source.SpoolDir); r.buffer == nil {
			r.buffer = spool.InMemory(r.Length)
		}

		q.requests[r], q.pending = true, append(q.pending, r)
		q.heldCost += r.cost
	}

	q.trimWaiting()
}

// join gives each piece a request. It closes the smallest gaps first.
func join(pieces []*Piece) {
	slices.SortFunc(pieces, func(a, b *Piece) int {
		return cmp.Or(strings.Compare(a.Pack, b.Pack), cmp.Compare(a.Offset, b.Offset))
	})

	var allowance int64
	var neighbours []int
	for i, p := range pieces {
		allowance += p.cost() / gapShare
		if i > 0 && p.Pack == pieces[i-1].Pack {
			neighbours = append(neighbours, i)
		}
	}

	gap := func(i int) int64 { return max(pieces[i].Offset-pieces[i-1].end(), 0) }
	slices.SortStableFunc(neighbours, func(a, b int) int { return cmp.Compare(gap(a), gap(b)) })
	joins := make([]bool, len(pieces))
	for _, i := range neighbours {
		allowance -= gap(i)
		joins[i] = allowance >= 0
	}

	var r *request
	for i, p := range pieces {
		if !joins[i] || p.end()-r.Offset > max(maxRequest, r.Length) {
			r = &request{Range: p.Range, done: make(chan struct{})}
		}

		r.Length = max(r.Length, p.end()-r.Offset)
		r.cost += p.cost()
		r.readers++
		p.request = r
	}
}

// startRequests starts the first requests for each volume. A pack gets a single one until its volume is known.
func (q *Queue) startRequests() {
	for i := 0; i < len(q.pending) && q.running < maxRunning*q.source.Volumes; {
		r := q.pending[i]
		volume, most := q.volumeOf[r.Pack], int64(maxRunning)
		if volume == "" && q.source.Volumes > 1 {
			volume, most = r.Pack, 1
		}

		l := q.lanes[volume]
		if l.count >= most || l.bytes >= maxRunningBytes {
			i++
			continue
		}

		q.pending, r.isRunning = slices.Delete(q.pending, i, i+1), true
		q.lanes[volume] = lane{l.count + 1, l.bytes + r.Length}
		q.running++
		go func() {
			found, err := panics.Catch(func() (string, error) { return q.source.Fetch(q.ctx, r.Range, r.buffer) })
			r.err = err
			q.finish(r, volume, found)
		}()
	}
}

// finish ends a request that was counted for one volume, and has found its pack in another or the same.
func (q *Queue) finish(r *request, counted, found string) {
	q.mu.Lock()
	defer q.mu.Unlock()

	l := q.lanes[counted]
	if q.lanes[counted] = (lane{l.count - 1, l.bytes - r.Length}); l.count == 1 {
		delete(q.lanes, counted)
	}
	if len(q.volumeOf) == maxKnownPacks {
		clear(q.volumeOf)
	}
	if q.source.Volumes > 1 {
		q.volumeOf[r.Pack] = found
	}

	q.running--
	r.isRunning = false
	close(r.done)
	q.freeIfUnused(r)
	q.startRequests()
}
