package fsm

import (
	"slices"

	"bcm/fsm/bucket"
	"bcm/fsm/catalog"
	"bcm/fsm/division"
	"bcm/fsm/grant"
	"bcm/fsm/grid"
	"bcm/fsm/order"
	"bcm/fsm/usage"
)

// OrderKinds returns the kinds of orders with an end that a node with the role gets.
func OrderKinds(role string) []OrderKind {
	var kinds []OrderKind
	if role == grid.RoleBackupManager || role == grid.RoleClient {
		kinds = append(kinds, BackupOrder)
	}

	for _, r := range catalog.JobKinds {
		forAgent := role == grid.RoleClient && r.AgentMayRun
		if r.Role == role || forAgent {
			kinds = append(kinds, OrderKind(r.Kind))
		}
	}

	slices.Sort(kinds)
	return kinds
}

// Grant allows one node to use one namespace of a storage node.
type Grant = grant.Grant

// Permission is what a grant allows in a namespace.
type Permission = grant.Permission

// The permissions.
const (
	MayRead   = grant.MayRead
	MayWrite  = grant.MayWrite
	MayDelete = grant.MayDelete
)

// AnyNamespace in a grant stands for all namespaces of a storage.
const AnyNamespace = "*"

// AnyNamespaceSince is the version from which on the program of a storage understands
// [AnyNamespace].
const AnyNamespaceSince = 2

// OrderKind is what an order asks for. The order to carry out a job has the kind of the job.
type OrderKind string

// The kinds of orders for jobs. Each has the name of its kind of job.
const (
	RestoreOrder OrderKind = "restore"
	VerifyOrder  OrderKind = "verify"
	DrillOrder   OrderKind = "drill"
	PruneOrder   OrderKind = "prune"
	CopyOrder    OrderKind = "copy"
	ScrubOrder   OrderKind = "scrub"
	ForgetOrder  OrderKind = "forget"
	LaunchOrder  OrderKind = "launch"
	SyncOrder    OrderKind = "sync"
	CertifyOrder OrderKind = "certify"
)

// The kinds of orders that belong to no job.
const (
	BackupOrder OrderKind = "backup"
	PartsOrder  OrderKind = "parts" // work on parts of a divided run
	StoreOrder  OrderKind = "store" // serve blobs to the nodes with a grant; never ends
	WatchOrder  OrderKind = "watch" // monitor Servers; never ends
)

// Standing reports whether orders of the kind never end.
func (k OrderKind) Standing() bool { return k == StoreOrder || k == WatchOrder }

// Order is one piece of work that the state assigns to a node. ID and Attempt together
// identify it: work that was done under both is not repeated.
type Order struct {
	ID      string    `cbor:"id"`
	Kind    OrderKind `cbor:"kind"`
	Role    string    `cbor:"role"`
	Attempt int32     `cbor:"attempt"`
	Fence   Fence     `cbor:"fence"`
	Cancel  bool      `cbor:"cancel,omitempty"`

	Client   string   `cbor:"client,omitempty"` // name
	Task     string   `cbor:"task,omitempty"`   // name
	Source   *Source  `cbor:"source,omitempty"`
	Snapshot string   `cbor:"snapshot,omitempty"`
	Restore  *Restore `cbor:"restore,omitempty"`
	Percent  int      `cbor:"percent,omitempty"`
	// of a verification of a whole repository: the snapshots that it should have
	Expected   []string          `cbor:"expected,omitempty"`
	Backup     string            `cbor:"backup,omitempty"` // id, of a drill
	Files      int               `cbor:"files,omitempty"`  // of a drill
	Trim       Trim              `cbor:"trim,omitempty"`
	Repair     bool              `cbor:"repair,omitempty"`
	Doubted    bool              `cbor:"doubted,omitempty"` // of a copy: see [usage.Copy.MayBeFromOlderRepository]
	GiveUp     bool              `cbor:"give_up,omitempty"` // of a scrub
	Full       bool              `cbor:"full,omitempty"`    // of a scrub in a bucket: read all blobs
	Repository *RepositoryAccess `cbor:"repository,omitempty"`
	Grants     []Grant           `cbor:"grants,omitempty"`
	Releases   []usage.Release   `cbor:"releases,omitempty"`
	Conduct    *TaskOptions      `cbor:"conduct,omitempty"`  // of a backup
	Commands   *CommandAccess    `cbor:"commands,omitempty"` // of a backup
	Level      Level             `cbor:"level,omitempty"`    // of a backup that reads all files: full
	Servers    []ServerAccess    `cbor:"servers,omitempty"`  // all monitored servers, or the one to sync or certify
	Revision   uint64            `cbor:"revision,omitempty"`
	Steps      []Step            `cbor:"steps,omitempty"`
	Launch     *Launch           `cbor:"launch,omitempty"`
	Pair       *KeyPair          `cbor:"pair,omitempty"` // of a certify
	// of a watch: managers that want a tunnel; added by the manager that sends the order
	Tunnels []Peer `cbor:"tunnels,omitempty"`

	// of a backup: the sealed [catalog.Description]; added by the manager that sends the order
	Description []byte `cbor:"description,omitempty"`

	Known []order.KnownBackup `cbor:"known,omitempty"` // of a prune

	Bucket *bucket.Ownership `cbor:"bucket,omitempty"` // of the standing order of a bucket's owner

	Division *division.Coordination `cbor:"division,omitempty"` // of a run that its node may divide
	Reading  *division.Reading      `cbor:"reading,omitempty"`  // of an order for parts
}

// KeyPair is a certificate with its private key, for the host that serves it.
type KeyPair struct {
	ID          string `cbor:"id"` // of the certificate
	Fingerprint string `cbor:"fingerprint"`
	Certificate []byte `cbor:"certificate"`      // PEM
	Sealed      []byte `cbor:"sealed,omitempty"` // the key, as stored in the state
	Key         string `cbor:"key,omitempty"`    // PEM; decrypted by the manager that sends the order
}

type (
	// ServerAccess lets a node log in to a SEP sesam server.
	ServerAccess = order.ServerAccess
	// RepositoryAccess lets a node open a repository.
	RepositoryAccess = order.RepositoryAccess
	// Peer is another node with its address.
	Peer = order.Peer
	// NodeSettings are the settings that a node gets with its orders.
	NodeSettings = order.NodeSettings
)

// Orders is the answer to a node that asks for its orders.
type Orders struct {
	Version  uint64  `cbor:"version"`         // identifies the answer; the node sends it with its next request
	Epoch    uint64  `cbor:"epoch,omitempty"` // with Index: the view that the answer was read from
	Index    uint64  `cbor:"index"`
	Items    []Order `cbor:"items"`
	Managers []Peer  `cbor:"managers"`          // other managers, in case the current one is lost
	Formats  int     `cbor:"formats,omitempty"` // the active version, see [View.Version]; 0 from older managers

	Witness Witness `cbor:"witness,omitzero"` // of the view; only for storages

	Settings *NodeSettings `cbor:"settings,omitempty"` // of the node that asks; nil from older managers

	// folders that managers want to list; added by the manager that sends the orders
	Folders []FolderRequest `cbor:"folders,omitempty"`
	// storages whose addresses the node should try; added by the manager, and not part of Version
	Probes []Peer `cbor:"probes,omitempty"`
}

// At identifies the state that the answer was read from. Another epoch than before means
// that the state was restored from an older one, and the cluster may have forgotten
// reports.
func (o *Orders) At() Fence { return Fence{Epoch: o.Epoch, Index: o.Index} }
