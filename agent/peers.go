package agent

import (
	"net/http"
	"sync"
	"time"

	"bcm/internal/dial"
	"bcm/pki"
)

// Peers provides HTTP clients for requests to other nodes, authenticated by this node's
// certificate. Its methods are safe for concurrent use.
type Peers struct {
	identity *pki.Holder

	mu      sync.Mutex
	clients map[string]*http.Client // by node id
}

// NewPeers returns the clients of the node with this identity.
func NewPeers(identity *pki.Holder) *Peers {
	return &Peers{identity: identity, clients: map[string]*http.Client{}}
}

// Client returns the HTTP client for one node. It verifies that the server's certificate is
// that node's.
func (p *Peers) Client(node string) *http.Client {
	p.mu.Lock()
	defer p.mu.Unlock()

	if c := p.clients[node]; c != nil {
		return c
	}

	c := &http.Client{
		Transport: &http.Transport{
			TLSClientConfig:     p.identity.ClientTLS("http/1.1", node),
			DialContext:         dial.Context,
			TLSHandshakeTimeout: 10 * time.Second,
			IdleConnTimeout:     time.Minute, // shorter than the storage server's
			MaxIdleConnsPerHost: 64,
			DisableCompression:  true,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}

	p.clients[node] = c
	return c
}
