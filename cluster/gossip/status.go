package gossip

import (
	"context"
	"errors"
	"maps"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"bcm/fsm"
)

// memberlist has no event for a suspicion, and doesn't tell a member that has left from one that has
// failed. It shows these states only to a member that joins. So a manager has a reader: a second
// memberlist without a network, which asks to join and never gets in.

const readEvery = time.Second

var statusOfState = map[memberlist.NodeStateType]fsm.GossipStatus{
	memberlist.StateAlive:   fsm.GossipAlive,
	memberlist.StateSuspect: fsm.GossipSuspect,
	memberlist.StateDead:    fsm.GossipFailed,
	memberlist.StateLeft:    fsm.GossipLeft,
}

// Observation is what the ring says about a member. It is empty for a node that was never in the ring.
type Observation struct {
	Status fsm.GossipStatus
	Since  time.Time
	// Unsteady says that the member had failed shortly before. One behind a firewall keeps coming back,
	// because it can still tell the others that it is alive.
	Unsteady bool

	failedUntil time.Time
}

// steadyAfter is how long after a failure a member counts as steady again.
const steadyAfter = time.Minute

// then returns the observation that follows on a change of the status.
func (o Observation) then(status fsm.GossipStatus, now time.Time) Observation {
	if o.Status == fsm.GossipFailed {
		o.failedUntil = now
	}

	o.Status, o.Since = status, now
	o.Unsteady = now.Sub(o.failedUntil) < steadyAfter

	return o
}

// statuses keeps the status of each member, also after memberlist has forgotten it.
type statuses struct {
	readNow chan struct{} // has room for one signal

	mu      sync.Mutex
	changed bool // by the last list
	byID    map[string]Observation
}

func newStatuses() *statuses {
	return &statuses{readNow: make(chan struct{}, 1), byID: make(map[string]Observation)}
}

var errOnlyReading = errors.New("the reader joins no ring")

// readerWire lets the reader dial its member, and receive nothing.
type readerWire struct{ *wire }

func (readerWire) PacketCh() <-chan *memberlist.Packet { return nil }
func (readerWire) StreamCh() <-chan net.Conn           { return nil }
func (readerWire) Shutdown() error                     { return nil }

// readerConfig returns the configuration of a member's reader. The ring refuses it, because it has no metadata.
func readerConfig(member memberlist.Config, w *wire, s *statuses) *memberlist.Config {
	c := &member
	c.Name += "-reader"
	c.Transport, c.Merge = readerWire{w}, s
	c.Delegate, c.Events = nil, nil
	c.Alive, c.Conflict = nil, nil
	c.ProbeInterval, c.GossipInterval = 0, 0
	c.PushPullInterval = 0

	return c
}

// NotifyMerge implements [memberlist.MergeDelegate] for the reader.
func (s *statuses) NotifyMerge(members []*memberlist.Node) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, m := range members {
		if status := statusOfState[m.State]; status != s.byID[m.Name].Status {
			s.byID[m.Name] = s.byID[m.Name].then(status, time.Now())
			s.changed = true
		}
	}

	return errOnlyReading
}

// read calls joinSelf, forgets nodes that the grid doesn't have, and reports whether a status has changed.
func (s *statuses) read(v *fsm.View, joinSelf func()) (changed bool) {
	s.mu.Lock()
	s.changed = false
	s.mu.Unlock()

	joinSelf()

	s.mu.Lock()
	defer s.mu.Unlock()

	maps.DeleteFunc(s.byID, func(id string, _ Observation) bool {
		_, known := v.Nodes.Get(id)
		return !known
	})

	return s.changed
}

func (s *statuses) readSoon() {
	select {
	case s.readNow <- struct{}{}:
	default: // a signal is pending already
	}
}

// Watch keeps the results of [Ring.Status] up to date until ctx ends, and calls onChange after each
// change. Only managers call it.
func (g *Ring) Watch(ctx context.Context, onChange func()) {
	reader, err := memberlist.Create(g.reader)
	if err != nil {
		g.log.Error("cannot read the states of gossip", "error", err)
		return
	}
	defer func() { _ = reader.Shutdown() }()

	tick := time.NewTicker(readEvery)
	defer tick.Stop()

	self := []string{g.delegate.id + "/" + g.Address()}
	joinSelf := func() { _, _ = reader.Join(self) } // always ends with errOnlyReading

	for {
		if g.statuses.read(g.delegate.currentView(), joinSelf) {
			onChange()
		}

		select {
		case <-tick.C:
		case <-g.statuses.readNow:
		case <-ctx.Done():
			return
		}
	}
}

// Status returns what the ring says about a node.
func (g *Ring) Status(id string) Observation {
	g.statuses.mu.Lock()
	defer g.statuses.mu.Unlock()

	return g.statuses.byID[id]
}
