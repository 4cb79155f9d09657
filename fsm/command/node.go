package command

import (
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// MarkNode records the observed status of a node. It fails when the status has changed
// since the observer read it.
type MarkNode struct {
	ID       string         `cbor:"id"`
	From     fsm.NodeStatus `cbor:"from"`
	To       fsm.NodeStatus `cbor:"to"`
	Reason   string         `cbor:"reason,omitempty"`
	LastSeen table.Time     `cbor:"last_seen"`

	Sick  bool          `cbor:"sick,omitempty" since:"9"`
	Fault fsm.NodeFault `cbor:"fault,omitempty" since:"9"`
}

// Apply implements [fsm.Command].
func (c *MarkNode) Apply(tx *fsm.Tx) (string, error) {
	if !slices.Contains([]fsm.NodeStatus{fsm.Joining, fsm.Online, fsm.Degraded, fsm.Offline, fsm.Left}, c.To) {
		return "", fsm.InvalidField("to", "%q is not a status", c.To)
	}

	old, ok := tx.Nodes.Get(c.ID)
	if !ok {
		return "", fsm.MissingObject("node", c.ID)
	}
	if old.Status != c.From {
		return "", fsm.Errorf(fsm.Conflict, "node %s is %s, not %s", old.Ref(), old.Status, c.From)
	}

	n := *old
	n.Status = c.To
	n.Reason, n.Fault = c.Reason, c.Fault
	n.Sick = c.Sick
	n.LastSeen = max(c.LastSeen, old.LastSeen)

	dropsOut := old.Up() && c.To == fsm.Offline && n.Mode != fsm.Maintenance && !n.Has(fsm.RoleClient)
	if dropsOut && !tx.ReplaysBefore(14) {
		n.DropOuts = n.DropOuts.Add(tx.At)
	}

	fsm.Put(tx, tx.Nodes, &n)
	tx.Detail = fmt.Sprintf("%s → %s", c.From, c.To)

	if !tx.ReplaysBefore(16) && needsStateCopy(tx, old, &n) {
		OutdateStateCopies(tx)
	}

	return n.ID, nil
}

// needsStateCopy reports whether a node is new, or is a returning storage that the last copy has missed. A recovered
// manager refuses a node that its copy lacks.
func needsStateCopy(tx *fsm.Tx, old, n *fsm.Node) bool {
	if old.Status == fsm.Joining {
		return true
	}

	storageReturns := n.Has(fsm.RoleStorage) && n.TakesData() && !old.TakesData()
	return storageReturns && tx.StateCopies().Copying.Error != ""
}

// UpdateNode changes the desired state of a node.
type UpdateNode struct {
	ID      string                     `cbor:"id"`
	IfIndex uint64                     `cbor:"if_index,omitempty"`
	Mode    fsm.Opt[fsm.NodeMode]      `cbor:"mode,omitempty"`
	Roles   fsm.Opt[fsm.RoleNames]     `cbor:"roles,omitempty"`
	Site    fsm.Opt[string]            `cbor:"site,omitempty"`
	Labels  fsm.Opt[map[string]string] `cbor:"labels,omitempty"`

	Parallel fsm.Opt[int] `cbor:"parallel,omitempty"`

	AcceptMachine fsm.Opt[string] `cbor:"accept_machine,omitempty" since:"15"` // its host name
}

// Apply implements [fsm.Command].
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
	n.Site = tx.SpellSite(n.Site, n.ID)

	if err := fsm.CheckParallel(n.Parallel); err != nil {
		return "", err
	}
	if !slices.Contains([]fsm.NodeMode{fsm.Active, fsm.Draining, fsm.Maintenance}, n.Mode) {
		return "", fsm.InvalidField("mode", "%q is not one of active, draining, maintenance", n.Mode)
	}
	if err := fsm.CheckLabels(n.Labels); err != nil {
		return "", err
	}

	if c.Roles != nil {
		if err := fsm.CheckRoles(*c.Roles, old.Allowed); err != nil {
			return "", err
		}
		if old.Has(fsm.RoleManager) != slices.Contains(*c.Roles, fsm.RoleManager) {
			return "", fsm.InvalidField("roles", "a manager keeps this role until it is removed from the grid")
		}

		stored := tx.Repositories.Count("storage", old.ID)
		if stored > 0 && !slices.Contains(*c.Roles, fsm.RoleStorage) {
			return "", fsm.Errorf(fsm.Conflict, "node %s keeps the data of %d repositories and stays a storage",
				old.Ref(), stored)
		}

		n.Roles = table.SortedSet(*c.Roles)
	}

	if c.AcceptMachine != nil {
		if err := acceptMachine(tx, &n, *c.AcceptMachine); err != nil {
			return "", err
		}
	}

	if n.Mode != old.Mode {
		n.Drained = false
		tx.Detail = fmt.Sprintf("mode %s → %s", old.Mode, n.Mode)
		if !tx.ReplaysBefore(9) {
			n.ModeChangedAt = tx.At
		}
	}

	fsm.Put(tx, tx.Nodes, &n)
	return n.ID, nil
}

// DrainNode records that a draining node has no runs, clients or data left.
type DrainNode struct {
	ID string `cbor:"id"`
}

// Apply implements [fsm.Command].
func (c *DrainNode) Apply(tx *fsm.Tx) (string, error) {
	old, ok := tx.Nodes.Get(c.ID)
	if !ok {
		return "", fsm.MissingObject("node", c.ID)
	}
	if !tx.IsDrained(old, tx.At) {
		return "", fsm.Errorf(fsm.Conflict, "node %s is not drained", old.Ref())
	}

	n := *old
	n.Drained = true
	fsm.Put(tx, tx.Nodes, &n)
	tx.Detail = "it runs nothing, and nothing lies on it"
	if tx.Servers.Has(n.ID) {
		tx.Detail = "no client is left; its savesets remain"
	}

	return n.ID, nil
}
