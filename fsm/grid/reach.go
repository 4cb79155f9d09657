package grid

import "strings"

// ProbesSince is the first version whose agents try the addresses of storages when asked.
const ProbesSince = 9

// Probe is the result of an attempt to connect to a storage. Managers keep it in memory; it is not
// part of the state.
type Probe struct {
	Storage string `cbor:"storage"` // id
	Address string `cbor:"address"`
	Node    string `cbor:"node,omitempty"`  // id of the node that has tried; set by the manager
	Error   string `cbor:"error,omitempty"` // "" if the storage has answered with its certificate
}

// MayProbe reports whether a node is asked to try the addresses of storages. Clients are not: there
// are too many of them, and they are not trusted.
func (n *Node) MayProbe() bool {
	return n.Understands >= ProbesSince && (n.Has(RoleManager) || n.Has(RoleBackupManager) || n.Has(RoleStorage))
}

// UnreachableReason begins the reason of a storage that is degraded because all probes fail.
const UnreachableReason = "no other node reaches it"

// IsUnreachable reports whether the leader has found that no other node can connect to a storage
// that is online. Reason has the cause. Runs still try it if they have no other storage.
func (n *Node) IsUnreachable() bool {
	return n.Status == Degraded && strings.HasPrefix(n.Reason, UnreachableReason)
}
