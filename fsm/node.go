package fsm

import (
	"cmp"

	"bcm/fsm/table"
)

// NodeStatus is the observed state of a node.
type NodeStatus string

// The states of a node.
const (
	Joining  NodeStatus = "joining" // admitted, but not heard of yet
	Online   NodeStatus = "online"
	Degraded NodeStatus = "degraded" // online, but something is wrong with it
	Offline  NodeStatus = "offline"
	Left     NodeStatus = "left"     // it has signed off
	Disabled NodeStatus = "disabled" // a SEP sesam server that the cluster was told not to contact
)

// NodeMode is the desired state of a node.
type NodeMode string

// The modes of a node.
const (
	Active      NodeMode = "active"
	Draining    NodeMode = "draining"    // finishes its runs and gets no new ones
	Maintenance NodeMode = "maintenance" // runs nothing and raises no alerts
)

// Node is a machine or process that belongs to the grid.
type Node struct {
	table.Meta
	Name      string            `cbor:"name"`
	Roles     []string          `cbor:"roles"`   // what it does
	Allowed   []string          `cbor:"allowed"` // roles that its certificate permits
	Status    NodeStatus        `cbor:"status"`
	Reason    string            `cbor:"reason,omitempty"` // why it is degraded
	Mode      NodeMode          `cbor:"mode"`
	Drained   bool              `cbor:"drained,omitempty"` // it is draining and has no runs, clients or data left
	Site      string            `cbor:"site,omitempty"`
	Labels    map[string]string `cbor:"labels,omitempty"`
	Addresses Addresses         `cbor:"addresses"`
	Version   string            `cbor:"version"`
	// newest version of the stored formats that its program understands
	Understands int          `cbor:"understands"`
	LastSeen    table.Time   `cbor:"last_seen"`
	Capacity    Capacity     `cbor:"capacity"`
	Slots       int          `cbor:"slots"`              // how many runs it can carry out at once
	Parallel    int          `cbor:"parallel,omitempty"` // backups that may write to it at once; 0 means no limit
	Certificate string       `cbor:"certificate"`
	NotAfter    table.Time   `cbor:"not_after"`     // when its certificate expires
	KeyPair     KeyPairState `cbor:"pair,omitzero"` // of a manager: the state of its HTTPS certificate
	// of a manager: the entrances that it could not open, with the reasons
	FailedEntrances map[int]string `cbor:"closed,omitempty"`
	// of a manager: its last check of each server with pass-through, by id
	LoginChecks map[string]LoginCheck `cbor:"login_checks,omitempty" since:"15"`

	ModeChangedAt table.Time `cbor:"mode_changed_at,omitempty" since:"9"` // 0 if it is not known

	Bucket BucketAttachment `cbor:"bucket,omitzero" since:"8"` // of a storage in a bucket

	MissingDisk MissingDisk `cbor:"missing_disk,omitzero" since:"9"` // why a storage has stopped

	Removable RemovableDisk `cbor:"removable,omitzero" since:"17"` // of a storage whose disk comes and goes

	// Sick says that the node is degraded because it can't write to a disk. It gets no work.
	Sick bool `cbor:"sick,omitempty" since:"9"`

	// Fault is the kind of Reason, for the kinds on which something depends. Read it with [Node.HasFault].
	Fault NodeFault `cbor:"fault,omitempty" since:"9"`

	Notices map[NoticeKind]Notice `cbor:"notices,omitempty" since:"15"`

	Trust Trust `cbor:"trust,omitzero" since:"11"` // as the node has last reported it

	DropOuts DropOuts `cbor:"drop_outs,omitzero" since:"14"` // the latest series; none of a client, which may sleep

	Instances // the processes that act for it, or have tried to
}

// NodeFault is a kind of reason for the status of a node.
type NodeFault string

// The faults of a node.
const (
	FaultUnreachable NodeFault = "unreachable" // no other node can connect to the storage
	FaultClock       NodeFault = "clock"       // it can't call, because its clock is wrong
	FaultOutdated    NodeFault = "outdated"    // it calls, but receives no orders; see [Node.IsOutdated]
)

// HasFault reports whether the reason for the node's status is of a kind.
func (n *Node) HasFault(fault NodeFault) bool { return cmp.Or(n.Fault, parseFault(n.Reason)) == fault }

// MissingDisk says that a storage doesn't run because its directory is not the one with its data.
type MissingDisk struct {
	Dir         string `cbor:"dir"`
	ConfirmFile string `cbor:"confirm_file"` // a person creates this file to confirm the directory
}

// Addresses are where the parts of a node listen, as host:port; "" for parts that it does
// not have.
type Addresses struct {
	API     string `cbor:"api,omitempty"`    // HTTPS API and console
	Member  string `cbor:"member,omitempty"` // mTLS, for managers and nodes
	Gossip  string `cbor:"gossip,omitempty"`
	Storage string `cbor:"storage,omitempty"` // blob service
	Metrics string `cbor:"metrics,omitempty"` // of an agent
	// for clients of SEP sesam servers, which are told apart by the host name in TLS (SNI)
	Sesam string `cbor:"sesam,omitempty"`
}

// NodeSchema describes the table and its indexes.
var NodeSchema = table.Define(table.Schema[Node]{
	Name:  "nodes",
	Meta:  func(n *Node) *table.Meta { return &n.Meta },
	Label: func(n *Node) *string { return &n.Name },
	Indexes: []table.Index[Node]{
		table.ByEach("role", func(n *Node, emit func(string)) {
			for _, r := range n.Roles {
				if r == RoleStorage && n.IsRemovable() {
					r = removableKey
				}
				emit(r)
			}
		}),
		table.ByText("status", func(n *Node) *string { return (*string)(&n.Status) }, nil),
		table.ByText("bucket", func(n *Node) *string { return &n.Bucket.StoreID }, func(n *Node) bool {
			return n.Bucket.StoreID != ""
		}),
	},
	Texts: func(n *Node, emit func(string)) {
		emit(n.Site)
		emit(n.Addresses.API)
		emit(n.Addresses.Member)
		emit(n.Addresses.Storage)
		emit(n.Version)

		for k, v := range n.Labels {
			emit(k + "=" + v)
		}
	},
})

// NewTable returns an empty table for these rows.
func (*Node) NewTable() table.Any { return table.New(NodeSchema) }

// NearlyFull reports whether a storage has so little free space that it should get no new
// repository.
func (n *Node) NearlyFull() bool {
	if n.Capacity == PendingBucket {
		return false
	}

	return n.Capacity.Free*20 < n.Capacity.Total || n.Capacity.FreeFiles*20 < n.Capacity.Files
}

// WhyUnfit returns why the node does not meet a constraint, "" when it does.
func (n *Node) WhyUnfit(c *Constraint) string { return c.Unmet(n.Site, n.Labels) }

// Up reports whether the node is online.
func (n *Node) Up() bool { return n.Status == Online || n.Status == Degraded }

// Works reports whether the node is online and can write to its disks.
func (n *Node) Works() bool { return n.Up() && !n.Sick }

// OfflineSince returns when the managers marked the node as offline, or a later time. Grace periods
// begin then, and not at LastSeen: the managers themselves may have been off in between.
func (n *Node) OfflineSince() table.Time { return max(n.LastSeen, n.UpdatedAt) }

// Address returns the address that people see: the first one that the node has.
func (n *Node) Address() string {
	for _, a := range []string{n.Addresses.API, n.Addresses.Storage, n.Addresses.Member, n.Addresses.Metrics} {
		if a != "" {
			return a
		}
	}

	return ""
}

// NewNode is what a node reports about itself when it joins.
type NewNode struct {
	ID          string            `cbor:"id"`
	Name        string            `cbor:"name"`
	Roles       []string          `cbor:"roles"`
	Site        string            `cbor:"site,omitempty"`
	Labels      map[string]string `cbor:"labels,omitempty"`
	Addresses   Addresses         `cbor:"addresses"`
	Version     string            `cbor:"version"`
	Understands int               `cbor:"understands"`
	Slots       int               `cbor:"slots"`

	Removable bool `cbor:"removable,omitempty" since:"17"` // of a storage
}

// Since returns the version of the stored formats that introduced the newest of its roles.
func (n NewNode) Since() int { return RoleNames(n.Roles).Since() }

// Check validates what a node reports about itself.
func (n *NewNode) Check() error {
	if err := CheckName(n.Name); err != nil {
		return err
	}
	if err := CheckRoles(n.Roles, Roles()); err != nil {
		return err
	}
	if n.Slots < 0 || n.Slots > 1024 {
		return InvalidField("slots", "must lie between 0 (the default) and 1024")
	}

	return CheckLabels(n.Labels)
}

// DefaultSlots is how many runs a node does at once when it does not report a number.
const DefaultSlots = 2

// AddressProbe is the result of an attempt to connect to a storage. Managers keep it in memory; it is not
// part of the state.
type AddressProbe struct {
	Storage string `cbor:"storage"` // id
	Address string `cbor:"address"`
	Node    string `cbor:"node,omitempty"`  // id of the node that has tried; set by the manager
	Error   string `cbor:"error,omitempty"` // "" if the storage has answered with its certificate
}

// MayProbe reports whether a node is asked to try the addresses of storages. Clients are not: there
// are too many of them, and they are not trusted.
func (n *Node) MayProbe() bool {
	return n.Has(RoleManager) || n.Has(RoleBackupManager) || n.Has(RoleStorage)
}

// UnreachableReason begins the reason of a storage that is degraded because all probes fail.
const UnreachableReason = "no other node reaches it"

// IsUnreachable reports whether the leader has found that no other node can connect to a storage
// that is online. Reason has the cause. Runs still try it if they have no other storage.
func (n *Node) IsUnreachable() bool {
	return n.Status == Degraded && n.HasFault(FaultUnreachable)
}
