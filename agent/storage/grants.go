package storage

import (
	"sync/atomic"
	"time"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/blob"
)

// Rights is a set of operations that a node may do in a namespace. No right implies another.
type Rights uint8

const (
	// Read allows listing and reading.
	Read Rights = 1 << iota
	// Write allows storing new blobs and deleting session markers.
	Write
	// Delete allows deleting blobs of the minimum age and replacing the one replaceable blob.
	// Only the holder of the repository's maintenance lease has it.
	Delete
)

// has reports whether r contains all rights in need.
func (r Rights) has(need Rights) bool { return r&need == need }

// AnyNamespace in a [Grant] means all namespaces.
const AnyNamespace = "*"

// Grant gives one node rights in one namespace or in all. If several grants apply, their rights
// are combined and the greatest fence counts.
type Grant struct {
	Peer      string // node id
	Namespace string // or AnyNamespace
	Rights    Rights
	// Fence is the fence of the order that the grant was made for. Requests with a smaller
	// fence come from an outdated order and are refused.
	Fence blob.Fence
}

// Table defines what every node may do on a storage.
type Table struct {
	Version blob.Fence // of the state from which the table was derived
	Grants  []Grant
	Quotas  map[string]int64 // bytes by namespace; unlimited if missing
}

// Grants holds the current [Table] and the time of its last confirmation. The zero value
// answers every request with "try again". Its methods are safe for concurrent use.
type Grants struct {
	current atomic.Pointer[confirmedTable]
}

// confirmedTable is an indexed [Table] with the time of its last confirmation.
type confirmedTable struct {
	version     blob.Fence
	confirmedAt time.Time
	grants      map[grantee]Grant
	quotas      map[string]int64
	replaced    chan struct{} // closed when another table is current
}

type grantee struct{ peer, namespace string }

// grantFor returns the grant of a peer for a namespace.
func (c *confirmedTable) grantFor(peer, ns string) (grant Grant, known bool) {
	grant, known = c.grants[grantee{peer, ns}]
	all, everywhere := c.grants[grantee{peer, AnyNamespace}]
	grant.Rights |= all.Rights
	return grant, known || everywhere
}

// Set replaces the table by one confirmed at the given time. The caller makes sure that it is
// the current one: after a recovery of the cluster its version may be smaller.
func (g *Grants) Set(t Table, at time.Time) {
	next := &confirmedTable{
		version:     t.Version,
		confirmedAt: at,
		grants:      map[grantee]Grant{},
		quotas:      map[string]int64{},
	}

	for _, grant := range t.Grants {
		key := grantee{grant.Peer, grant.Namespace}
		held := next.grants[key]
		grant.Rights |= held.Rights
		if grant.Fence.Less(held.Fence) {
			grant.Fence = held.Fence
		}

		next.grants[key] = grant
	}

	for ns, quota := range t.Quotas {
		next.quotas[ns] = quota
	}

	g.replace(next)
}

// Confirm records that the present table is still current in a later state. It must not run
// concurrently with Set.
func (g *Grants) Confirm(version blob.Fence, at time.Time) {
	now := g.current.Load()
	if now == nil {
		return
	}

	next := *now
	next.version, next.confirmedAt = version, at
	g.replace(&next)
}

func (g *Grants) replace(next *confirmedTable) {
	next.replaced = make(chan struct{})
	if old := g.current.Swap(next); old != nil {
		close(old.replaced)
	}
}

// catchUpLimit is how long a request waits for the storage to learn of its order.
const catchUpLimit = 300 * time.Millisecond

// catchUp waits briefly while the table is older than an order. A node and its storage get their
// orders at about the same time, and a refused node pauses much longer than the storage lags.
func (g *Grants) catchUp(order blob.Fence) {
	limit := time.NewTimer(catchUpLimit)
	defer limit.Stop()

	for table := g.current.Load(); table != nil && table.version.Less(order); table = g.current.Load() {
		select {
		case <-table.replaced:
		case <-limit.C:
			return
		}
	}
}

// verdict is the result of an access check.
type verdict int

const (
	allowed verdict = iota
	denied
	undecided // the table is too old to decide
)

// decide checks whether the peer has the needed rights, for a request under the given fence. If
// a newer table could allow the request, the verdict is undecided rather than a refusal, because a
// node may learn of its order before the storage does.
func (g *Grants) decide(
	peer, ns string,
	need Rights,
	fence blob.Fence,
	stale time.Duration,
	now time.Time,
) (verdict, string) {
	table := g.current.Load()
	switch {
	case table == nil:
		return undecided, "this storage has not received its access rights yet"
	case now.Sub(table.confirmedAt) > stale:
		return undecided, "this storage has had no contact with the cluster since " +
			table.confirmedAt.UTC().Format(time.RFC3339)
	}

	grant, known := table.grantFor(peer, ns)
	switch {
	case known && fence != (blob.Fence{}) && fence.Less(grant.Fence):
		return denied, "order " + fence.String() + " is outdated: the current one is " + grant.Fence.String()
	case known && grant.Rights.has(need):
		return allowed, ""
	case table.version.Less(fence):
		return undecided, "this storage does not yet know the order " + fence.String()
	default:
		return denied, "node " + peer + " may not do this in namespace " + ns
	}
}

// quota returns the maximum size of a namespace in bytes, 0 if unlimited. A node that may
// delete gets 5 % and 64 MiB more, because pruning needs space to free space.
func (g *Grants) quota(ns string, rights Rights) int64 {
	table := g.current.Load()
	if table == nil || table.quotas[ns] <= 0 {
		return 0
	}

	quota := table.quotas[ns]
	if rights.has(Delete) {
		quota = backend.WithMargin(quota)
	}

	return quota
}

// rights returns the rights of a peer in a namespace.
func (g *Grants) rights(peer, ns string) Rights {
	if table := g.current.Load(); table != nil {
		grant, _ := table.grantFor(peer, ns)
		return grant.Rights
	}
	return 0
}
