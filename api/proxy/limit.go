package proxy

import (
	"sync"

	"bcm/fsm"
)

// Bounds on concurrent requests, and on concurrent connections.
const (
	maxPerServer = 512
	maxPerClient = 128 // to one server, for one user or network
)

// concurrencyLimit bounds how many requests or connections the proxy handles at the same time.
type concurrencyLimit struct {
	mu   sync.Mutex
	busy map[string]int
}

func newConcurrencyLimit() *concurrencyLimit { return &concurrencyLimit{busy: make(map[string]int)} }

// acquire counts a request to a server until leave is called. client identifies the server and
// the client together. It returns an error if there are too many.
func (l *concurrencyLimit) acquire(server, client string) (leave func(), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	switch {
	case l.busy[server] >= maxPerServer:
		return nil, fsm.Errorf(fsm.Exhausted, "%d requests to this server are under way; ask again in a moment",
			maxPerServer)
	case l.busy[client] >= maxPerClient:
		return nil, fsm.Errorf(fsm.Exhausted,
			"%d requests of yours to this server are under way; ask again in a moment",
			maxPerClient)
	}

	l.busy[server]++
	l.busy[client]++
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, key := range []string{server, client} {
			if l.busy[key]--; l.busy[key] == 0 {
				delete(l.busy, key)
			}
		}
	}, nil
}
