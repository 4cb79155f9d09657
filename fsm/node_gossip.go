package fsm

import "slices"

// GossipStatus is what the other members of the gossip ring say about a node. It is not stored.
type GossipStatus string

// The states of a node in the ring.
const (
	GossipAlive   GossipStatus = "alive"
	GossipSuspect GossipStatus = "suspect" // it has missed a probe, and may still object
	GossipFailed  GossipStatus = "failed"
	GossipLeft    GossipStatus = "left"
)

// RoleGossips reports whether agents with a role stay in the ring. Those of clients learn nothing about
// other nodes.
func RoleGossips(role string) bool { return role == RoleBackupManager || role == RoleStorage }

// AgentMayGossip reports whether a node other than a manager gets the keys of the ring.
func (t *Tables) AgentMayGossip(n *Node) bool {
	return !t.ReplaysBefore(9) && !n.Has(RoleManager) && slices.ContainsFunc(n.Allowed, RoleGossips)
}

// GossipAccess lets an agent into the ring.
type GossipAccess struct {
	Keys     [][]byte `cbor:"keys"`     // the first one encrypts, all of them decrypt
	Managers []Peer   `cbor:"managers"` // with their addresses for gossip
}

// GossipRing has the keys with which gossip is encrypted. A key is changed in
// steps, and each step waits until all managers have taken the one before: first all of
// them know the new key, then it encrypts, then the old key is dropped. So no manager ever
// gets a message that it cannot decrypt.
type GossipRing struct {
	// the first one encrypts, all of them decrypt; empty before the first change
	Keys             []GossipKey       `cbor:"keys,omitempty"`
	Next             string            `cbor:"next,omitempty"`    // id of the key that will stay, while there are two
	Version          uint64            `cbor:"version,omitempty"` // counts the changes of Keys
	VersionByManager map[string]uint64 `cbor:"held,omitempty"`    // the version that each manager uses, by its id
	Known            bool              `cbor:"known,omitempty"`   // a removed node knows the key
}

// GossipKey is a key for gossip.
type GossipKey struct {
	ID     string `cbor:"id"`
	Sealed []byte `cbor:"sealed"` // the key, sealed under "gossip/ID"
}

// Changing reports whether a change of the key is in progress.
func (r *GossipRing) Changing() bool { return len(r.Keys) > 1 }

// Due reports whether the key has to be changed and no change is in progress.
func (r *GossipRing) Due() bool { return r.Known && !r.Changing() }

// Rotate begins a change of the key. old is the current key, which the ring does not have before
// the first change.
func (r GossipRing) Rotate(key, old GossipKey) (GossipRing, error) {
	if r.Changing() {
		return r, Errorf(Conflict, "the gossip key is being changed already")
	}
	if len(r.Keys) == 0 {
		r.Keys = []GossipKey{old}
	}
	if key.ID == "" || len(key.Sealed) == 0 || len(r.Keys[0].Sealed) == 0 || key.ID == r.Keys[0].ID {
		return r, InvalidField("key", "a new key and the current one are needed")
	}

	return GossipRing{
		Keys:             []GossipKey{r.Keys[0], key},
		Next:             key.ID,
		Version:          r.Version + 1,
		VersionByManager: r.VersionByManager,
	}, nil
}

// Advance takes the next step of a change, after all managers have taken the last one.
func (r GossipRing) Advance() GossipRing {
	if r.Keys[0].ID == r.Next {
		r.Keys, r.Next = r.Keys[:1], ""
	} else {
		r.Keys = []GossipKey{r.Keys[1], r.Keys[0]}
	}

	r.Version++
	return r
}
