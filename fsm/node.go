package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/fsm/check"
	"bcm/fsm/instance"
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
	Left     NodeStatus = "left" // it has signed off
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
	Meta
	Name        string            `cbor:"name"`
	Roles       []string          `cbor:"roles"`   // what it does
	Allowed     []string          `cbor:"allowed"` // roles that its certificate permits
	Status      NodeStatus        `cbor:"status"`
	Reason      string            `cbor:"reason,omitempty"` // why it is degraded
	Mode        NodeMode          `cbor:"mode"`
	Drained     bool              `cbor:"drained,omitempty"` // it is draining and has nothing left
	Site        string            `cbor:"site,omitempty"`
	Labels      map[string]string `cbor:"labels,omitempty"`
	Addresses   Addresses         `cbor:"addresses"`
	Version     string            `cbor:"version"`
	Understands int               `cbor:"understands"` // newest version of the stored formats that its program understands
	LastSeen    Time              `cbor:"last_seen"`
	Capacity    Capacity          `cbor:"capacity"`
	Slots       int               `cbor:"slots"`              // runs that it does at once
	Parallel    int               `cbor:"parallel,omitempty"` // backups that may write to it at once; 0 means no limit
	Certificate string            `cbor:"certificate"`
	NotAfter    Time              `cbor:"not_after"`        // end of its certificate
	Pair        PairState         `cbor:"pair,omitzero"`    // of a manager: the state of its HTTPS certificate
	Closed      map[int]string    `cbor:"closed,omitempty"` // of a manager: the entrances that it could not open, with the reasons

	instance.Instances // the processes that act for it, or have tried to
}

// Addresses are where the parts of a node listen, as host:port; "" for parts that it does
// not have.
type Addresses struct {
	API     string `cbor:"api,omitempty"`    // HTTPS API and console
	Member  string `cbor:"member,omitempty"` // mTLS, for managers and nodes
	Gossip  string `cbor:"gossip,omitempty"`
	Storage string `cbor:"storage,omitempty"` // blob service
	Metrics string `cbor:"metrics,omitempty"` // of an agent
	Sesam   string `cbor:"sesam,omitempty"`   // for clients of SEP sesam servers, which are told apart by the host name in TLS (SNI)
}

var nodes = table.Define(table.Schema[Node]{
	Name:  "nodes",
	Meta:  func(n *Node) *Meta { return &n.Meta },
	Label: func(n *Node) *string { return &n.Name },
	Indexes: []table.Index[Node]{
		table.ByEach("role", func(n *Node, emit func(string)) {
			for _, r := range n.Roles {
				emit(r)
			}
		}),
		table.ByText("status", func(n *Node) *string { return (*string)(&n.Status) }, nil),
	},
	Texts: func(n *Node, emit func(string)) {
		emit(n.Site)
		emit(n.Addresses.API)
		emit(n.Addresses.Member)
		emit(n.Addresses.Storage)
		emit(n.Version)
		for k, v := range n.Labels {
			emit(k)
			emit(v)
		}
	},
})

func (*Node) define() (schema table.AnySchema, commands []kind) {
	return nodes, []kind{
		command[JoinNode]("node.join", 1, "", "system"),
		command[UpdateNode]("node.update", 1, NodesWrite, "system"),
		command[MarkNode]("node.mark", 1, "", "plan"),
		command[ReportNode]("node.report", 1, "", "node system").routine(),
		command[ClaimNode]("node.claim", 2, "", "node"),
		command[ReportEntrances]("node.entrances", 1, "", "node"),
		command[DrainNode]("node.drain", 1, "", "plan"),
		command[LeaveNode]("node.leave", 1, "", "node system"),
		command[RemoveNode]("node.remove", 1, NodesWrite, ""),
	}
}

// NearlyFull reports whether a storage has so little free space that it should get no new
// repository.
func (n *Node) NearlyFull() bool {
	return n.Capacity.Free*20 < n.Capacity.Total || n.Capacity.FreeFiles*20 < n.Capacity.Files
}

// WhyUnfit returns why the node does not meet a constraint, "" when it does.
func (n *Node) WhyUnfit(c *Constraint) string { return c.Unmet(n.Site, n.Labels) }

// Up reports whether the node is online.
func (n *Node) Up() bool { return n.Status == Online || n.Status == Degraded }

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
}

// Since returns the version of the stored formats that introduced the newest of its roles.
func (n NewNode) Since() int { return RoleNames(n.Roles).Since() }

// check validates what a node reports about itself.
func (n *NewNode) check() error {
	if err := check.Name(n.Name); err != nil {
		return err
	}
	if err := checkRoles(n.Roles, Roles()); err != nil {
		return err
	}
	if n.Slots < 0 || n.Slots > 1024 {
		return invalidField("slots", "must lie between 0 (the default) and 1024")
	}
	return check.Labels(n.Labels)
}

// admit creates the rows of a node and of its certificate.
func (n *NewNode) admit(tx *Tx, c Certificate) error {
	if err := n.check(); err != nil {
		return err
	}
	if err := checkNewID(tx.Nodes, "node", n.ID); err != nil {
		return err
	}
	if err := checkNameFree(tx.Nodes, "node", n.ID, n.Name); err != nil {
		return err
	}
	roles := sorted(n.Roles)
	slots := n.Slots
	if slots == 0 {
		slots = DefaultSlots
	}
	put(tx, tx.Nodes, &Node{
		Meta: Meta{ID: n.ID}, Name: n.Name, Roles: roles, Allowed: roles, Status: Joining, Mode: Active,
		Site: n.Site, Labels: n.Labels, Addresses: n.Addresses, Version: n.Version, Understands: n.Understands,
		Slots: slots, Certificate: c.ID, NotAfter: c.NotAfter,
	})
	c.Node = n.ID
	if err := checkNewID(tx.Certificates, "certificate", c.ID); err != nil {
		return err
	}
	put(tx, tx.Certificates, &c)
	return nil
}

// DefaultSlots is how many runs a node does at once when it does not report a number.
const DefaultSlots = 2

// MarkNode records the observed status of a node. It fails when the status has changed
// since the observer read it.
type MarkNode struct {
	ID       string     `cbor:"id"`
	From     NodeStatus `cbor:"from"`
	To       NodeStatus `cbor:"to"`
	Reason   string     `cbor:"reason,omitempty"`
	LastSeen Time       `cbor:"last_seen"`
}

func (c *MarkNode) apply(tx *Tx) (string, error) {
	if !slices.Contains([]NodeStatus{Joining, Online, Degraded, Offline, Left}, c.To) {
		return "", invalidField("to", "%q is not a status", c.To)
	}
	old, ok := tx.Nodes.Get(c.ID)
	if !ok {
		return "", notFound("node", c.ID)
	}
	if old.Status != c.From {
		return "", Errorf(Conflict, "node %s is %s, not %s", old.Name, old.Status, c.From)
	}
	n := *old
	n.Status, n.Reason, n.LastSeen = c.To, c.Reason, max(c.LastSeen, old.LastSeen)
	put(tx, tx.Nodes, &n)
	tx.detail = fmt.Sprintf("%s → %s", c.From, c.To)
	return n.ID, nil
}

// UpdateNode changes the desired state of a node.
type UpdateNode struct {
	ID      string                 `cbor:"id"`
	IfIndex uint64                 `cbor:"if_index,omitempty"`
	Mode    Opt[NodeMode]          `cbor:"mode,omitempty"`
	Roles   Opt[RoleNames]         `cbor:"roles,omitempty"`
	Site    Opt[string]            `cbor:"site,omitempty"`
	Labels  Opt[map[string]string] `cbor:"labels,omitempty"`

	Parallel Opt[int] `cbor:"parallel,omitempty"`
}

func (c *UpdateNode) apply(tx *Tx) (string, error) {
	old, err := editable(tx, tx.Nodes, "node", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	n := *old
	set(&n.Mode, c.Mode)
	set(&n.Site, c.Site)
	set(&n.Labels, c.Labels)
	set(&n.Parallel, c.Parallel)
	if err := checkParallel(n.Parallel); err != nil {
		return "", err
	}
	if !slices.Contains([]NodeMode{Active, Draining, Maintenance}, n.Mode) {
		return "", invalidField("mode", "%q is not one of active, draining, maintenance", n.Mode)
	}
	if err := check.Labels(n.Labels); err != nil {
		return "", err
	}
	if c.Roles != nil {
		if err := checkRoles(*c.Roles, old.Allowed); err != nil {
			return "", err
		}
		if old.Has(RoleManager) != slices.Contains(*c.Roles, RoleManager) {
			return "", invalidField("roles", "a manager keeps this role until it is removed from the grid")
		}
		if n := tx.Repositories.Count("storage", old.ID); n > 0 && !slices.Contains(*c.Roles, RoleStorage) {
			return "", Errorf(Conflict, "node %s keeps the data of %d repositories and stays a storage", old.Name, n)
		}
		n.Roles = sorted(*c.Roles)
	}
	if n.Mode != old.Mode {
		n.Drained = false
		tx.detail = fmt.Sprintf("mode %s → %s", old.Mode, n.Mode)
	}
	put(tx, tx.Nodes, &n)
	return n.ID, nil
}

// RemoveNode removes a node from the grid for good and revokes its certificates. It needs
// force while the node is online, holds the only complete copy of a repository's data, or
// is the only connection to a server.
type RemoveNode struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
	Force   bool   `cbor:"force,omitempty"`
}

func (c *RemoveNode) apply(tx *Tx) (string, error) {
	n, err := editable(tx, tx.Nodes, "node", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if !c.Force && n.Up() && n.Certificate != "" {
		return "", Errorf(Conflict, "node %s is %s; stop it first, or force its removal", n.Name, n.Status)
	}
	if err := tx.checkOnlyCopies(n); err != nil && !c.Force {
		return "", err
	}
	if err := tx.dropServer(n, c.Force); err != nil {
		return "", err
	}
	if err := tx.rerouteServers(n, c.Force); err != nil {
		return "", err
	}
	if n.Has(RoleManager) && tx.Nodes.Count("role", RoleManager) == 1 {
		return "", Errorf(Conflict, "node %s is the only manager and cannot be removed", n.Name)
	}
	tx.cancelOrders(n.ID, "sync", "launched", "certify")
	tx.dropPairs(n.ID, "")
	for _, cert := range slices.Collect(tx.Certificates.By("node", n.ID)) {
		revoked := *cert
		revoked.RevokedAt = tx.At
		put(tx, tx.Certificates, &revoked)
	}
	if n.Has(RoleManager) {
		tx.markGossipKeyKnown(n.ID)
	}
	tx.object = Object{}
	drop(tx, tx.Nodes, n.ID)
	for _, u := range slices.Collect(tx.Usages.By("storage", n.ID)) {
		drop(tx, tx.Usages, u.ID)
	}
	tx.keepName(Object{nodes.Name, n.ID, n.Name})
	return n.ID, nil
}

func (c *RemoveNode) destroys(tx *Tx) string {
	n, ok := tx.Nodes.Get(c.ID)
	if !ok {
		return ""
	}
	for r := range tx.Repositories.By("storage", n.ID) {
		if r.Filled {
			return fmt.Sprintf("it removes storage %s, which has data of repository %s", n.Name, r.Name)
		}
	}
	return ""
}

// nodeName returns the name of a node, also of a removed one.
func (t *tables) nodeName(id string) string { return NameOf(t.Tombstones, t.Nodes, id) }

// nodeNames returns the names of several nodes, separated by commas.
func (t *tables) nodeNames(ids []string) string {
	names := make([]string, 0, len(ids))
	for _, id := range ids {
		names = append(names, t.nodeName(id))
	}
	return cmp.Or(strings.Join(names, ", "), "none")
}
