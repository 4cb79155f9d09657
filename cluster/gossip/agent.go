package gossip

import (
	"context"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
)

// Agent keeps a backup manager or a storage in the ring. It needs no configuration, because the managers
// send the keys and their addresses with the node's orders.
type Agent struct {
	cfg     Config
	log     hclog.Logger
	access  atomic.Pointer[fsm.GossipAccess]
	updated chan struct{} // has room for one signal
}

// NewAgent returns an agent that waits for its keys. Keys, Managers and CurrentView of cfg stay empty.
func NewAgent(cfg Config, log hclog.Logger) *Agent {
	return &Agent{cfg: cfg, log: log, updated: make(chan struct{}, 1)}
}

// Update passes on what a manager has sent; older managers send nil. It doesn't block.
func (a *Agent) Update(access *fsm.GossipAccess) {
	if access == nil || len(access.Keys) == 0 {
		return
	}

	a.access.Store(access)
	select {
	case a.updated <- struct{}{}:
	default: // a signal is pending already
	}
}

// Run joins the ring when the keys have arrived, and leaves it when ctx ends. The node works without
// gossip, so failures are only logged.
func (a *Agent) Run(ctx context.Context) {
	if !a.awaitUpdate(ctx) {
		return
	}

	cfg := a.cfg
	cfg.Keys = a.access.Load().Keys
	cfg.Managers = func() []fsm.Peer { return a.access.Load().Managers }

	ring, err := New(cfg, Metadata{Gossip: cfg.Advertise, Version: fsm.Version}, a.log)
	if err != nil {
		a.log.Info("this node works without gossip", "reason", err)
		return
	}

	ended := make(chan struct{})
	go func() {
		defer close(ended)
		ring.Run(ctx)
	}()

	for a.awaitUpdate(ctx) {
		if err := ring.SetKeys(a.access.Load().Keys); err != nil {
			a.log.Warn("the managers have sent keys that can't be used", "error", err)
		}
	}

	if err := ring.Leave(); err != nil {
		a.log.Debug("leaving without telling the ring", "reason", err)
	}

	_ = ring.Close() // it ends a join that waits for a manager
	<-ended
}

func (a *Agent) awaitUpdate(ctx context.Context) bool {
	select {
	case <-a.updated:
		return true
	case <-ctx.Done():
		return false
	}
}
