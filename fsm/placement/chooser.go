package placement

import (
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
// Storages are chosen by their load. Data then stays until its storage drains, is offline for long or no
// longer meets the requirements, or until [Chooser.Balance] moves it.
type Chooser struct {
	v        *fsm.View
	now      table.Time
	managers candidates
	storages candidates
	expected *expectedLoads // see loads

	refusedVolume string // id of a volume that is full, although the state doesn't say so yet
}

// New prepares choices among the nodes as they are now.
func New(v *fsm.View, now time.Time) *Chooser {
	c := &Chooser{v: v, now: table.At(now)}
	c.managers, c.storages = c.candidates(fsm.RoleBackupManager), c.candidates(fsm.RoleStorage)
	c.managers.best, c.storages.best = c.managers.highestScore, c.bestStorage
	return c
}

// candidates are the nodes of a role that may win clients, or keep those that they have.
type candidates struct {
	all       []candidate
	hashes    []uint64 // of their ids, in the same order; separate because each choice reads all of them
	maxWeight float64

	hasBuckets bool // some of them are storages in a bucket

	best func(w wish, accept func(*candidate) bool) *fsm.Node // nil if none is accepted
}

// wish asks for the next node of a client or a volume.
type wish struct {
	key     string      // its id
	current []string    // its present nodes
	taken   []*fsm.Node // chosen so far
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
	for _, pool := range []candidates{c.managers, c.storages} {
		for _, one := range pool.all {
			if !one.ready && one.graceEnd > c.now && (next.IsZero() || one.graceEnd.Time().Before(next)) {
				next = one.graceEnd.Time()
			}
		}
	}

	for n := range offlineStorages(c.v) {
		at := n.OfflineSince().Add(copyOfflineGrace)
		if at > c.now && (next.IsZero() || at.Time().Before(next)) {
			next = at.Time()
		}
	}

	return next
}

// Fingerprint returns a hash of everything that the choices depend on, apart from the clients and
// their repositories. While it is the same, so are the choices for unchanged clients.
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
	if won := c.managers.pick(client.ID, current, req, managersPerClient, nil); len(won) > 0 {
		return won
	}

	return c.remainingNodes(current, req)
}

// Storages chooses the storages of a repository, the primary first.
func (c *Chooser) Storages(r *fsm.Repository) []string { return c.count(r, c.storagesOf(r)) }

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

	if won := c.storages.pick(r.ID, r.Storages, req, req.copies, nil); len(won) > 0 {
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
	// prefers selects the nodes that come first as the next one after those chosen; nil selects none.
	prefers func(chosen []*fsm.Node, n *fsm.Node) bool
}

// requirementsOf combines what the clients of a repository require of its storages. The
// greatest number of copies counts.
func requirementsOf(v *fsm.View, repository string) requirements {
	req := requirements{copies: 1}

	r, ok := v.Repositories.Get(repository)
	if ok && r.Parent != "" {
		repository, req.accepts = r.Parent, fitsVolume(v, r)
	}

	for c := range v.Clients.By("repository", repository) {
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

// pick chooses at most n nodes for key, in addition to those already chosen. Two copies
// never share a failure domain that the requirements name; without a named one, they avoid
// it where possible.
func (pool *candidates) pick(
	key string,
	current []string,
	req requirements,
	n int,
	chosen []*fsm.Node,
) (won []string) {
	taken := slices.Clone(chosen)
	for len(won) < n {
		w := wish{key, current, taken}
		best := pool.bestPreferred(w, &req)
		if best == nil {
			best = pool.bestOfKind(w, func(c *candidate) bool {
				apart := req.copies == 0 || req.sameDomain(taken, c.node) == nil
				return apart && pool.eligible(c, current, &req, taken)
			})
		}
		if best == nil && req.copies > 0 && req.spread == "" {
			best = pool.bestOfKind(w, func(c *candidate) bool { return pool.eligible(c, current, &req, taken) })
		}
		if best == nil {
			break
		}

		taken, won = append(taken, best), append(won, best.ID)
	}

	return won
}

// bestPreferred returns the best of the nodes that the requirements prefer, nil if none may be chosen.
func (pool *candidates) bestPreferred(w wish, req *requirements) *fsm.Node {
	if req.prefers == nil {
		return nil
	}

	return pool.best(w, func(c *candidate) bool {
		apart := req.spread == "" || req.sameDomain(w.taken, c.node) == nil
		return apart && req.prefers(w.taken, c.node) && pool.eligible(c, w.current, req, w.taken)
	})
}

func (pool *candidates) eligible(c *candidate, current []string, req *requirements, taken []*fsm.Node) bool {
	return (c.ready || slices.Contains(current, c.node.ID)) &&
		!slices.Contains(taken, c.node) &&
		req.whyUnmet(c.node) == "" &&
		(req.accepts == nil || req.accepts(c.node))
}

// highestScore returns the node with the highest score among those that accept allows. It
// skips most nodes early, when their hash is too low to win even with the greatest weight.
func (pool *candidates) highestScore(w wish, accept func(*candidate) bool) (best *fsm.Node) {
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
		if score <= bestScore || !accept(c) {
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
