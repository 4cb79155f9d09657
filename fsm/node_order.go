package fsm

import (
	"cmp"
	"encoding/binary"
	"slices"

	"bcm/fsm/order"
	"bcm/fsm/usage"
)

// OrderKind is what an order asks for. The order to carry out a job has the kind of the job.
type OrderKind string

// The kinds of orders that belong to no job.
const (
	BackupOrder OrderKind = "backup"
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

	Client     string            `cbor:"client,omitempty"` // name
	Task       string            `cbor:"task,omitempty"`   // name
	Source     *Source           `cbor:"source,omitempty"`
	Snapshot   string            `cbor:"snapshot,omitempty"`
	Restore    *Restore          `cbor:"restore,omitempty"`
	Percent    int               `cbor:"percent,omitempty"`
	Expected   []string          `cbor:"expected,omitempty"` // of a verification of a whole repository: the snapshots that it should have
	Backup     string            `cbor:"backup,omitempty"`   // id, of a drill
	Files      int               `cbor:"files,omitempty"`    // of a drill
	Trim       Trim              `cbor:"trim,omitempty"`
	Repair     bool              `cbor:"repair,omitempty"`
	Doubted    bool              `cbor:"doubted,omitempty"` // of a copy: see [usage.Copy.Doubted]
	GiveUp     bool              `cbor:"give_up,omitempty"` // of a scrub
	Repository *RepositoryAccess `cbor:"repository,omitempty"`
	Grants     []Grant           `cbor:"grants,omitempty"`
	Releases   []usage.Release   `cbor:"releases,omitempty"`
	Conduct    *TaskOptions      `cbor:"conduct,omitempty"`  // of a backup
	Commands   *CommandAccess    `cbor:"commands,omitempty"` // of a backup
	Level      Level             `cbor:"level,omitempty"`    // of a backup that reads all files: full
	Servers    []ServerAccess    `cbor:"servers,omitempty"`  // of a watch: all of them; of a sync or a certify: the one
	Revision   uint64            `cbor:"revision,omitempty"`
	Steps      []Step            `cbor:"steps,omitempty"`
	Launch     *Launch           `cbor:"launch,omitempty"`
	Pair       *KeyPair          `cbor:"pair,omitempty"`    // of a certify
	Tunnels    []Peer            `cbor:"tunnels,omitempty"` // of a watch: managers that want a tunnel; added by the manager that sends the order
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

	Settings *NodeSettings `cbor:"settings,omitempty"` // of the node that asks; nil from older managers

	Folders []FolderRequest `cbor:"folders,omitempty"` // folders that managers want to list; added by the manager that sends the orders
}

// At identifies the state that the answer was read from. Another epoch than before means
// that the state was restored from an older one, and the cluster may have forgotten
// reports.
func (o *Orders) At() Fence { return Fence{Epoch: o.Epoch, Index: o.Index} }

// Orders returns what a node should be doing. It depends on nothing but the view.
func (v *View) Orders(node string) Orders {
	o := Orders{Epoch: v.Epoch(), Index: v.Index, Formats: v.Version()}
	n, ok := v.Nodes.Get(node)
	if !ok {
		return o
	}
	o.Settings = &NodeSettings{Roles: n.Roles, Site: n.Site, Labels: n.Labels}
	for b := range v.Backups.By("active", node) {
		o.Items = append(o.Items, v.backupOrder(b))
	}
	for j := range v.Jobs.By("active", node) {
		o.Items = append(o.Items, v.jobOrder(j))
	}
	for i := range o.Items {
		o.Items[i].Role = n.As(o.Items[i].Role)
	}
	if n.Has(RoleStorage) {
		store := Order{ID: "store", Kind: StoreOrder, Role: RoleStorage}
		store.Grants, store.Releases = v.grants(n), v.releases(n.ID)
		o.Items = append(o.Items, store)
	}
	if all := v.watched(node); len(all) > 0 {
		o.Items = append(o.Items, Order{ID: "watch", Kind: WatchOrder, Role: RoleSesam, Servers: all})
	}
	for m := range v.Nodes.By("role", RoleManager) {
		if m.Addresses.Member != "" {
			o.Managers = append(o.Managers, Peer{ID: m.ID, Address: m.Addresses.Member})
		}
	}
	sum := digest(slices.Concat(encode(o.Items), encode(o.Managers), encode(o.Epoch)))
	o.Version = binary.BigEndian.Uint64(sum) | 1 // never zero, with which a node asks for an answer at once
	return o
}

// watched returns the servers that a node monitors.
func (v *View) watched(node string) (all []ServerAccess) {
	for s := range v.Servers.By("carrier", node) {
		all = append(all, v.ServerAccess(s))
	}
	return all
}

// ServerAccess returns what a node needs to log in to a server.
func (v *View) ServerAccess(s *SesamServer) ServerAccess {
	a := ServerAccess{ID: s.ID, Address: s.Address, Account: s.Account, Sealed: s.Password, Fingerprint: s.Fingerprint, Via: s.Via, Said: s.Said}
	if n, ok := v.Nodes.Get(s.ID); ok {
		a.Name = n.Name
	}
	return a
}

func (v *View) backupOrder(b *Backup) Order {
	o := Order{ID: b.ID, Kind: BackupOrder, Role: RoleBackupManager, Attempt: b.Attempt, Fence: b.Fence,
		Cancel: b.Cancel, Source: b.Source, Commands: b.Commands.Access(), Repository: v.access(b.Repository, b.Storages)}
	if b.Level == Full {
		o.Level = Full
	}
	if t, ok := v.Tasks.Get(b.Task); ok {
		conduct := t.TaskOptions
		conduct.Commands = CommandOptions{} // they are in the order itself
		o.Task, o.Source, o.Conduct, o.Commands = t.Name, &t.Source, &conduct, t.Commands.Access()
	}
	if c, ok := v.Clients.Get(b.Client); ok {
		o.Client = c.Name
	}
	return o
}

func (v *View) jobOrder(j *Job) Order {
	o := Order{ID: j.ID, Kind: OrderKind(j.Kind), Role: j.Kind.Role(), Attempt: j.Attempt, Fence: j.Fence,
		Cancel: j.Cancel, Repository: v.access(j.Repository, v.readable(j.Repository, j.Storage))}
	if b, ok := v.Backups.Get(j.Backup); ok {
		o.Snapshot = b.Snapshot
		if c, ok := v.Clients.Get(b.Client); ok {
			o.Client = c.Name
		}
	}
	j.payload().fillOrder(v, j, &o)
	if o.Role == RoleStorage && o.Repository != nil {
		o.Repository.Sealed = nil // a storage never holds a key
	}
	return o
}

// setServer adds the server that a job is about. It returns false when the job is about none,
// or when the server has been removed since.
func (o *Order) setServer(v *View, j *Job) bool {
	s, ok := v.Servers.Get(j.Server)
	if ok {
		o.Servers = []ServerAccess{v.ServerAccess(s)}
	}
	return ok
}

// readable returns the storages to read a repository from: the wanted one, or all that have
// it, those that are online first.
func (v *View) readable(repository, wanted string) []string {
	if wanted != "" {
		return []string{wanted}
	}
	r, ok := v.Repositories.Get(repository)
	if !ok {
		return nil
	}
	ids := v.StoragesWithData(r)
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Compare(v.down(a), v.down(b)) })
	return ids
}

// StoragesWithData returns the storages from which a repository can be read, the primary one first.
// It leaves out those that still wait for their first copy.
func (v *View) StoragesWithData(r *Repository) []string {
	return slices.DeleteFunc(slices.Clone(r.Storages), func(id string) bool {
		return id != r.Storages[0] && !v.Complete(r, id) && !v.hasCopy(r, id)
	})
}

// down returns 0 for an online node and 1 for any other, to sort by.
func (v *View) down(node string) int {
	if n, ok := v.Nodes.Get(node); ok && n.Up() {
		return 0
	}
	return 1
}

// access returns what a node needs to open a repository on the given storages.
func (v *View) access(repository string, storages []string) *RepositoryAccess {
	r, ok := v.Repositories.Get(repository)
	if !ok {
		return nil
	}
	a := &RepositoryAccess{Namespace: r.ID, Sealed: r.Password}
	for _, id := range storages {
		if n, ok := v.Nodes.Get(id); ok && n.Addresses.Storage != "" {
			a.Storages = append(a.Storages, Peer{ID: n.ID, Address: n.Addresses.Storage})
		}
	}
	return a
}

// AccessOf returns what is needed to read the data of a backup.
func (v *View) AccessOf(b *Backup) *RepositoryAccess {
	return v.access(b.Repository, v.readable(b.Repository, ""))
}

// AccessTo returns what is needed to open a repository on one of its storages, or on any
// when storage is "".
func (v *View) AccessTo(repository, storage string) *RepositoryAccess {
	return v.access(repository, v.readable(repository, storage))
}
