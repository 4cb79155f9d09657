package cluster

import (
	"context"
	"sync"

	"bcm/fsm"
)

// followerReads combines concurrent requests for the raft term of a follower, so that a slow manager
// gets only one at a time.
type followerReads struct {
	fetchTerm func(id string) (term uint64, err error)

	mu   sync.Mutex // guards byID; not held during calls
	byID map[string]*readRounds
}

// newFollowerReads returns followers that are asked for their term with fetchTerm.
func newFollowerReads(fetchTerm func(id string) (uint64, error)) *followerReads {
	return &followerReads{fetchTerm: fetchTerm, byID: make(map[string]*readRounds)}
}

// Rounds returns the rounds that ask the follower with an id for its term.
func (f *followerReads) Rounds(id string) *readRounds {
	f.mu.Lock()
	defer f.mu.Unlock()

	r, ok := f.byID[id]
	if !ok {
		r = newReadRounds(func(context.Context) (uint64, error) { return f.fetchTerm(id) })
		f.byID[id] = r
	}

	return r
}

// readRounds combines concurrent requests for a read index into one call. A request that arrives
// during a call waits for the next one, since the current one may return an older index.
type readRounds struct {
	fetch func(ctx context.Context) (uint64, error)

	// mu guards next and running. run removes a round from next before it calls fetch, so a caller
	// only ever gets a value that was fetched after it arrived. Linearizability depends on that.
	mu      sync.Mutex
	next    *round // not started yet; nil if nobody waits
	running bool   // the goroutine of Rounds.run is active
}

// round is one call of fetch.
type round struct {
	done  chan struct{} // closed after index and err are set
	index uint64
	err   error
}

// newReadRounds returns rounds that call fetch, never twice at the same time.
func newReadRounds(fetch func(ctx context.Context) (uint64, error)) *readRounds {
	return &readRounds{fetch: fetch}
}

// Get returns the result of a call that begins after Get was called. If ctx ends first, the error
// has code Unavailable.
func (r *readRounds) Get(ctx context.Context) (uint64, error) {
	joined := r.joinNextRound()
	select {
	case <-joined.done:
		return joined.index, joined.err
	case <-ctx.Done():
		return 0, fsm.Errorf(fsm.Unavailable, "no majority of managers confirmed the state in time")
	}
}

func (r *readRounds) joinNextRound() *round {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.next == nil {
		r.next = &round{done: make(chan struct{})}
	}

	if !r.running {
		r.running = true
		go r.run()
	}

	return r.next
}

// run makes calls as long as somebody waits.
func (r *readRounds) run() {
	for {
		r.mu.Lock()
		current := r.next
		r.next, r.running = nil, current != nil
		r.mu.Unlock()

		if current == nil {
			return
		}

		current.index, current.err = r.fetch(context.Background())
		close(current.done)
	}
}
