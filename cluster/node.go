package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"golang.org/x/sync/errgroup"

	"bcm/cluster/gossip"
	"bcm/cluster/heartbeat"
	"bcm/cluster/loginlimit"
	"bcm/cluster/network"
	"bcm/cluster/raftstore"
	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/fsm/command/clustercmd"
	"bcm/fsm/grid"
	"bcm/fsm/machine"
	"bcm/pki"
)

// Plan returns the commands that a state needs at a point in time. It has no side effects:
// the same state and time produce the same commands. It is called again when the state
// changes, at next (never, if that is zero), and when a term begins.
type Plan func(v *fsm.View, now time.Time) (do []fsm.Command, next time.Time)

// ErrRemoved is wrapped by the error of a member that stopped because it was removed from
// the cluster. Restarting it does not help.
var ErrRemoved = errors.New("this member was removed from the cluster")

// Node is one member of the cluster. Its methods are safe for concurrent use.
type Node struct {
	cfg      Config
	state    *machine.FSM
	replayed *replayFSM             // state as raft uses it
	plans    func() map[string]Plan // called for each term
	log      hclog.Logger

	store         *raftstore.Store
	port          *transport.Port
	raftTransport *transport.Raft
	raft          *raft.Raft
	gossip        *gossip.Ring
	addressBook   *transport.AddressBook
	calls         *callClients
	leader        *leadership
	proposals     *batches // proposals for the log
	forwards      *batches // proposals for the leader
	lastStamp     fsm.Time // time of the last record; only for [Node.proposeBatch]
	reads         *reads
	verifications *verifications
	followers     *followers
	heartbeats    *heartbeat.State
	orders        *orderWatch
	logins        *loginlimit.Limiter
	handOverMu    sync.Mutex    // held during a hand-over of the leadership
	reconcileNow  chan struct{} // wakes the reconciler; has room for one signal

	closing atomic.Bool
	done    chan struct{} // closed when Close begins
	stopped chan struct{} // closed when Close has finished
}

// Open opens the files and ports of a member and starts raft. It refuses a data directory
// that belongs to another member, has lost its log, or is in use. The member serves no
// requests before [Node.Run]. plans returns the plans to run in a term in which this member
// leads; nil means none.
func Open(cfg Config, state *machine.FSM, plans func() map[string]Plan, log hclog.Logger) (*Node, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}

	cfg.Network = cfg.Network.OrSystem()
	n := &Node{
		cfg:          cfg,
		state:        state,
		plans:        plans,
		log:          log,
		leader:       newLeadership(),
		reconcileNow: make(chan struct{}, 1),
		done:         make(chan struct{}),
		stopped:      make(chan struct{}),
	}

	n.replayed = &replayFSM{FSM: state}
	n.heartbeats = heartbeat.New(heartbeat.Config{
		ID:   cfg.ID,
		Now:  state.Now,
		Send: n.sendHeartbeat,
		News: n.wakeReconciler,
		Log:  log,
		Disk: func() raftstore.DiskState { return n.store.DiskState() },
	})

	n.orders = newOrderWatch(state.Now)
	n.logins = loginlimit.New()
	n.proposals, n.forwards = newBatches(n.done, maxUncommitted, n.proposeBatch), newBatches(n.done, maxForwardCalls, n.forward)
	n.reads = newReads(n.readIndex)
	n.verifications = newVerifications()

	n.followers = newFollowers(n.followerTerm)
	if err := n.open(); err != nil {
		return nil, errors.Join(err, n.Close())
	}

	return n, nil
}

// open initialises the parts that hold resources.
func (n *Node) open() (err error) {
	n.store, err = raftstore.Open(raftstore.Config{
		Dir:     n.cfg.DataDir,
		Cluster: n.cfg.Cluster,
		ID:      n.cfg.ID,
		Log:     n.cfg.LogStore,
		Reserve: n.cfg.Reserve,
		Free:    n.cfg.Free,
		Fault:   n.cfg.Fault,
	}, n.log)
	if err != nil {
		return err
	}

	ln, err := n.cfg.Network.Listen(n.cfg.Bind)
	if err != nil {
		return fmt.Errorf("members' port: %w", err)
	}
	if n.cfg.Advertise, err = network.Advertised(n.cfg.Advertise, ln.Addr()); err != nil {
		return errors.Join(fmt.Errorf("members' port: %w", err), ln.Close())
	}

	n.addressBook = transport.NewAddressBook(n.cfg.ID, n.cfg.Advertise, n.cfg.Managers)
	n.port = transport.NewPort(transport.Config{
		Identity:      n.cfg.Identity,
		Network:       n.cfg.Network,
		Admits:        n.admits,
		AwaitsRemoval: n.awaitsRemoval,
		Removed:       func(id string) bool { return wasRemoved(n.state.Now(), id) },
		Addresses:     n.addresses,
		Reached:       n.addressBook.SetReached,
	}, ln, n.log.Named("port"))

	n.calls = newCallClients(n.port)
	n.gossip, err = gossip.New(
		gossip.Config{
			ID:        n.cfg.ID,
			Cluster:   n.cfg.Cluster,
			Bind:      n.cfg.GossipBind,
			Advertise: n.cfg.GossipAdvertise,
			Keys:      n.cfg.GossipKeys,
			Seeds:     n.cfg.Seeds,
			Network:   n.cfg.Network,
			Now:       n.state.Now,
			Changed:   n.wakeReconciler,
		},
		gossip.Metadata{
			Manager: true,
			Member:  n.cfg.Advertise,
			API:     n.cfg.API,
			Version: fsm.Version,
		},
		n.log.Named("gossip"),
	)
	if err != nil {
		return err
	}

	return n.openRaft()
}

// Run serves requests until ctx is cancelled. Then the member leaves in an orderly way: it
// hands the leadership over, tells the others, and closes everything. Run returns nil after
// that, and otherwise the reason why the member cannot continue.
func (n *Node) Run(ctx context.Context) error {
	work, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()

	group, work := errgroup.WithContext(work)
	group.Go(n.port.Serve)
	group.Go(func() error { return n.serveCalls(work) })

	for _, part := range []func(context.Context){
		n.proposals.run, n.forwards.run, n.leader.follow(n.raft), n.lead, n.gossip.Run, n.heartbeats.Run,
		n.orders.run, n.exchangeAddresses, n.auditRefusedLogins, n.compactLog,
	} {
		group.Go(func() error {
			part(work)
			return nil
		})
	}

	for _, run := range n.cfg.Background {
		group.Go(func() error {
			run(work)
			return nil
		})
	}

	group.Go(func() error { return n.supervise(work) })
	group.Go(func() error { return n.serveMembership(work) })
	group.Go(func() error { return n.watchMembership(work) })
	group.Go(func() error {
		select {
		case <-ctx.Done():
			n.leave()
		case <-work.Done():
		case <-n.done:
		}

		stop()
		return n.Close()
	})

	return group.Wait()
}

// supervise returns an error when the member must stop.
func (n *Node) supervise(ctx context.Context) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()

	var leaderless outage
	var swept *fsm.View
	var sweptAt time.Time
	for {
		select {
		case err := <-n.state.Failed():
			return fmt.Errorf("the log cannot be applied: %w", err)
		case err := <-n.store.Failed():
			return err
		case <-tick.C:
			// Which connections are allowed depends on the state, and for removed managers on the
			// time.
			v := n.state.Now()
			if v != swept || time.Since(sweptAt) > removalLimit {
				n.port.Sweep()
				swept, sweptAt = v, time.Now()
			}

			leaderless.check(n, time.Now())
			if err := n.store.RaiseFormat(n.state.Now().Version()); err != nil {
				return err
			}

			n.saveAppliedIndex()
			if wasRemoved(n.state.Now(), n.cfg.ID) || n.removalReported(time.Now()) {
				return fmt.Errorf("%w; remove %s to join again", ErrRemoved, n.cfg.DataDir)
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// Close stops the member at once, as a crash would, without telling the others. To stop it
// in an orderly way, cancel the context of [Node.Run].
func (n *Node) Close() error {
	if !n.closing.CompareAndSwap(false, true) {
		<-n.stopped
		return nil
	}
	defer close(n.stopped)

	close(n.done)
	n.verifications.close()
	var errs []error
	if n.raft != nil {
		down := n.raft.Shutdown()
		n.port.CloseRaft()
		errs = append(errs, down.Error())
	}

	if n.raftTransport != nil {
		errs = append(errs, n.raftTransport.Close())
	}
	if n.calls != nil {
		n.calls.close()
	}
	if n.port != nil {
		errs = append(errs, n.port.Close())
	}
	if n.gossip != nil {
		errs = append(errs, n.gossip.Close())
	}

	n.replayed.work.Wait()
	if n.store != nil {
		n.saveAppliedIndex()
		errs = append(errs, n.store.Close())
	}

	return errors.Join(errs...)
}

// Listener returns the listener for connections that have negotiated a protocol:
// [transport.ALPNAgent], [transport.ALPNRenew] or [transport.ALPNTunnel]. The node itself serves
// the others. The listener is closed with the node.
func (n *Node) Listener(alpn string) net.Listener { return n.port.Listener(alpn) }

// Address returns the address at which others reach the members' port of this node.
func (n *Node) Address() string { return n.cfg.Advertise }

// GossipAddress returns the address at which others reach this node by gossip.
func (n *Node) GossipAddress() string { return n.gossip.Address() }

// GossipKey returns the key that currently encrypts gossip.
func (n *Node) GossipKey() []byte { return n.gossip.Key() }

// SetGossipKeys replaces the keys of gossip. Each has 32 bytes. The first one encrypts from
// now on; all of them decrypt.
func (n *Node) SetGossipKeys(keys [][]byte) error { return n.gossip.SetKeys(keys) }

// closed reports whether the node is closed or closing.
func (n *Node) closed() bool {
	select {
	case <-n.done:
		return true
	default:
		return false
	}
}

// wakeReconciler wakes the reconciler.
func (n *Node) wakeReconciler() {
	select {
	case n.reconcileNow <- struct{}{}:
	default: // a signal is pending already
	}
}

// withDefaultTimeout returns ctx with the default timeout, unless it has a deadline.
func (n *Node) withDefaultTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, n.cfg.Timeout)
}

// leads reports whether this node is the leader of a term.
func (n *Node) leads(term uint64) bool {
	return n.raft.State() == raft.Leader && n.raft.CurrentTerm() == term
}

// isManager reports whether an identity may be a member of the raft group.
func isManager(id pki.Identity) bool { return id.Kind == pki.Manager && id.HasRole(grid.RoleManager) }

// Bootstrap creates the cluster, with this member as the only one. Call it once in the life of a
// cluster, and only on request: a member with an empty log may have lost it. The error has code
// Conflict if there is a log already. A log without the cluster's identity does not count, since
// the first attempt may have been interrupted. The node must be running.
func (n *Node) Bootstrap(ctx context.Context, first clustercmd.InitCluster) error {
	if first.Cluster != n.cfg.Cluster || first.Manager.ID != n.cfg.ID {
		return fsm.Errorf(fsm.Invalid,
			"cannot create cluster %s with manager %s here: this is manager %s of cluster %s",
			first.Cluster, first.Manager.ID, n.cfg.ID, n.cfg.Cluster)
	}

	self := raft.Server{
		Suffrage: raft.Voter,
		ID:       raft.ServerID(n.cfg.ID),
		Address:  raft.ServerAddress(n.cfg.ID),
	}

	err := n.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{self}}).Error()
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return err
	}
	if n.state.Now().Setting(fsm.ClusterID) != nil {
		return fsm.Errorf(fsm.Conflict, "this member already belongs to a cluster")
	}

	ctx, cancel := n.withDefaultTimeout(ctx)
	defer cancel()

	_, err = n.Apply(ctx, "system:bootstrap", &first)
	return err
}
