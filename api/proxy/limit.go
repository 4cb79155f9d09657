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
	mu       sync.Mutex
	inFlight map[string]int
}

func newConcurrencyLimit() *concurrencyLimit {
	return &concurrencyLimit{inFlight: make(map[string]int)}
}

// acquire counts a request to a server until leave is called. client is a key for the pair of
// server and client. It returns an error if there are too many.
func (l *concurrencyLimit) acquire(server, client string) (leave func(), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	switch {
	case l.inFlight[server] >= maxPerServer:
		return nil, fsm.Errorf(fsm.Exhausted, "%d requests to this server are under way; ask again in a moment",
			maxPerServer)
	case l.inFlight[client] >= maxPerClient:
		return nil, fsm.Errorf(fsm.Exhausted,
			"%d requests of yours to this server are under way; ask again in a moment",
			maxPerClient)
	}

	l.inFlight[server]++
	l.inFlight[client]++
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, key := range []string{server, client} {
			if l.inFlight[key]--; l.inFlight[key] == 0 {
				delete(l.inFlight, key)
			}
		}
	}, nil
}
