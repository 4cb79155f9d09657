package gridcmd

import (
	"fmt"
	"maps"
	"slices"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/audit"
	"bcm/fsm/catalog"
	"bcm/fsm/check"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/certcmd"
	"bcm/fsm/command/sesamcmd"
	"bcm/fsm/errcode"
	"bcm/fsm/grid"
	"bcm/fsm/sesamstate"
	"bcm/fsm/table"
)

// markGossipKeyKnown records that a removed manager knows the key.
func markGossipKeyKnown(tx *fsm.Tx, manager string) {
	r := tx.GossipRing()
	r.Known = true
	r.Held = maps.Clone(r.Held)
	delete(r.Held, manager)
	tx.PutRing(r)
}

var nodeCommands = []fsm.CommandKind{
	fsm.DefineCommand[JoinNode]("node.join", 1, "", "system"),
	fsm.DefineCommand[UpdateNode]("node.update", 1, access.NodesWrite, "system"),
	fsm.DefineCommand[MarkNode]("node.mark", 1, "", "plan"),
	fsm.DefineCommand[ReportNode]("node.report", 1, "", "node system").Routine(),
	fsm.DefineCommand[fsm.ClaimNode]("node.claim", 2, "", "node"),
	fsm.DefineCommand[sesamcmd.ReportEntrances]("node.entrances", 1, "", "node"),
	fsm.DefineCommand[DrainNode]("node.drain", 1, "", "plan"),
	fsm.DefineCommand[LeaveNode]("node.leave", 1, "", "node system"),
	fsm.DefineCommand[RemoveNode]("node.remove", 1, access.NodesWrite, ""),
}

// AdmitNode creates the rows of a node and of its certificate.
func AdmitNode(n *grid.NewNode, tx *fsm.Tx, c grid.Certificate) error {
	if err := n.Check(); err != nil {
		return err
	}
	if err := fsm.CheckNewID(tx.Nodes, "node", n.ID); err != nil {
		return err
	}
	if err := fsm.CheckNameFree(tx.Nodes, "node", n.ID, n.Name); err != nil {
		return err
	}

	roles := table.SortedSet(n.Roles)
	slots := n.Slots
	if slots == 0 {
		slots = grid.DefaultSlots
	}

	fsm.Put(tx, tx.Nodes, &grid.Node{
		Meta:        fsm.Meta{ID: n.ID},
		Name:        n.Name,
		Roles:       roles,
		Allowed:     roles,
		Status:      grid.Joining,
		Mode:        grid.Active,
		Site:        n.Site,
		Labels:      n.Labels,
		Addresses:   n.Addresses,
		Version:     n.Version,
		Understands: n.Understands,
		Slots:       slots,
		Certificate: c.ID,
		NotAfter:    c.NotAfter,
	})

	c.Node = n.ID
	if err := fsm.CheckNewID(tx.Certificates, "certificate", c.ID); err != nil {
		return err
	}

	fsm.Put(tx, tx.Certificates, &c)
	return nil
}

// MarkNode records the observed status of a node. It fails when the status has changed
// since the observer read it.
type MarkNode struct {
	ID       string          `cbor:"id"`
	From     grid.NodeStatus `cbor:"from"`
	To       grid.NodeStatus `cbor:"to"`
	Reason   string          `cbor:"reason,omitempty"`
	LastSeen fsm.Time        `cbor:"last_seen"`
}

func (c *MarkNode) Apply(tx *fsm.Tx) (string, error) {
	if !slices.Contains([]grid.NodeStatus{grid.Joining, grid.Online, grid.Degraded, grid.Offline, grid.Left}, c.To) {
		return "", errcode.InvalidField("to", "%q is not a status", c.To)
	}

	old, ok := tx.Nodes.Get(c.ID)
	if !ok {
		return "", errcode.Missing("node", c.ID)
	}
	if old.Status != c.From {
		return "", fsm.Errorf(fsm.Conflict, "node %s is %s, not %s", old.Name, old.Status, c.From)
	}

	n := *old
	n.Status = c.To
	n.Reason = c.Reason
	n.LastSeen = max(c.LastSeen, old.LastSeen)
	fsm.Put(tx, tx.Nodes, &n)
	tx.Detail = fmt.Sprintf("%s → %s", c.From, c.To)

	return n.ID, nil
}

// UpdateNode changes the desired state of a node.
type UpdateNode struct {
	ID      string                     `cbor:"id"`
	IfIndex uint64                     `cbor:"if_index,omitempty"`
	Mode    fsm.Opt[grid.NodeMode]     `cbor:"mode,omitempty"`
	Roles   fsm.Opt[grid.RoleNames]    `cbor:"roles,omitempty"`
	Site    fsm.Opt[string]            `cbor:"site,omitempty"`
	Labels  fsm.Opt[map[string]string] `cbor:"labels,omitempty"`

	Parallel fsm.Opt[int] `cbor:"parallel,omitempty"`
}

func (c *UpdateNode) Apply(tx *fsm.Tx) (string, error) {
	old, err := fsm.FindEditable(tx, tx.Nodes, "node", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}

	n := *old
	fsm.SetIfGiven(&n.Mode, c.Mode)
	fsm.SetIfGiven(&n.Site, c.Site)
	fsm.SetIfGiven(&n.Labels, c.Labels)
	fsm.SetIfGiven(&n.Parallel, c.Parallel)

	if err := catalog.CheckParallel(n.Parallel); err != nil {
		return "", err
	}
	if !slices.Contains([]grid.NodeMode{grid.Active, grid.Draining, grid.Maintenance}, n.Mode) {
		return "", errcode.InvalidField("mode", "%q is not one of active, draining, maintenance", n.Mode)
	}
	if err := check.Labels(n.Labels); err != nil {
		return "", err
	}

	if c.Roles != nil {
		if err := grid.CheckRoles(*c.Roles, old.Allowed); err != nil {
			return "", err
		}
		if old.Has(grid.RoleManager) != slices.Contains(*c.Roles, grid.RoleManager) {
			return "", errcode.InvalidField("roles", "a manager keeps this role until it is removed from the grid")
		}
		if n := tx.Repositories.Count("storage", old.ID); n > 0 && !slices.Contains(*c.Roles, grid.RoleStorage) {
			return "", fsm.Errorf(fsm.Conflict, "node %s keeps the data of %d repositories and stays a storage",
				old.Name, n)
		}

		n.Roles = table.SortedSet(*c.Roles)
	}

	if n.Mode != old.Mode {
		n.Drained = false
		tx.Detail = fmt.Sprintf("mode %s → %s", old.Mode, n.Mode)
	}

	fsm.Put(tx, tx.Nodes, &n)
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

func (c *RemoveNode) Apply(tx *fsm.Tx) (string, error) {
	n, err := fsm.FindEditable(tx, tx.Nodes, "node", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if !c.Force && n.Up() && n.Certificate != "" {
		return "", fsm.Errorf(fsm.Conflict, "node %s is %s; stop it first, or force its removal", n.Name, n.Status)
	}

	err = checkOnlyCopies(tx.Tables, n)
	if err != nil && !c.Force {
		return "", err
	}
	if err := dropServer(tx, n, c.Force); err != nil {
		return "", err
	}
	if err := rerouteServers(tx, n, c.Force); err != nil {
		return "", err
	}
	if n.Has(grid.RoleManager) && tx.Nodes.Count("role", grid.RoleManager) == 1 {
		return "", fsm.Errorf(fsm.Conflict, "node %s is the only manager and cannot be removed", n.Name)
	}

	sesamcmd.CancelOrders(tx, n.ID, "sync", "launched", "certify")
	certcmd.DropPairs(tx, n.ID, "")

	for _, cert := range slices.Collect(tx.Certificates.By("node", n.ID)) {
		revoked := *cert
		revoked.RevokedAt = tx.At
		fsm.Put(tx, tx.Certificates, &revoked)
	}

	if n.Has(grid.RoleManager) {
		markGossipKeyKnown(tx, n.ID)
	}

	tx.Object = audit.Object{}
	fsm.Drop(tx, tx.Nodes, n.ID)

	for _, u := range slices.Collect(tx.Usages.By("storage", n.ID)) {
		fsm.Drop(tx, tx.Usages, u.ID)
	}

	tx.KeepName(audit.Object{
		Noun: grid.NodeSchema.Name,
		ID:   n.ID,
		Name: n.Name,
	})

	return n.ID, nil
}

func (c *RemoveNode) DestructiveReason(tx *fsm.Tx) string {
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

// removeFromCredentials takes a removed server out of all credentials.
func removeFromCredentials(tx *fsm.Tx, server string) {
	for _, old := range slices.Collect(tx.Credentials.All()) {
		if slices.Contains(old.Servers, server) {
			c := *old
			c.Servers = slices.DeleteFunc(slices.Clone(c.Servers), func(id string) bool { return id == server })
			fsm.Put(tx, tx.Credentials, &c)
		}
	}
}

// dropServer drops a server with everything that is known of it.
func dropServer(tx *fsm.Tx, n *grid.Node, force bool) error {
	s, ok := tx.Servers.Get(n.ID)
	if !ok {
		return nil
	}

	if s.Mode == sesamstate.Managed && !force {
		return fsm.Errorf(fsm.Conflict,
			"server %s is managed by the cluster; make it standalone first, or force its removal",
			n.Name)
	}

	for _, m := range slices.Collect(tx.RemoteObjects.By("server", s.ID)) {
		fsm.Drop(tx, tx.RemoteObjects, m.ID)
	}

	for _, a := range slices.Collect(tx.Assignments.By("server", s.ID)) {
		catalogcmd.PutServer(tx, a, "")
	}

	certcmd.DropPairs(tx, s.ID, "")
	removeFromCredentials(tx, s.ID)

	for _, p := range slices.Collect(tx.Passwords.By("waiting", s.ID)) {
		sesamcmd.StopWaiting(tx, p, s.ID)
	}

	fsm.Drop(tx, tx.Servers, s.ID)
	return nil
}
