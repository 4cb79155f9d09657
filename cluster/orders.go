package cluster

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"bcm/cluster/heartbeat"
	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/dispatch"
	"bcm/internal/admission"
	"bcm/internal/backoff"
)

// Orders returns the current orders of a node as soon as their version differs from after, and at
// the latest after wait. Each call counts as contact with the node. Passwords and keys are only
// decrypted in the returned copy.
func (n *Node) Orders(ctx context.Context, node string, after uint64, wait time.Duration) (fsm.Orders, error) {
	n.Seen(node)
	defer n.Seen(node)

	err := n.checkCurrent()
	if err != nil && node != n.cfg.ID {
		return fsm.Orders{}, err
	}
	if err := n.state.Now().CheckFormat(); err != nil {
		return fsm.Orders{}, err
	}

	end := time.NewTimer(wait)
	defer end.Stop()

	n.paceStorage(ctx, node)

	var last <-chan struct{}
	var o fsm.Orders
	var version uint64 // of the orders in the state, without the requests of managers
	for timedOut := false; ; {
		// Get both channels before reading the state, so that no change is missed.
		requestsChanged := n.heartbeats.RequestsChanged()
		examined, changed := n.orders.Watch(node)
		v := n.state.Now() // not kept during the wait, or each node would keep another old state in memory
		if changed != last {
			o, last = dispatch.Orders(v, node), changed
			version = o.Version
		} else if examined.Epoch() == o.Epoch {
			o.Index = max(o.Index, examined.Index)
			if o.Witness.Event != "" && o.Index == examined.Index {
				o.Witness = examined.Witness()
			}
		}

		o.Version = version
		addTunnels(&o, v, n.heartbeats.TunnelsWanted(node))
		addFolders(&o, n.heartbeats.FolderRequests(node))
		n.addGossip(&o, node)

		// An outdated node first receives empty orders, which end its work and tell it the format for its reports.
		// Afterwards it receives the reason as an error, because that is all that an old program logs.
		row, ok := v.Nodes.Get(node)
		if ok && row.IsOutdated() {
			o, last = withoutWork(o), nil
			if timedOut && o.Version == after {
				return fsm.Orders{}, row.CheckProgram()
			}
		}

		if o.Version != after || timedOut || n.closed() {
			o.Probes = n.heartbeats.ProbesFor(node)
			addDescriptions(n.cfg.Key, o, v)
			return o, unsealOrders(n.cfg.Key, o)
		}

		select {
		case <-changed:
		case <-requestsChanged:
		case <-n.done:
		case <-end.C:
			timedOut = true
		case <-ctx.Done():
			return fsm.Orders{}, fsm.Errorf(fsm.Unavailable, "waiting for orders: %v", ctx.Err())
		}
	}
}

// paceStorage lets a storage with very many backups ask less often. Each of their changes renews all its grants.
func (n *Node) paceStorage(ctx context.Context, node string) {
	const manyBackups = 100

	v := n.state.Now()
	row, ok := v.Nodes.Get(node)
	if ok && row.Has(fsm.RoleStorage) && v.Backups.Count("writing", node) > manyBackups {
		_ = backoff.Sleep(ctx, time.Second/2)
	}
}

// Seen records that a node has just been in contact.
func (n *Node) Seen(node string) { n.heartbeats.Seen(node) }

// RecordProbe records whether a node could connect to a storage.
func (n *Node) RecordProbe(node string, p fsm.AddressProbe) { n.heartbeats.RecordProbe(node, p) }

// HasReached reports whether another node has lately connected to a storage.
func (n *Node) HasReached(storage string) bool {
	reached, _ := n.heartbeats.Reach(storage, time.Now())
	return reached
}

// SetProgress records the progress of runs, as reported by their node. Reports about an
// attempt before the latest known one are ignored.
func (n *Node) SetProgress(all []fsm.Progress) { n.heartbeats.SetProgress(all) }

// Progress returns the progress of a run, if its node has reported it within the last minute. That
// of a divided run includes its parts.
func (n *Node) Progress(run string) (fsm.Progress, bool) {
	return fsm.DividedProgress(n.state.Now(), run, n.heartbeats.Progress)
}

// Progresses returns the known progress of all runs, in no order.
func (n *Node) Progresses() []fsm.Progress {
	v := n.state.Now()
	all := slices.DeleteFunc(n.heartbeats.AllProgress(), func(p fsm.Progress) bool {
		d, divided := v.Divisions.Get(p.Run)
		isReader := fsm.RunOfDivision(p.Run) != p.Run

		return isReader || divided && d.Open
	})

	for i, p := range all {
		all[i] = fsm.NameNodes(v, p)
	}

	for _, d := range v.Divisions.Walk("open", false, nil) {
		if p, ok := fsm.DividedProgress(v, d.ID, n.heartbeats.Progress); ok {
			all = append(all, p)
		}
	}

	return all
}

// ProgressChanged returns a channel that is closed at the next change of any progress.
func (n *Node) ProgressChanged() <-chan struct{} { return n.heartbeats.ProgressChanged() }

// SetTunnels replaces the set of tunnels that this manager wants; the values say which are
// open. The nodes learn of it from whichever manager they ask for orders.
func (n *Node) SetTunnels(all map[string]bool) { n.heartbeats.SetTunnels(all) }

// Tunnels returns the ids of the managers that have an open tunnel to a node.
func (n *Node) Tunnels(node string) []string { return n.heartbeats.Tunnels(node) }

func (n *Node) sendHeartbeat(ctx context.Context, id string, m heartbeat.Message) (reply heartbeat.Reply, err error) {
	err = n.calls.heartbeats.Post(ctx, id, pathHeartbeat, m, &reply)
	return reply, err
}

func (n *Node) handleHeartbeat(_ context.Context, from rpc.Peer, m heartbeat.Message) (heartbeat.Reply, error) {
	return heartbeat.Reply{Leader: n.closeLeader()}, n.heartbeats.Receive(from.ID, m)
}

// examinePause is the minimum pause between two examinations of the state for new orders, however
// busy the log is.
const examinePause = 25 * time.Millisecond

// orderWatcher wakes nodes that wait for orders. It examines each change of the state once, and wakes
// only the nodes whose orders may have changed. Thousands of idle nodes wait at a manager: if each
// examined every change, a busy grid would do little else.
type orderWatcher struct {
	currentView func() *fsm.View

	// mu makes replacing examined and taking the channels one step, so a caller of Watch never
	// gets a new state with a channel that misses a change. Only the goroutine of Run writes
	// examined, and reads it without the lock.
	mu       sync.Mutex
	examined *fsm.View
	waiting  map[string]chan struct{} // by node; closed when its orders may differ from those in examined
}

// newOrderWatcher returns a watcher of the state that currentView returns.
func newOrderWatcher(currentView func() *fsm.View) *orderWatcher {
	return &orderWatcher{
		currentView: currentView,
		examined:    currentView(),
		waiting:     make(map[string]chan struct{}),
	}
}

// Watch returns the last examined state, and a channel that is closed when the orders of a node may
// differ from those in it. The channel stays the same until then.
func (w *orderWatcher) Watch(node string) (examined *fsm.View, changed <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()

	c := w.waiting[node]
	if c == nil {
		c = make(chan struct{})
		w.waiting[node] = c
	}

	return w.examined, c
}

// Run examines the state whenever it changes, until ctx ends.
func (w *orderWatcher) Run(ctx context.Context) {
	for ctx.Err() == nil {
		begin := time.Now()
		changed := w.takeChanged(w.currentView())
		pause := restAfter(begin, examinePause)

		wakeInTurn(changed)
		_ = backoff.Sleep(ctx, pause)

		select {
		case <-w.examined.Stale():
		case <-ctx.Done():
		}
	}
}

// wakeInTurn wakes a few nodes at a time.
func wakeInTurn(all []chan struct{}) {
	const atOnce = 32

	for i, c := range all {
		if i > 0 && i%atOnce == 0 {
			admission.Yield()
		}
		close(c)
	}
}

func (w *orderWatcher) takeChanged(v *fsm.View) (taken []chan struct{}) {
	changed, all := dispatch.NodesWithChangedOrders(w.examined, v)
	w.mu.Lock()
	defer w.mu.Unlock()

	w.examined = v
	nodes := maps.Keys(changed)
	if all {
		nodes = maps.Keys(w.waiting)
	}

	for node := range nodes {
		if c := w.waiting[node]; c != nil {
			taken = append(taken, c)
			delete(w.waiting, node)
		}
	}

	return taken
}
