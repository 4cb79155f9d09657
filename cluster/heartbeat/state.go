package heartbeat

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/traffic"
)

const (
	keepProgressFor = time.Minute      // after the progress was last updated
	keepContactsFor = 10 * time.Minute // after the last contact
	aliveFor        = 1500 * time.Millisecond
	longSilence     = fsm.ClientPollTimeout + 5*time.Second // long enough for a node to be marked offline
)

// Config connects a [State] to its manager.
type Config struct {
	ID          string                     // node id of this manager
	CurrentView func() *fsm.View           // returns the replicated state
	Disk        func() raftstore.DiskState // describes this manager's disk
	// delivers a heartbeat
	Send func(ctx context.Context, manager string, m Message) (Reply, error)
	// called when a node appears that was silent before; must not block
	NodeAppeared func()
	Traffic      func(*fsm.View) traffic.Report // counts this manager's transfers; may be nil
	IsCrowded    func() bool                    // this manager has lately turned nodes away; may be nil
	Log          hclog.Logger
}

// State holds the data that managers share by heartbeat instead of the log. It is safe for
// concurrent use.
type State struct {
	cfg Config

	// mu guards the maps and tunnels. progressChanged and requestsChanged are closed and replaced
	// under it, together with the change that they announce. The functions of cfg are never called
	// while it is held. The fields from lag on have locks of their own.
	mu              sync.Mutex
	seen            map[string]time.Time // last contact with each node, at any manager
	seenLocally     map[string]time.Time // recent contacts at this manager
	inContact       int                  // as of the last heartbeat
	peers           map[string]Peer
	progress        map[string]progressEntry
	progressChanged chan struct{}
	tunnels         tunnels                  // of this manager; replaced, never modified
	folders         map[string]folderRequest // requests of this manager that wait for an answer, by id
	requestsChanged chan struct{}            // closed when the tunnel or folder requests change
	sendNow         chan struct{}            // requests an immediate heartbeat; has room for one signal

	lag         lagTracker
	comparisons comparisons
	reach       reachability
	diskFaults  diskFaults
	connections connections
}

// Peer is what the last heartbeat of another manager said.
type Peer struct {
	ReceivedAt  time.Time
	Applied     uint64 // index of its state
	DiskFull    bool   // the manager's disk has no room for changes
	Disk        raftstore.DiskState
	Traffic     traffic.Report
	Unreachable bool // a call to it has failed since that heartbeat
	Diverged    bool // its state differs from the one here at the same index

	Understands int // newest version of the stored formats that its process supports

	hears   map[string]bool
	crowded bool
	tunnels tunnels
	folders []fsm.FolderRequest
}

type progressEntry struct {
	fsm.Progress
	at    time.Time
	local bool // reported to this manager by the node itself
}

// New returns the state of a manager that has heard nothing yet.
func New(cfg Config) *State {
	if cfg.IsCrowded == nil {
		cfg.IsCrowded = func() bool { return false }
	}

	return &State{
		cfg:             cfg,
		seen:            map[string]time.Time{},
		seenLocally:     map[string]time.Time{},
		peers:           map[string]Peer{},
		progress:        map[string]progressEntry{},
		folders:         map[string]folderRequest{},
		progressChanged: make(chan struct{}),
		requestsChanged: make(chan struct{}),
		sendNow:         make(chan struct{}, 1),
		reach:           reachability{news: map[probeKey]probeNews{}},
		diskFaults:      diskFaults{byNode: map[string]diskFault{}},
		connections:     connections{calls: map[string]call{}},
	}
}

// Seen records that a node has just been in contact with this manager.
func (s *State) Seen(node string) {
	if s.recordContact(node, time.Now(), true) {
		s.cfg.NodeAppeared()
	}
}

// recordContact stores a contact, and reports whether the node was new or had been silent for a
// while.
func (s *State) recordContact(node string, at time.Time, local bool) (appeared bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	last, ok := s.seen[node]
	if at.After(last) {
		s.seen[node] = at
	}
	if local {
		s.seenLocally[node] = at
	}

	return !ok || at.Sub(last) > longSilence
}

// LastSeen returns when a node was last in contact with any manager, or zero.
func (s *State) LastSeen(node string) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.seen[node]
}

// InContact returns the number of nodes that are not silent.
func (s *State) InContact() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.inContact
}

// IsCrowded reports whether nodes may be silent only because they wait for their turn at some manager.
func (s *State) IsCrowded(now time.Time) bool {
	isCrowded := s.cfg.IsCrowded()

	s.mu.Lock()
	defer s.mu.Unlock()

	for _, peer := range s.peers {
		isCrowded = isCrowded || peer.crowded && now.Sub(peer.ReceivedAt) < longSilence
	}

	return isCrowded
}

// Alive returns the state of another manager, and whether its last heartbeat is recent.
func (s *State) Alive(id string, now time.Time) (Peer, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	peer, ok := s.peers[id]
	return peer, ok && now.Sub(peer.ReceivedAt) <= aliveFor
}

// CanWrite reports whether another manager is alive, and has a disk that works and has room.
func (s *State) CanWrite(id string, now time.Time) bool {
	peer, alive := s.Alive(id, now)
	return alive && !peer.DiskFull && s.DiskFault(id) == ""
}

// markUnreachable records that a manager cannot be called, before its last heartbeat expires.
func (s *State) markUnreachable(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if peer, ok := s.peers[id]; ok {
		peer.Unreachable = true
		s.peers[id] = peer
	}
}

// maxApplied returns the highest index that another manager has reported as applied.
func (s *State) maxApplied() (index uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, peer := range s.peers {
		index = max(index, peer.Applied)
	}

	return index
}

// SetPeer records the contents of another manager's heartbeat.
func (s *State) SetPeer(id string, p Peer) {
	s.mu.Lock()
	defer s.mu.Unlock()

	previous := s.peers[id]
	s.peers[id] = p
	s.notifyTunnels(previous.tunnels, p.tunnels)

	if slices.ContainsFunc(p.folders, func(r fsm.FolderRequest) bool { return !slices.Contains(previous.folders, r) }) {
		s.wakeNodes()
	}
}

// WakeNodes wakes the nodes that wait for orders.
func (s *State) WakeNodes() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wakeNodes()
}

// wakeNodes is [State.WakeNodes] for a caller that holds the lock.
func (s *State) wakeNodes() {
	close(s.requestsChanged)
	s.requestsChanged = make(chan struct{})
}

// RequestsChanged returns a channel that is closed when the set of wanted tunnels changes, a manager
// requests another folder listing, or [State.WakeNodes] is called.
func (s *State) RequestsChanged() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requestsChanged
}

// sendSoon requests an immediate heartbeat.
func (s *State) sendSoon() {
	select {
	case s.sendNow <- struct{}{}:
	default: // one is requested already
	}
}

// SetProgress records the progress of runs, as reported by their node. Reports about an
// attempt before the latest known one are ignored.
func (s *State) SetProgress(all []fsm.Progress) { s.setProgress(all, true) }

func (s *State) setProgress(all []fsm.Progress, local bool) {
	if len(all) == 0 {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	changed := false
	for _, p := range all {
		old, ok := s.progress[p.Run]
		outdated := old.Attempt > p.Attempt
		repeated := old.Progress == p && !local
		if ok && (outdated || repeated) {
			continue
		}

		s.progress[p.Run] = progressEntry{p, time.Now(), local}
		changed = changed || old.Progress != p
	}

	if changed {
		close(s.progressChanged)
		s.progressChanged = make(chan struct{})
	}
}

// Progress returns the progress of a run, if its node has reported it within the last minute.
func (s *State) Progress(run string) (fsm.Progress, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p, ok := s.progress[run]
	return p.Progress, ok
}

// AllProgress returns the known progress of all runs, in no order.
func (s *State) AllProgress() []fsm.Progress {
	s.mu.Lock()
	defer s.mu.Unlock()

	all := make([]fsm.Progress, 0, len(s.progress))
	for _, p := range s.progress {
		all = append(all, p.Progress)
	}

	return all
}

// ProgressChanged returns a channel that is closed at the next change of any progress.
func (s *State) ProgressChanged() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.progressChanged
}
