package fsm

import (
	"maps"
	"slices"
	"strings"
)

// Permission is what a grant allows in a namespace.
type Permission string

// The permissions. None includes another one. Write allows adding blobs, but not
// overwriting or deleting them.
const (
	MayRead   Permission = "read"
	MayWrite  Permission = "write"
	MayDelete Permission = "delete"
)

// Grant allows one node to use one namespace of a storage node.
type Grant struct {
	Peer      string       `cbor:"peer"`
	Namespace string       `cbor:"namespace"`
	May       []Permission `cbor:"may"`
	Quota     int64        `cbor:"quota,omitempty"` // of the namespace, in bytes; 0 means no limit
	Fence     Fence        `cbor:"fence"`           // of the oldest order that the node still has in the namespace

	// Since is when the repository came to the storage, as far as the state knows. A storage that
	// has purged it after that refuses writes, which would start an empty repository.
	Since Fence `cbor:"since,omitzero"`
}

// grantee is the node and the namespace of a grant.
type grantee struct{ peer, namespace string }

// GrantSet has one grant for each node and namespace.
type GrantSet map[grantee]Grant

// Add gives a node more permissions in a namespace. The oldest fence counts.
func (s GrantSet) Add(peer, namespace string, fence Fence, may ...Permission) {
	key := grantee{peer, namespace}

	g, known := s[key]
	if !known || fence.Less(g.Fence) {
		g.Peer = peer
		g.Namespace = namespace
		g.Fence = fence
	}

	g.May = append(g.May, may...)
	slices.Sort(g.May)
	g.May = slices.Compact(g.May)

	s[key] = g
}

// Sorted returns the grants by namespace and node.
func (s GrantSet) Sorted() []Grant {
	return slices.SortedFunc(maps.Values(s), func(a, b Grant) int {
		return strings.Compare(a.Namespace+"/"+a.Peer, b.Namespace+"/"+b.Peer)
	})
}
