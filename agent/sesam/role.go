package sesam

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent/sesam/rest"
	"bcm/agent/tunnel"
	"bcm/fsm"
)

// Role implements the role sesam-server.
type Role struct {
	cfg Config

	mu        sync.Mutex
	watches   map[string]*runningWatch // by server id
	epoch     uint64                   // epoch of the orders
	revisions map[string]uint64        // highest revision started in this epoch, by server id

	installing  sync.RWMutex // locked for writing by installations of certificates, for reading by checks
	portWatches sync.WaitGroup

	tunnels *tunnel.Opener // nil if the node opens no tunnels
}

// runningWatch is a running watch with the function that stops it.
type runningWatch struct {
	*watch
	stop context.CancelFunc
}

// Config configures a [Role].
type Config struct {
	// Report reports a server's state to the cluster. After an error the cluster may not have
	// received it.
	Report       func(ctx context.Context, cmd fsm.Command) error
	ReadInterval time.Duration // interval between reads of a server; 0 means 5 seconds
	Host         Host          // the server on this host, if there is one
	Log          hclog.Logger
	Transport    http.RoundTripper // replaces the network in tests

	// Node is the id of this node. DialManager connects to a manager that needs a tunnel to the
	// servers that only this node can reach; if it is nil, no tunnels are opened.
	Node        string
	DialManager func(ctx context.Context, manager fsm.Peer) (net.Conn, error)

	turns chan struct{} // has an element for each server whose results are being read
}

// New returns the role.
func New(cfg Config) *Role {
	if cfg.ReadInterval == 0 {
		cfg.ReadInterval = readInterval
	}

	cfg.turns = make(chan struct{}, 2)
	r := &Role{
		cfg:       cfg,
		watches:   make(map[string]*runningWatch),
		revisions: make(map[string]uint64),
	}

	if cfg.DialManager != nil {
		r.tunnels = tunnel.NewOpener(tunnel.OpenerConfig{
			DialManager: cfg.DialManager,
			DialServer:  r.dialForManager,
			Log:         cfg.Log.Named("tunnel"),
		})
	}

	return r
}

// Name returns the role's name.
func (r *Role) Name() string { return fsm.RoleSesam }

// Keep monitors exactly the servers in the order and keeps tunnels open to the managers that
// need one. In a new epoch it reports all servers again, because a restored cluster may know an
// older state.
func (r *Role) Keep(o fsm.Order, at fsm.Fence) {
	if r.tunnels != nil {
		defer r.tunnels.Keep(o.Tunnels)
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	r.enterEpoch(at.Epoch)
	wanted := make(map[string]bool, len(o.Servers))
	for _, access := range o.Servers {
		wanted[access.ID] = true
		w := r.watches[access.ID]
		if w == nil || !rest.SameAccess(w.Access, access) {
			r.startWatch(access)
		} else {
			w.follow(access)
		}
	}

	for id, w := range r.watches {
		if !wanted[id] {
			w.stop()
			delete(r.watches, id)
		}
	}
}

// enterEpoch stops everything from an earlier epoch. The caller holds the lock.
func (r *Role) enterEpoch(epoch uint64) {
	if epoch == r.epoch {
		return
	}

	for id, w := range r.watches {
		w.stop()
		delete(r.watches, id)
	}

	r.epoch, r.revisions = epoch, make(map[string]uint64)
}

// startWatch starts a watch for a server and stops the previous one.
func (r *Role) startWatch(access fsm.ServerAccess) *watch {
	if old := r.watches[access.ID]; old != nil {
		old.stop()
	}

	ctx, stop := context.WithCancel(r.onHost(context.Background()))
	w := newWatch(access, r.cfg)
	r.watches[access.ID] = &runningWatch{w, stop}
	go w.run(ctx)
	r.portWatches.Go(func() { r.watchPorts(ctx, w) })

	return w
}

// Close stops all watches and tunnels.
func (r *Role) Close() {
	if r.tunnels != nil {
		r.tunnels.Close()
	}

	r.mu.Lock()
	all := r.watches
	r.watches = make(map[string]*runningWatch)
	r.mu.Unlock()

	for _, w := range all {
		w.stop()
	}

	for _, w := range all {
		<-w.done
	}

	r.portWatches.Wait()
}

// Do carries out an order to sync a server, change a client, start a task or install a certificate.
func (r *Role) Do(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error) {
	ctx = r.onHost(ctx)

	switch {
	case len(o.Servers) != 1:
	case o.Kind == fsm.SyncOrder:
		return r.sync(ctx, o, progress)
	case o.Kind == fsm.LaunchOrder && o.Launch != nil:
		return r.launch(ctx, o, progress)
	case o.Kind == fsm.ChangeOrder:
		return r.change(ctx, o, progress)
	case o.Kind == fsm.CertifyOrder:
		return r.installCertificate(ctx, o, progress)
	}

	return fsm.Outcome{}, fmt.Errorf(
		"the role sesam-server does not support orders of kind %q, or the order is incomplete",
		o.Kind)
}

// sync carries out the steps of an order. If steps fail, the others are still tried, and the
// order fails with all errors.
func (r *Role) sync(ctx context.Context, o fsm.Order, progress func(fsm.Progress)) (fsm.Outcome, error) {
	w, err := r.claimRevision(o)
	if err != nil {
		return fsm.Outcome{}, err
	}

	n, err := readNameIndex(ctx, w.Client, o.Steps)
	if err != nil {
		return fsm.Outcome{}, err
	}

	var begun atomic.Int64
	errs, responds := applySteps(ctx, w.Client, n, o.Steps, func(s *fsm.Step) {
		progress(fsm.Progress{
			Phase:      "sync",
			Files:      begun.Add(1) - 1,
			TotalFiles: int64(len(o.Steps)),
			Item:       s.Name,
		})
	})

	if ctx.Err() != nil {
		return fsm.Outcome{}, context.Cause(ctx)
	}

	unreported := w.refresh(ctx)
	if unreported != nil && failUnreportedPasswords(o.Steps, errs, unreported) {
		responds = false
	}

	return outcomeOf(o.Steps, errs, responds)
}

// claimRevision returns the watch of the order's server. It refuses a revision lower than one
// already started.
func (r *Role) claimRevision(o fsm.Order) (*watch, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	access := o.Servers[0]
	if o.Fence.Epoch > r.epoch { // the standing order of the new epoch arrives later
		r.enterEpoch(o.Fence.Epoch)
	}
	if o.Revision < r.revisions[access.ID] {
		return nil, fmt.Errorf("revision %d is outdated: the server already has revision %d",
			o.Revision, r.revisions[access.ID])
	}

	r.revisions[access.ID] = o.Revision
	return r.watchOf(access), nil
}

// watchOf returns the watch of a server, starting it if needed.
func (r *Role) watchOf(access fsm.ServerAccess) *watch {
	w := r.watches[access.ID]
	if w != nil && rest.SameAccess(w.Access, access) {
		return w.watch
	}
	return r.startWatch(access)
}
