package model

import "bcm/fsm"

// Placement restricts where a client's data may be processed and stored.
type Placement struct {
	// Backup managers that may run the client's backups
	Managers Constraint `json:"managers"`

	// Storages that may hold the client's data
	Storages Constraint `json:"storages"`

	// Property in which the nodes of the copies must differ: site, or label:KEY; by default copies are
	// on different nodes, and on different sites if possible
	Spread string `json:"spread"`
}

// Constraint selects nodes by site and label.
type Constraint struct {
	// Allowed sites; empty for any
	Sites []string `json:"sites"`

	// Labels that a node must have
	Labels map[string]string `json:"labels"`
}

// PlacementChange changes a placement. Absent fields stay as they are.
type PlacementChange struct {
	Managers ConstraintChange `json:"managers,omitempty"`
	Storages ConstraintChange `json:"storages,omitempty"`

	// Property in which the nodes of the copies must differ: site, label:KEY, or empty for the default
	Spread *string `json:"spread,omitempty"`
}

// ConstraintChange changes a constraint. Absent fields stay as they are.
type ConstraintChange struct {
	// Allowed sites; empty for any
	Sites *[]string `json:"sites,omitempty"`

	// Labels that a node must have
	Labels *map[string]string `json:"labels,omitempty"`
}

// ShowPlacement returns the placement of a client.
func ShowPlacement(p *fsm.Placement) Placement {
	return Placement{
		Managers: showConstraint(&p.Managers),
		Storages: showConstraint(&p.Storages),
		Spread:   p.Spread,
	}
}

func showConstraint(c *fsm.Constraint) Constraint {
	return Constraint{Sites: List(c.Sites), Labels: Labels(c.Labels)}
}

// ToStored converts the change to the type that commands use.
func (p *PlacementChange) ToStored() fsm.PlacementChange {
	return fsm.PlacementChange{
		Managers: fsm.ConstraintChange(p.Managers),
		Storages: fsm.ConstraintChange(p.Storages),
		Spread:   p.Spread,
	}
}
