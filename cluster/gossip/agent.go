package gossip

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/cluster/transport"
	"bcm/fsm"
)

// Agent keeps a backup manager or a storage in the ring. It needs no configuration, because the managers
// send the keys and their addresses with the node's orders.
type Agent struct {
	cfg     Config
	log     hclog.Logger
	access  atomic.Pointer[fsm.GossipAccess]
	updated chan struct{} // has room for one signal

	// Address returns the address to advertise now. When it changes, the agent opens its port again with
	// Reopen, because memberlist can't change the address of a member. Set both before Run.
	Address func() string
	Reopen  transport.Network
}

// NewAgent returns an agent that waits for its keys. Keys, Managers and CurrentView of cfg stay empty.
func NewAgent(cfg Config, log hclog.Logger) *Agent {
	return &Agent{
		cfg:     cfg,
		log:     log,
		updated: make(chan struct{}, 1),
		Address: func() string { return cfg.Advertise },
	}
}

// Update passes on what a manager has sent. It doesn't block.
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
	for a.access.Load() == nil {
		if !a.await(ctx) {
			return
		}
	}

	for cfg := a.cfg; ctx.Err() == nil; cfg.Network = a.Reopen {
		cfg.Advertise = a.Address()
		if err := a.stayInRing(ctx, cfg); err != nil {
			a.log.Info("this node works without gossip", "reason", err)
			return
		}
	}
}

// stayInRing takes part in the ring until ctx ends or the address changes.
func (a *Agent) stayInRing(ctx context.Context, cfg Config) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	cfg.Keys = a.access.Load().Keys
	cfg.Managers = func() []fsm.Peer { return a.access.Load().Managers }

	ring, err := New(cfg, Metadata{Gossip: cfg.Advertise, Version: fsm.Version}, a.log)
	if err != nil {
		return err
	}

	ended := make(chan struct{})
	go func() {
		defer close(ended)
		ring.Run(ctx)
	}()

	for a.await(ctx) && a.Address() == cfg.Advertise {
		if err := ring.SetKeys(a.access.Load().Keys); err != nil {
			a.log.Warn("the managers have sent keys that can't be used", "error", err)
		}
	}

	cancel()
	if err := ring.Leave(); err != nil {
		a.log.Debug("leaving without telling the ring", "reason", err)
	}

	_ = ring.Close() // it ends a join that waits for a manager
	<-ended

	return nil
}

// await waits for an update, or until it is time to look at the address. It returns false when ctx ends.
func (a *Agent) await(ctx context.Context) bool {
	select {
	case <-a.updated:
		return true
	case <-time.After(rejoinEvery):
		return true
	case <-ctx.Done():
		return false
	}
}
