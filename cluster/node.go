package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"golang.org/x/sync/errgroup"

	"bcm/cluster/clock"
	"bcm/cluster/gossip"
	"bcm/cluster/heartbeat"
	"bcm/cluster/loginlimit"
	"bcm/cluster/raftstore"
	"bcm/cluster/transport"
	"bcm/fsm"
	"bcm/fsm/machine"
)

// ErrRemoved is wrapped by the error of a member that stopped because it was removed from
// the cluster. Restarting it does not help.
var ErrRemoved = errors.New("this member was removed from the cluster")

// Node is one member of the cluster. Its methods are safe for concurrent use.
type Node struct {
	// Open sets these fields, and they never change afterwards. Each part has its own locks.
	cfg           Config
	state         *machine.FSM
	raftFSM       *replayFSM             // wraps state for raft
	plans         func() map[string]Plan // called for each term
	log           hclog.Logger
	store         *raftstore.Store
	port          *transport.Port
	raftTransport *transport.Raft
	raft          *raft.Raft
	gossip        *gossip.Ring
	addressBook   *transport.AddressBook
	calls         *callClients
	leader        *leaderTracker
	proposals     *proposalQueue // entries for the log, while this node leads
	forwards      *proposalQueue // entries for the leader, while this node follows
	readRounds    *readRounds
	followers     *followerReads
	heartbeats    *heartbeat.State
	orders        *orderWatcher
	logins        *loginlimit.Limiter
	rootSession   rootSession
	witnesses     *clock.Witnesses
	process       transport.Process
	sightings     *sightings

	revoked atomic.Pointer[tokenList] // see [Node.IsRevoked]

	steps   clock.Steps
	foreign sync.Map // by the id of a manager: true while another cluster answers at its address

	// replaying counts the goroutine that replays the log after a start. Close waits for it before
	// it saves the applied index and closes the store.
	replaying  sync.WaitGroup
	savedIndex atomic.Uint64 // applied index that was last written to the store
	replayed   chan struct{} // closed when the state is as new as before the start

	// handOverMu is held during a hand-over of the leadership, and is taken before the slots of
	// proposals. Two hand-overs could otherwise each take some slots and wait for the rest. Nobody
	// waits for the lock: a second hand-over is refused.
	handOverMu sync.Mutex

	// reconcileNow wakes the reconciler. It has room for one signal, so senders never block, and a
	// signal during a pass causes another pass.
	reconcileNow chan struct{}

	// planning is a semaphore that leaves half of the cores to raft. A term begins with a pass of each plan
	// over the whole state.
	planning chan struct{}

	// The first call of Close sets closing, closes done to release waiting callers, stops raft and
	// the other parts, and finally closes stopped. Further calls only wait for stopped.
	closing atomic.Bool
	done    chan struct{}
	stopped chan struct{}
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
		leader:       newLeaderTracker(),
		witnesses:    clock.NewWitnesses(cfg.ID, cfg.Machine, cfg.Now),
		process:      transport.NewProcess(cfg.Identity, cfg.DataDir),
		sightings:    &sightings{byKind: map[fsm.NoticeKind]sighting{}},
		reconcileNow: make(chan struct{}, 1),
		planning:     make(chan struct{}, max(runtime.GOMAXPROCS(0)/2, 1)),
		replayed:     make(chan struct{}),
		done:         make(chan struct{}),
		stopped:      make(chan struct{}),
	}

	n.process.ID = cmp.Or(cfg.ProcessID, n.process.ID)
	n.raftFSM = &replayFSM{FSM: state}
	n.heartbeats = heartbeat.New(heartbeat.Config{
		ID:           cfg.ID,
		CurrentView:  state.Now,
		Send:         n.sendHeartbeat,
		NodeAppeared: n.wakeReconciler,
		Traffic:      cfg.Traffic,
		IsCrowded:    n.isCrowded,
		Log:          log,
		Disk:         func() raftstore.DiskState { return n.store.DiskState() },
	})

	n.orders = newOrderWatcher(state.Now)
	n.logins = loginlimit.New()
	n.proposals = newProposalQueue(n.done, maxUncommitted, n.proposeBatch)
	n.forwards = newProposalQueue(n.done, maxForwardCalls, n.forward)
	n.readRounds = newReadRounds(n.readIndex)
	n.followers = newFollowerReads(n.followerTerm)

	if err := n.open(); err != nil {
		return nil, errors.Join(err, n.Close())
	}

	return n, nil
}

// open initialises the parts that hold resources.
func (n *Node) open() (err error) {
	n.store, err = raftstore.Open(raftstore.Config{
		Dir:          n.cfg.DataDir,
		Cluster:      n.cfg.Cluster,
		ID:           n.cfg.ID,
		Log:          n.cfg.LogStore,
		Reserve:      n.cfg.DiskReserve,
		MeasureSpace: n.cfg.MeasureSpace,
		InjectFault:  n.cfg.InjectFault,
	}, n.log)
	if err != nil {
		return err
	}

	ln, err := n.cfg.Network.Listen(n.cfg.Bind)
	if err != nil {
		return fmt.Errorf("members' port: %w", err)
	}
	if n.cfg.Advertise, err = transport.Advertised(n.cfg.Advertise, ln.Addr()); err != nil {
		return errors.Join(fmt.Errorf("members' port: %w", err), ln.Close())
	}

	n.addressBook = transport.NewAddressBook(n.cfg.ID, n.cfg.Advertise, n.cfg.Managers)
	n.port = transport.NewPort(transport.Config{
		Identity:       n.cfg.Identity,
		Network:        n.cfg.Network,
		CheckAdmission: n.checkAdmission,
		AwaitsRemoval:  n.awaitsRemoval,
		IsLoading:      n.isReplaying,
		WasRemoved:     func(id string) bool { return wasRemoved(n.state.Now(), id) },
		Addresses:      n.addresses,
		OnReached:      n.addressBook.SetReached,

		Process:         n.process,
		OnSecondProcess: n.noteSecondProcess,
		OnDistrust:      func(host string) { n.sightings.record(fsm.NoticeEarlierCluster, host) },
	}, ln, n.log.Named("port"))

	n.calls = newCallClients(n.port)
	n.gossip, err = gossip.New(
		gossip.Config{
			ID:          n.cfg.ID,
			Cluster:     n.cfg.Cluster,
			Bind:        n.cfg.GossipBind,
			Advertise:   n.cfg.GossipAdvertise,
			Keys:        n.cfg.GossipKeys,
			Seeds:       n.cfg.Seeds,
			Network:     n.cfg.Network,
			CurrentView: n.state.Now,
			Managers:    func() []fsm.Peer { return gossip.Managers(n.state.Now()) },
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

	loops := []func(context.Context){
		n.proposals.Run,
		n.forwards.Run,
		n.leader.Follow(n.raft),
		n.runLeaderLoop,
		n.gossip.Run,
		func(ctx context.Context) { n.gossip.Watch(ctx, n.wakeReconciler) },
		n.heartbeats.Run,
		n.orders.Run,
		n.exchangeAddresses,
		n.shareClocks,
		n.auditRefusedLogins,
		n.tuneRaft,
		n.reportNotices,
		n.followRevocations,
		n.remindOfUpgrade,
	}

	for _, run := range loops {
		group.Go(func() error {
			run(work)
			return nil
		})
	}

	for _, run := range n.cfg.Background {
		group.Go(func() error {
			if n.AwaitFormat(work) {
				run(work)
			}
			return nil
		})
	}

	group.Go(func() error { return n.supervise(work) })
	group.Go(func() error { return n.serveProtocol(work, transport.ALPNMembership, n.answerMembership) })
	group.Go(func() error { return n.serveProtocol(work, transport.ALPNClock, n.answerClock) })
	group.Go(func() error { return n.serveProtocol(work, transport.ALPNProcess, n.port.AnswerProcess) })
	group.Go(func() error { return n.watchProcesses(work) })
	group.Go(func() error { return n.watchMembership(work) })
	group.Go(func() error {
		select {
		case <-ctx.Done():
			n.leave()
			n.snapshotAtStop()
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

	var leaderless leaderOutage
	var swept *fsm.View
	var sweptAt, removedAt time.Time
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
				n.port.CloseDisallowed(changedCertificates(swept, v))
				swept, sweptAt = v, time.Now()
			}

			leaderless.check(n, time.Now())
			n.logCrowd()
			if err := n.store.RaiseFormat(n.state.Now().Version()); err != nil {
				return err
			}

			n.saveAppliedIndex()
			if removedAt.IsZero() && wasRemoved(n.state.Now(), n.cfg.ID) {
				removedAt = time.Now()
			}
			if n.mayStopAfterRemoval(removedAt) || n.removalReported(time.Now()) {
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

	n.replaying.Wait()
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

// isLeader reports whether this node leads. While its disk hangs, raft can't step down by itself.
func (n *Node) isLeader() bool { return n.raft.State() == raft.Leader && !n.standsAside() }

// leads reports whether this node is the leader of a term.
func (n *Node) leads(term uint64) bool {
	return n.isLeader() && n.raft.CurrentTerm() == term
}
