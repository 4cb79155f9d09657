package fsm

import (
	"slices"
	"time"

	"bcm/fsm/table"
)

// OrderKinds returns the kinds of orders with an end that a node with the role gets.
func OrderKinds(role string) []OrderKind {
	var kinds []OrderKind
	if role == RoleBackupManager || role == RoleClient {
		kinds = append(kinds, BackupOrder)
	}

	for _, r := range JobKinds {
		forAgent := role == RoleClient && r.AgentMayRun
		if r.Role == role || forAgent {
			kinds = append(kinds, OrderKind(r.Kind))
		}
	}

	slices.Sort(kinds)
	return kinds
}

// AnyNamespace in a grant stands for all namespaces of a storage.
const AnyNamespace = "*"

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
	ChangeOrder  OrderKind = "change"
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
	Binned     []string          `cbor:"binned,omitempty"`   // of that and of a prune: in the bin, or given up
	GivenUp    []string          `cbor:"given_up,omitempty"` // of that, in a repair: snapshots that may be whole again
	Backup     string            `cbor:"backup,omitempty"`   // id, of a drill
	Files      int               `cbor:"files,omitempty"`    // of a drill
	GiveUp     bool              `cbor:"give_up,omitempty"`  // of a scrub, and of a prune with Repair
	Full       bool              `cbor:"full,omitempty"`     // see [ScrubPayload.Full]
	Repository *RepositoryAccess `cbor:"repository,omitempty"`
	Grants     []Grant           `cbor:"grants,omitempty"`
	Reclaims   []Reclaim         `cbor:"releases,omitempty"`
	Options    *TaskOptions      `cbor:"conduct,omitempty"`  // of a backup
	Commands   *CommandAccess    `cbor:"commands,omitempty"` // of a backup
	Level      Level             `cbor:"level,omitempty"`    // of a backup that reads all files: full
	Servers    []ServerAccess    `cbor:"servers,omitempty"`  // all monitored servers, or the one to sync or certify
	Revision   uint64            `cbor:"revision,omitempty"`
	Steps      []Step            `cbor:"steps,omitempty"`
	Launch     *Launch           `cbor:"launch,omitempty"`
	Objects    []DefinedObject   `cbor:"objects,omitempty"` // of a change
	Pair       *KeyPair          `cbor:"pair,omitempty"`    // of a certify
	// of a watch: managers that want a tunnel; added by the manager that sends the order
	Tunnels []Peer `cbor:"tunnels,omitempty"`

	// of a backup: the sealed [RepositoryDescription]; added by the manager that sends the order
	Description []byte `cbor:"description,omitempty"`

	// of a copy; see [CopyPayload]
	Trim       Trim   `cbor:"trim,omitempty"`
	Repair     bool   `cbor:"repair,omitempty"`
	Deleted    bool   `cbor:"deleted,omitempty"`
	ToPrimary  bool   `cbor:"to_primary,omitempty"`
	IsMove     bool   `cbor:"is_move,omitempty"`   // it gives way to other transfers
	Doubted    bool   `cbor:"doubted,omitempty"`   // see [CopyUsage.MayBeFromOlderRepository]
	IfNewer    bool   `cbor:"if_newer,omitempty"`  // only lost blobs, unless the source has newer indexes
	TakeLosses bool   `cbor:"losses,omitempty"`    // what the source has lost counts as lost on the target, too
	Recorded   bool   `cbor:"recorded,omitempty"`  // deletion lists name all that the primary has deleted
	Confirmed  Digest `cbor:"confirmed,omitempty"` // see [Comparison.Pruned]
	// Verified is like Confirmed, but only lets a full copy delete the packs that no backup needs.
	Verified Digest `cbor:"verified,omitempty"`

	// IsTurn says that a copy updates a removable disk, and reads back what it writes.
	IsTurn bool `cbor:"is_turn,omitempty"`
	// DeleteDestroyed lets such a copy delete the pruned blobs that have left the source's trash too.
	DeleteDestroyed bool `cbor:"delete_destroyed,omitempty"`

	// KeepMoved keeps a prune from moving data, and from deleting the packs out of which data was moved.
	KeepMoved bool `cbor:"keep_moved,omitempty"`
	// MaxMoved is the most bytes that a prune may move; 0 means no limit.
	MaxMoved int64 `cbor:"max_moved,omitempty"`

	Known   []KnownBackup `cbor:"known,omitempty"`    // of a prune
	Check   *DrillCheck   `cbor:"check,omitempty"`    // of a drill
	TakenAt table.Time    `cbor:"taken_at,omitempty"` // of an import

	OtherSources []Source `cbor:"other_sources,omitempty"` // of a backup: the files of the client's other tasks
	Shares       Shares   `cbor:"shares,omitempty"`        // of a backup: the node declines it unless it sees these

	Baseline *Baseline `cbor:"baseline,omitempty"` // of a backup

	// Of a restore:
	Links    ResolvedPaths `cbor:"links,omitempty"`    // see [Restore.Limited]
	Folders  []string      `cbor:"folders,omitempty"`  // likewise
	Undoable bool          `cbor:"undoable,omitempty"` // it must store the files that it replaces or removes
	Undo     *UndoOrder    `cbor:"undo,omitempty"`     // while it does so

	// Of a backup that gets a [Cursor]:
	TaskID string `cbor:"task_id,omitempty"`
	Parent string `cbor:"parent,omitempty"` // the snapshot to continue from
	Copied string `cbor:"copied,omitempty"` // the newest snapshot that all copies have

	// Of the backup of a database:
	Ahead      string `cbor:"ahead,omitempty"`        // a snapshot with an older copy than Parent, but maybe more log
	LogOnly    bool   `cbor:"log_only,omitempty"`     // it copies no files unless the log is broken
	AsksToCopy bool   `cbor:"asks_to_copy,omitempty"` // a first copy needs the command BeginCopy

	EncryptedIn   string   `cbor:"encrypted_in,omitempty"`   // the snapshot of [Restore.EncryptedIn]
	MoreSnapshots []string `cbor:"more_snapshots,omitempty"` // to forget or to put back, after Snapshot

	Exclusive bool `cbor:"exclusive,omitempty"` // of a prune: no other run uses the repository

	GateCheck *GateCheck `cbor:"gate_check,omitempty"` // of a verification

	// Of the standing order of a storage:
	HasGate bool     `cbor:"has_gate,omitempty"` // always true, or 0.13.0 would destroy without permits
	Permits []Permit `cbor:"permits,omitempty"`
	Mount   uint64   `cbor:"mount,omitempty"` // see [RemovableDisk.Wanted]

	Bucket *BucketOwnership `cbor:"bucket,omitempty"` // of the standing order of a bucket's owner

	Division *Coordination `cbor:"division,omitempty"` // of a run that its node may divide
	Reading  *Reading      `cbor:"reading,omitempty"`  // of an order for parts
}

// KeyPair is a certificate with its private key, for the host that serves it.
type KeyPair struct {
	ID          string `cbor:"id"` // of the certificate
	Fingerprint string `cbor:"fingerprint"`
	Certificate []byte `cbor:"certificate"`      // PEM
	Sealed      []byte `cbor:"sealed,omitempty"` // the key, as stored in the state
	Key         string `cbor:"key,omitempty"`    // PEM; decrypted by the manager that sends the order

	Port TLSPort `cbor:"port,omitempty"`
	CA   []byte  `cbor:"ca,omitempty"` // PEM; empty leaves the CA's file as it is
}

// Orders is the answer to a node that asks for its orders.
type Orders struct {
	Version  uint64  `cbor:"version"`         // identifies the answer; the node sends it with its next request
	Epoch    uint64  `cbor:"epoch,omitempty"` // with Index: the view that the answer was read from
	Index    uint64  `cbor:"index"`
	Items    []Order `cbor:"items"`
	Managers []Peer  `cbor:"managers"`          // other managers, in case the current one is lost
	Formats  int     `cbor:"formats,omitempty"` // the active version, see [View.Version]

	Witness Witness `cbor:"witness,omitzero"` // of the view; only for storages

	Settings *NodeSettings `cbor:"settings,omitempty"` // of the node that asks

	Trust Trust `cbor:"trust,omitzero"` // that the node should have; see [Tables.WantedTrust]

	// folders that managers want to list; added by the manager that sends the orders
	Folders []FolderRequest `cbor:"folders,omitempty"`
	// storages whose addresses the node should try; added by the manager, and not part of Version
	Probes []Peer `cbor:"probes,omitempty"`
	// for backup managers and storages; added by the manager, and never written to disk
	Gossip *GossipAccess `cbor:"gossip,omitempty"`
}

// At identifies the state that the answer was read from. Another epoch than before means
// that the state was restored from an older one, and the cluster may have forgotten
// reports.
func (o *Orders) At() Fence { return Fence{Epoch: o.Epoch, Index: o.Index} }

// ServerAccess is what a node needs to log in to a SEP sesam server.
type ServerAccess struct {
	ID          string `cbor:"id"`
	Name        string `cbor:"name"`
	Address     string `cbor:"address"` // https://host:port
	Account     string `cbor:"account"`
	Sealed      []byte `cbor:"sealed,omitempty"`   // the password, as stored in the state
	Password    string `cbor:"password,omitempty"` // decrypted by the manager that sends the order
	Fingerprint string `cbor:"fingerprint"`
	Via         string `cbor:"via,omitempty"` // id of the only node that can connect to it; "" means any manager

	TrustedCA TrustedCA      `cbor:"trusted_ca,omitzero"`
	DataPort  int            `cbor:"data_port,omitempty"` // 0 if it is unknown
	Ports     *ObservedPorts `cbor:"ports,omitempty"`     // as the cluster knows them

	// Said is the index at which the password was last set. A node that was refused tries again
	// when it changes, even with the same password.
	Said uint64 `cbor:"said,omitempty"`

	Mode ClusterMode `cbor:"mode,omitempty"` // to set on the server; "" leaves it as it is

	// Only in the standing order of the monitor:
	Zone     *Zone                 `cbor:"zone,omitempty"`     // of the grid
	Accepted map[string]table.Time `cbor:"accepted,omitempty"` // see [SesamServer.Accepted]
	Version  int                   `cbor:"version,omitempty"`  // of the formats; a new one needs all reports again

	WantedRead uint64 `cbor:"wanted_read,omitempty"` // see [SesamServer.WantedRead]

	// Only for a server that any manager may take over:
	Monitor   string   `cbor:"monitor,omitempty"`    // id of the manager that monitors it
	FailsFrom []string `cbor:"fails_from,omitempty"` // ids of the managers that can't reach it
}

// RepositoryAccess is what a node needs to open a repository.
type RepositoryAccess struct {
	Namespace string     `cbor:"namespace"`
	Sealed    []byte     `cbor:"sealed,omitempty"`   // the password, as stored in the state
	Password  string     `cbor:"password,omitempty"` // decrypted by the manager that sends it; never on a disk
	Storages  []Peer     `cbor:"storages"`           // in the order of preference
	AsOf      table.Time `cbor:"as_of,omitempty"`    // the repository is read as it was then; 0 means as it is now

	// Refilling says that the storage is getting the repository back from a copy. If a backup finds no
	// repository there, it must not create one, whose keys would not open the older backups.
	Refilling bool `cbor:"refilling,omitempty"`

	Key        []byte `cbor:"key,omitempty"`         // the key file that the cluster remembers
	KeyFault   string `cbor:"key_fault,omitempty"`   // what was last reported about the key on the first storage
	KeepsKeys  bool   `cbor:"keeps_keys,omitempty"`  // always true, or 0.13.0 would report no keys
	HasBackups bool   `cbor:"has_backups,omitempty"` // the cluster knows backups in the repository

	Volumes []VolumeAccess `cbor:"volumes,omitempty"` // the further volumes, the oldest first
	Stripes []string       `cbor:"stripes,omitempty"` // see [Repository.Stripes]

	// Copies lists, best first, the copies of each volume that has several, if any of them may serve a read.
	Copies []CopyAccess `cbor:"copies,omitempty"`
}

// CopyAccess says where a node finds a copy of a volume.
type CopyAccess struct {
	Namespace string `cbor:"namespace"`
	Storage   Peer   `cbor:"storage"`
	Behind    bool   `cbor:"behind,omitempty"` // it may lack the wanted backup
	Shares    bool   `cbor:"shares,omitempty"` // it shares the reads with the first copy
}

// VolumeAccess says where a node finds a further volume of a repository.
type VolumeAccess struct {
	Namespace  string `cbor:"namespace"`
	Storage    Peer   `cbor:"storage"`              // zero if no storage has what the run needs
	Incomplete bool   `cbor:"incomplete,omitempty"` // the storage may lack data that is not lost

	// Epoch and Index are the fence of the volume's last change. A volume may be newer than the order,
	// and its storage must not refuse the node before it has heard of the volume.
	Epoch uint64 `cbor:"epoch,omitempty"`
	Index uint64 `cbor:"index"`
}

// Peer is a node to connect to.
type Peer struct {
	ID      string `cbor:"id"`
	Address string `cbor:"address"`
}

// KnownBackup tells a prune what the cluster knows about one backup of the repository. A prune keeps
// all snapshots of the backups that it isn't told about, because the state may be older than they are.
type KnownBackup struct {
	ID       string      `cbor:"id"`
	State    BackupState `cbor:"state"`
	Snapshot string      `cbor:"snapshot,omitempty"` // if it is missing, the prune deletes nothing
	GivenUp  bool        `cbor:"given_up,omitempty"`

	Unchecked bool `cbor:"unchecked,omitempty"` // see [Backup.IsUnchecked]

	// Only if it is erased: the recovery epoch of its last attempt. A run with the same id in another epoch
	// is one that the state has forgotten.
	Epoch uint64 `cbor:"epoch,omitempty"`

	// Only if it is resumable: the names under which the next backup looks for its snapshots.
	Client string `cbor:"client,omitempty"`
	Task   string `cbor:"task,omitempty"`

	// Only if it is unfinished: when it was created, and how long that was before the prune's attempt.
	// The age holds even if the clock of the node is behind that of the cluster.
	Created table.Time    `cbor:"created,omitempty"`
	Age     time.Duration `cbor:"age,omitempty"`
}

// BackupState says which data of a backup is still needed.
type BackupState string

// The states of a [KnownBackup].
const (
	UnfinishedBackup BackupState = "unfinished" // it may need any data that existed since it was created
	ResumableBackup  BackupState = "resumable"  // the next backup continues from its incomplete snapshots
	EndedBackup      BackupState = "ended"      // nothing needs its incomplete snapshots
	ErasedBackup     BackupState = "erased"     // its result was deleted, so nothing needs any of its snapshots
)

// NodeSettings are the settings that a node reports when it joins, and that people can change
// afterwards.
type NodeSettings struct {
	Roles  []string          `cbor:"roles"`
	Site   string            `cbor:"site,omitempty"`
	Labels map[string]string `cbor:"labels,omitempty"`
}
