package gossip

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/memberlist"

	"bcm/cluster/transport"
	"bcm/fsm"
)

const (
	rejoinEvery  = 5 * time.Second
	leaveTimeout = time.Second

	// With these, a ring of 200 members finds a failed one within ten seconds.
	probeInterval = 600 * time.Millisecond
	probeTimeout  = 300 * time.Millisecond
)

// Config configures a member of the ring.
type Config struct {
	ID, Cluster string
	Bind        string   // host:port, UDP and TCP
	Advertise   string   // address at which others reach it; Bind if empty
	Keys        [][]byte // 32 bytes each; the first encrypts, all decrypt
	Seeds       []string // addresses for the first contact; Managers has the others
	Network     transport.Network

	Managers    func() []fsm.Peer // returns the managers, with their addresses for gossip
	CurrentView func() *fsm.View  // returns the state, which lists the nodes allowed in the ring; nil for agents
}

// Ring is the ring in which members find and probe each other.
type Ring struct {
	ring     *memberlist.Memberlist
	delegate *delegate
	metas    *metadataStore
	statuses *statuses
	reader   *memberlist.Config
	managers func() []fsm.Peer
	seeds    []string
	log      hclog.Logger

	keysMu sync.Mutex // memberlist changes the list of keys in place
	keys   *memberlist.Keyring
}

// delegate describes this member to memberlist, and decides who may be in the ring.
type delegate struct {
	id          string
	currentView func() *fsm.View
	meta        []byte
	log         hclog.Logger
}

// New creates a ring with only this member. [Ring.Run] joins the others.
func New(cfg Config, m Metadata, log hclog.Logger) (*Ring, error) {
	data, err := m.encode()
	if err != nil {
		return nil, err
	}

	keys, err := memberlist.NewKeyring(cfg.Keys, cfg.Keys[0])
	if err != nil {
		return nil, fmt.Errorf("gossip: %w", err)
	}

	net, err := newWire(cfg, log)
	if err != nil {
		return nil, err
	}

	own := &delegate{
		id:          cfg.ID,
		currentView: cfg.CurrentView,
		meta:        data,
		log:         log,
	}

	statuses := newStatuses()
	g := &Ring{
		delegate: own,
		keys:     keys,
		metas:    newMetadataStore(statuses.readSoon),
		statuses: statuses,
		managers: cfg.Managers,
		seeds:    cfg.Seeds,
		log:      log,
	}

	net.peers.published = func(id string) string {
		m := g.metas.get(id)
		return cmp.Or(m.Gossip, m.Member)
	}

	c := memberlist.DefaultLANConfig()
	c.Name = cfg.ID
	c.Label = cfg.Cluster // otherwise, two clusters with the same key would merge
	c.Keyring = keys
	c.GossipVerifyIncoming, c.GossipVerifyOutgoing = true, true
	c.EnableCompression = false
	c.BindPort, c.AdvertisePort = net.port, net.port
	c.TCPTimeout = 3 * time.Second
	c.ProbeInterval, c.ProbeTimeout = probeInterval, probeTimeout
	c.SuspicionMaxTimeoutMult = 2
	c.DeadNodeReclaimTime = time.Second // a node may return with another port
	c.Transport = net
	c.Delegate = own
	c.Events = g.metas
	c.Alive = own
	c.Conflict = own
	c.Logger = log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Trace}) // it warns of each lost packet
	c.LogOutput = nil
	g.reader = readerConfig(*c, net, statuses)

	if g.ring, err = memberlist.Create(c); err != nil {
		return nil, errors.Join(fmt.Errorf("gossip: %w", err), net.Shutdown())
	}

	return g, nil
}

// Run keeps the ring together until ctx ends. After a long partition, members have forgotten
// each other and would not rejoin by themselves.
func (g *Ring) Run(ctx context.Context) {
	tick := time.NewTicker(rejoinEvery)
	defer tick.Stop()
	for {
		if missing := g.addressesToJoin(); len(missing) > 0 {
			if err := joinSeeds(ctx, g.ring, missing); err != nil {
				g.log.Debug("cannot reach some members by gossip", "error", err)
			}
		}

		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// addressesToJoin returns the gossip addresses of managers that are not in the ring, and the seeds
// while the ring has no other member.
func (g *Ring) addressesToJoin() []string {
	inRing := make(map[string]bool)
	for _, m := range g.ring.Members() {
		inRing[m.Name] = true
	}

	var addrs []string
	for _, m := range g.managers() {
		if m.ID != g.delegate.id && !inRing[m.ID] {
			addrs = append(addrs, m.ID+"/"+m.Address)
		}
	}

	if len(inRing) == 1 {
		addrs = append(addrs, g.seeds...)
	}

	return addrs
}

// Managers returns the managers of a state, with their addresses for gossip.
func Managers(v *fsm.View) (managers []fsm.Peer) {
	for n := range v.Nodes.By("role", fsm.RoleManager) {
		if n.Addresses.Gossip != "" {
			managers = append(managers, fsm.Peer{ID: n.ID, Address: n.Addresses.Gossip})
		}
	}

	return managers
}

// MemberAddress returns the address of the members' port that a manager has published, or "".
func (g *Ring) MemberAddress(id string) string { return g.metas.get(id).Member }

// Address returns the address at which others reach this member by gossip.
func (g *Ring) Address() string {
	me := g.ring.LocalNode()
	return me.Address()
}

// Keys returns the keys. The first one encrypts.
func (g *Ring) Keys() [][]byte {
	g.keysMu.Lock()
	defer g.keysMu.Unlock()

	return slices.Clone(g.keys.GetKeys())
}

// SetKeys replaces the keys. Each has 32 bytes. The first one encrypts from now on; all of them
// decrypt.
func (g *Ring) SetKeys(keys [][]byte) error {
	g.keysMu.Lock()
	defer g.keysMu.Unlock()

	ring := g.keys
	for _, key := range keys {
		if err := ring.AddKey(key); err != nil {
			return fmt.Errorf("gossip: %w", err)
		}
	}

	if err := ring.UseKey(keys[0]); err != nil {
		return fmt.Errorf("gossip: %w", err)
	}

	for _, old := range slices.Clone(ring.GetKeys()) {
		if !slices.ContainsFunc(keys, func(key []byte) bool { return bytes.Equal(key, old) }) {
			if err := ring.RemoveKey(old); err != nil {
				return fmt.Errorf("gossip: %w", err)
			}
		}
	}

	return nil
}

// Leave tells the ring that this member leaves.
func (g *Ring) Leave() error { return g.ring.Leave(leaveTimeout) }

// Close closes the member's gossip port.
func (g *Ring) Close() error { return g.ring.Shutdown() }

// checkAdmission returns an error if a node may not be in the ring. Without a state, as in an agent
// or in a manager that is still joining, the key is the only requirement.
func (d *delegate) checkAdmission(id string, data []byte) error {
	m, err := decodeMetadata(data)
	if err != nil {
		return fmt.Errorf("node %s: %w", id, err)
	}

	if id == d.id || d.currentView == nil {
		return nil
	}

	v := d.currentView()
	if v.Nodes.Len() == 0 {
		return nil
	}

	n, ok := v.Nodes.Get(id)
	if !ok {
		return fmt.Errorf("node %s does not belong to the grid", id)
	}
	if m.Manager && !n.Has(fsm.RoleManager) {
		return fmt.Errorf("node %s claims to be a manager, but isn't one", id)
	}

	return nil
}

// NotifyAlive implements [memberlist.AliveDelegate].
func (d *delegate) NotifyAlive(n *memberlist.Node) error { return d.checkAdmission(n.Name, n.Meta) }

// NotifyConflict implements [memberlist.ConflictDelegate].
func (d *delegate) NotifyConflict(known, other *memberlist.Node) {
	d.log.Debug("two members use the same id", "id", known.Name, "known", known.Address(), "other", other.Address())
}

// NodeMeta implements [memberlist.Delegate].
func (d *delegate) NodeMeta(limit int) []byte { return d.meta[:min(limit, len(d.meta))] }

// NotifyMsg implements [memberlist.Delegate]. Gossip carries no messages.
func (d *delegate) NotifyMsg([]byte) {}

// GetBroadcasts implements [memberlist.Delegate].
func (d *delegate) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState implements [memberlist.Delegate].
func (d *delegate) LocalState(bool) []byte { return nil }

// MergeRemoteState implements [memberlist.Delegate].
func (d *delegate) MergeRemoteState([]byte, bool) {}
