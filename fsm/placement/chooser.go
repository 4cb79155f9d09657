package placement

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"math"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

const (
	// managersPerClient is the number of backup managers of a client: the preferred one and
	// a stand-in.
	managersPerClient = 2
	// offlineGrace is how long an offline node keeps its clients, so that a restart moves
	// nothing.
	offlineGrace = 5 * time.Minute
	// copyOfflineGrace is how long an offline storage still counts as having its copies, so
	// that a short repair does not cause all of them to be copied again.
	copyOfflineGrace = time.Hour
)

// Chooser chooses the nodes that are responsible for clients' data. It is not safe for concurrent use.
//
// Backup managers are chosen by rendezvous hashing: each pair of client and node has a fixed score that
// grows with the slots of the node, so a node that joins or leaves moves only the clients that it wins or loses.
//
// Storages are chosen by their [drawbacks], and then by their load. Data stays until its storage drains, is
// offline for long, has no room or no longer meets the requirements, or until [Chooser.Balance] moves it.
type Chooser struct {
	v        *fsm.View
	now      table.Time
	managers candidates
	storages candidates
	expected *expectedLoads // see loads

	diskSites   map[string]bool
	near        map[string]nearSites // by repository; see readerSites
	chosen      map[string][]string  // the storages of the volumes that this chooser has changed
	incoming    map[string]int64     // by storage; see incomingBytes
	shortOfRoom bool                 // a storage was passed over for lack of room

	refusedVolume string // id of a volume that is full, although the state doesn't say so yet
}

// New prepares choices among the nodes as they are now.
func New(v *fsm.View, now time.Time) *Chooser {
	c := &Chooser{
		v:         v,
		now:       table.At(now),
		diskSites: map[string]bool{},
		near:      map[string]nearSites{},
		chosen:    map[string][]string{},
		incoming:  map[string]int64{},
	}

	c.managers, c.storages = c.candidates(fsm.RoleBackupManager), c.candidates(fsm.RoleStorage)
	for n := range v.Nodes.By("role", fsm.RoleStorage) {
		if !n.InBucket() {
			c.diskSites[n.Site] = true
		}
	}

	return c
}

// candidates are the nodes of a role that may win clients, or keep those that they have.
type candidates struct {
	all       []candidate
	hashes    []uint64 // of their ids, in the same order; separate because each choice reads all of them
	maxWeight float64

	hasBuckets bool // some of them are storages in a bucket
}

// wish asks for the next node of a client or a volume.
type wish struct {
	key     string      // its id
	current []string    // its present nodes
	taken   []*fsm.Node // chosen so far

	volume  *fsm.Repository // whose data a storage must take; nil for a new one
	near    nearSites
	sources []*fsm.Node // see [Chooser.sources]
}

func (c *Chooser) wishFor(volume *fsm.Repository, taken []*fsm.Node) wish {
	return wish{
		key:     volume.ID,
		taken:   taken,
		volume:  volume,
		near:    c.readerSites(volume),
		sources: c.sources(volume),
	}
}

// candidate is a node that may be chosen.
type candidate struct {
	node     *fsm.Node
	weight   float64
	ready    bool       // may win new clients
	graceEnd table.Time // a node that is not ready keeps its clients until then
}

func (c *Chooser) candidates(role string) (pool candidates) {
	for n := range c.v.Nodes.By("role", role) {
		one := candidate{
			node:   n,
			weight: float64(max(1, n.Slots)),
			ready:  n.WhyUnready(role) == "",
		}
		if n.Status == fsm.Offline && n.Mode == fsm.Active {
			one.graceEnd = n.OfflineSince().Add(offlineGrace)
		}

		if one.ready || one.graceEnd > c.now {
			pool.all = append(pool.all, one)
			pool.hashes = append(pool.hashes, hashOf(n.ID))
			pool.maxWeight = max(pool.maxWeight, one.weight)
			pool.hasBuckets = pool.hasBuckets || role == fsm.RoleStorage && n.InBucket()
		}
	}

	return pool
}

// NextChange returns when the choice may change because a grace period ends, zero when none is
// running.
func (c *Chooser) NextChange() (next time.Time) {
	consider := func(at table.Time) {
		if at > c.now && (next.IsZero() || at.Time().Before(next)) {
			next = at.Time()
		}
	}

	for _, one := range c.managers.all {
		consider(one.graceEnd)
	}
	for _, one := range c.storages.all {
		consider(cmp.Or(one.graceEnd, steadyAt(one.node)))
	}
	for n := range offlineStorages(c.v) {
		consider(n.OfflineSince().Add(copyOfflineGrace))
	}

	return next
}

// Fingerprint returns a hash of everything that the choices depend on, apart from the clients and
// their repositories. While it is the same, so are the choices for unchanged clients, except for
// [Chooser.NextRecheck].
func (c *Chooser) Fingerprint() uint64 {
	h := fnv.New64a()
	for _, pool := range []candidates{c.managers, c.storages} {
		for _, one := range pool.all {
			fmt.Fprintln(h, one.node.ID, one.weight, one.ready)
		}
		h.Write([]byte{0})
	}

	for n := range c.v.Nodes.All() {
		fmt.Fprintln(h, n.ID, n.Roles, n.Mode, n.Site, n.Bucket.StoreID, n.Bucket.Owner, n.WhyBucketUnusable() == "")
		if n.Has(fsm.RoleStorage) {
			fmt.Fprintln(h, n.PresentMachine().Hardware, n.PresentMachine(), n.Addresses.Storage)
			fmt.Fprintln(h, n.Up(), n.IsUnreachable(), steadyAt(n) > c.now, isMeasured(n), fsm.IsVolumeFull(n))
		}
		if len(n.Labels) > 0 {
			h.Write(table.MustEncode(n.Labels))
		}
	}

	for b := range c.v.Buckets.All() {
		fmt.Fprintln(h, b.ID, b.Report.Locks.Mode, b.Report.Locks.Period)
	}

	for n := range offlineStorages(c.v) {
		fmt.Fprintln(h, n.ID, c.offlineTooLong(n))
	}

	return h.Sum64()
}

// BackupManagers chooses the backup managers of a client, the preferred one first. A client with an
// agent of its own has only that one.
func (c *Chooser) BackupManagers(client *fsm.Client) []string {
	if client.Node != "" {
		n, ok := c.v.Nodes.Get(client.Node)
		if ok && n.Mode != fsm.Draining {
			return []string{n.ID}
		}
		return nil
	}

	var current []string
	if a, ok := c.v.Assignments.Get(client.ID); ok {
		current = a.Managers
	}

	req := requirements{constraints: []*fsm.Constraint{&client.Placement.Managers}}
	if won := c.pickManagers(wish{key: client.ID, current: current}, req); len(won) > 0 {
		return won
	}

	return c.remainingNodes(current, req)
}

// Storages chooses the storages of a repository, the primary first.
func (c *Chooser) Storages(r *fsm.Repository) []string {
	storages, ok := c.chosen[r.ID]
	if !ok {
		storages = c.storagesOf(r)
		c.count(r, storages)
	}

	return storages
}

func (c *Chooser) storagesOf(r *fsm.Repository) []string {
	req := requirementsOf(c.v, r.ID)
	if r.HasData && len(r.Storages) > 0 {
		if s := c.replicas(r, req); s.storages != nil {
			return s.storages
		}
	}

	// All storages are lost, so anything that is left is better than an empty repository.
	if storage := bucketWithOldCopy(c.v, r); storage != "" {
		return []string{storage}
	}

	w := wish{
		key:     r.ID,
		current: r.Storages,
		near:    c.readerSites(r),
		sources: c.sources(r),
	}
	if won := c.pickStorages(w, req, req.copies); len(won) > 0 {
		return won
	}

	return c.remainingNodes(r.Storages, req)
}

// remainingNodes returns the current nodes that stay when no other node can be chosen: those that
// neither drain nor violate the requirements.
func (c *Chooser) remainingNodes(current []string, req requirements) (keep []string) {
	for _, id := range current {
		n, ok := c.v.Nodes.Get(id)
		if ok && n.Mode != fsm.Draining && req.whyUnmet(n) == "" {
			keep = append(keep, id)
		}
	}

	return keep
}

// requirements are what the nodes of a client or a repository must fulfil.
type requirements struct {
	copies      int // 0 when backup managers are chosen, for which failure domains do not count
	spread      string
	constraints []*fsm.Constraint

	accepts func(*fsm.Node) bool // limits the nodes that may be added; nil accepts all
	locks   []*fsm.Node          // storages whose locks the new ones should match
}

// requirementsOf combines what the clients of a repository require of its storages. The
// greatest number of copies counts.
func requirementsOf(v *fsm.View, repository string) requirements {
	req := requirements{copies: 1}
	for c := range v.Clients.By("repository", v.WholeRepository(repository)) {
		req.copies = max(req.copies, c.WantedCopies())
		if req.spread == "" {
			req.spread = c.Placement.Spread
		}
		req.constraints = append(req.constraints, &c.Placement.Storages)
	}

	return req
}

// whyUnmet returns why a node does not meet the requirements, "" when it does.
func (req *requirements) whyUnmet(n *fsm.Node) string {
	for _, c := range req.constraints {
		if why := n.WhyUnfit(c); why != "" {
			return why
		}
	}

	return ""
}

// domain returns the failure domain of a node. Copies in one domain are lost together.
func (req *requirements) domain(n *fsm.Node) string {
	if key, ok := strings.CutPrefix(req.spread, fsm.SpreadLabel); ok {
		return n.Labels[key]
	}
	return n.Site
}

// sameDomain returns the chosen node that shares a failure domain with n, nil when there is
// none.
func (req *requirements) sameDomain(chosen []*fsm.Node, n *fsm.Node) *fsm.Node {
	for _, other := range chosen {
		if req.domain(other) == req.domain(n) {
			return other
		}
	}

	return nil
}

func (c *Chooser) pickManagers(w wish, req requirements) []string {
	for range managersPerClient {
		if best := c.managers.highestScore(w, &req); best != nil {
			w.taken = append(w.taken, best)
		}
	}

	return idsOf(w.taken)
}

func (c *candidate) isEligible(w wish, req *requirements) bool {
	return (c.ready || slices.Contains(w.current, c.node.ID)) &&
		!slices.Contains(w.taken, c.node) &&
		req.whyUnmet(c.node) == "" &&
		(req.accepts == nil || req.accepts(c.node))
}

// highestScore returns the eligible node with the highest score. It
// skips most nodes early, when their hash is too low to win even with the greatest weight.
func (pool *candidates) highestScore(w wish, req *requirements) (best *fsm.Node) {
	k := hashOf(w.key)
	var floor uint64
	var bestScore float64
	for i, hash := range pool.hashes {
		draw := mix(k ^ hash)
		if draw < floor {
			continue
		}

		c := &pool.all[i]
		score := c.weight / -math.Log((float64(draw>>11)+0.5)/(1<<53))
		if score <= bestScore || !c.isEligible(w, req) {
			continue
		}

		best, bestScore = c.node, score
		floor = uint64(math.Exp(-pool.maxWeight/bestScore) * (1 - 1e-9) * (1 << 63) * 2)
	}

	return best
}

func hashOf(id string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(id))
	return h.Sum64()
}

// mix spreads the bits of x: the finalizer of splitmix64.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
