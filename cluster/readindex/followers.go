package readindex

import (
	"context"
	"sync"
)

// Followers combines concurrent requests for the raft term of a follower, so that a slow manager
// gets only one at a time.
type Followers struct {
	fetchTerm func(id string) (term uint64, err error)

	mu   sync.Mutex // guards byID; not held during calls
	byID map[string]*Rounds
}

// NewFollowers returns followers that are asked for their term with fetchTerm.
func NewFollowers(fetchTerm func(id string) (uint64, error)) *Followers {
	return &Followers{fetchTerm: fetchTerm, byID: make(map[string]*Rounds)}
}

// Rounds returns the rounds that ask the follower with an id for its term.
func (f *Followers) Rounds(id string) *Rounds {
	f.mu.Lock()
	defer f.mu.Unlock()

	r, ok := f.byID[id]
	if !ok {
		r = NewRounds(func(context.Context) (uint64, error) { return f.fetchTerm(id) })
		f.byID[id] = r
	}

	return r
}
