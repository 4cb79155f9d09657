package command

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// CreateGroup creates a group.
type CreateGroup struct {
	ID          string      `cbor:"id"`
	Name        string      `cbor:"name"`
	Description string      `cbor:"description,omitempty"`
	Rights      []fsm.Right `cbor:"rights"`
	Rank        int         `cbor:"rank"`

	External []string `cbor:"external,omitempty"`
	Disabled bool     `cbor:"disabled,omitempty" since:"9"`

	Claims        []string    `cbor:"claims,omitempty" since:"11"`
	Limit         LimitChange `cbor:"limit,omitzero" since:"11"`
	RequireFactor bool        `cbor:"require_factor,omitempty" since:"11"`
}

// NewName returns the name of the new group.
func (c *CreateGroup) NewName() string { return c.Name }

// Apply refuses a group with a higher rank or more rights than the author has.
func (c *CreateGroup) Apply(tx *fsm.Tx) (string, error) {
	g := &fsm.Group{
		ID:          c.ID,
		Name:        c.Name,
		Description: c.Description,
		Rights:      c.Rights,
		Rank:        c.Rank,
		Origin:      fsm.OriginCluster,
		External:    table.SortedSet(c.External),
		Disabled:    c.Disabled,

		Claims:        table.SortedSet(c.Claims),
		RequireFactor: c.RequireFactor,
	}

	if err := fsm.CheckNewID(tx.Groups, "group", c.ID); err != nil {
		return "", err
	}
	if err := cmp.Or(c.Limit.apply(tx, &g.Limit, g.Rights), checkGroup(tx, g)); err != nil {
		return "", err
	}

	fsm.Put(tx, tx.Groups, g)
	orderGroup(tx, nil, g)
	return g.ID, nil
}

// checkGroup validates a group, and returns an error when its author would give away more
// rights than they have.
func checkGroup(tx *fsm.Tx, g *fsm.Group) error {
	if err := fsm.CheckName(g.Name); err != nil {
		return err
	}
	if err := fsm.CheckNameFree(tx.Groups, "group", g.ID, g.Name); err != nil {
		return err
	}

	for _, r := range g.Rights {
		if r != fsm.AllRights && !slices.Contains(fsm.Rights(), r) {
			return fsm.NotOneOf("rights", r, fsm.Rights())
		}
	}

	if g.Rank < 0 || g.Rank > 100 {
		return fsm.InvalidField("rank", "must lie between 0 and 100")
	}
	if err := cmp.Or(g.CheckExternal(tx.Tables), checkClaims(tx, g.Claims)); err != nil {
		return err
	}

	return CheckGroupRank(tx, g)
}

// CheckGroupRank returns an error when the author is a user and the group has more rights
// than they have.
func CheckGroupRank(tx *fsm.Tx, g *fsm.Group) error {
	by := tx.AuthorUser()
	if by == nil {
		return nil
	}

	mine := tx.Access(by)
	if g.Rank > mine.Rank {
		return fsm.Errorf(fsm.Denied, "user %s has rank %d and may not create or change a group with rank %d",
			by.Name, mine.Rank, g.Rank)
	}

	if r := mine.Lacks(tx.GroupAccessAnywhere(g)); r != "" {
		return fsm.Errorf(fsm.Denied, "user %s lacks the right %s and may not give it to a group",
			by.Name, lackedRight(mine, r))
	}

	return nil
}

// UpdateGroup changes a group. A predefined group keeps its name, description, rights, rank and limit.
type UpdateGroup struct {
	ID          string               `cbor:"id"`
	IfIndex     uint64               `cbor:"if_index,omitempty"`
	Name        fsm.Opt[string]      `cbor:"name,omitempty"`
	Description fsm.Opt[string]      `cbor:"description,omitempty"`
	Rights      fsm.Opt[[]fsm.Right] `cbor:"rights,omitempty"`
	Rank        fsm.Opt[int]         `cbor:"rank,omitempty"`

	External fsm.Opt[[]string] `cbor:"external,omitempty"`
	Enabled  fsm.Opt[bool]     `cbor:"enabled,omitempty" since:"9"`

	Claims        fsm.Opt[[]string] `cbor:"claims,omitempty" since:"11"`
	Limit         LimitChange       `cbor:"limit,omitzero" since:"11"`
	RequireFactor fsm.Opt[bool]     `cbor:"require_factor,omitempty" since:"11"`
}

// NewName returns the new name, "" when the name stays.
func (c *UpdateGroup) NewName() string { return fsm.ValueOf(c.Name) }

// Apply refuses a group that has, or would get, a higher rank or more rights than the author.
func (c *UpdateGroup) Apply(tx *fsm.Tx) (string, error) {
	old, err := fsm.FindEditable(tx, tx.Groups, "group", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}

	fixed := c.Name != nil || c.Description != nil || c.Rights != nil || c.Rank != nil
	open := c.External != nil || c.Enabled != nil || c.Claims != nil || c.RequireFactor != nil
	if old.Predefined && c.Limit != (LimitChange{}) {
		return "", fsm.Errorf(fsm.Conflict, "group %s is predefined and can't be limited; create a group", old.Name)
	}
	if old.Predefined && (fixed || !open) {
		return "", fsm.Errorf(fsm.Conflict,
			"group %s is predefined: only its external groups can be changed, and whether it is enabled", old.Name)
	}
	if err := checkGroup(tx, old); err != nil {
		return "", err // the group already has more rights than the author
	}

	g := *old
	fsm.SetIfGiven(&g.Name, c.Name)
	fsm.SetIfGiven(&g.Description, c.Description)
	fsm.SetIfGiven(&g.Rights, c.Rights)
	fsm.SetIfGiven(&g.Rank, c.Rank)
	fsm.SetIfGiven(&g.RequireFactor, c.RequireFactor)

	if c.External != nil {
		g.External = table.SortedSet(*c.External)
	}
	if c.Claims != nil {
		g.Claims = table.SortedSet(*c.Claims)
	}
	if err := cmp.Or(c.Limit.apply(tx, &g.Limit, g.Rights), checkGroup(tx, &g)); err != nil {
		return "", err
	}

	if c.Enabled != nil {
		if err := setGroupEnabled(tx, &g, *c.Enabled); err != nil {
			return "", err
		}
	}

	recordRaisedRights(tx, old, &g)
	fsm.Put(tx, tx.Groups, &g)
	orderGroup(tx, old, &g)

	if c.Enabled != nil {
		overruleDrift(tx, fsm.ServerGroup, g.Name)
		orderEverywhere(tx, fsm.ServerGroup, g.ID, fsm.FactEnabled)
	}

	remapped := !slices.Equal(old.External, g.External) || !slices.Equal(old.Claims, g.Claims)
	if remapped && !tx.ReplaysBefore(14) {
		dropUnmappedMembers(tx, &g)
	}

	return g.ID, nil
}

// setGroupEnabled enables or disables a copy of a group that the author may change.
func setGroupEnabled(tx *fsm.Tx, g *fsm.Group, enabled bool) error {
	switch by := tx.AuthorUser(); {
	case enabled != g.Disabled:
		return nil
	case g.ID == fsm.SuperusersID:
		return fsm.Errorf(fsm.Conflict, "group %s cannot be disabled; disable its members instead", g.Name)
	case enabled && by != nil: // it gives the group to all its members again
		if err := tx.Access(by).Need(fsm.UsersWrite, "the members of group "+g.Name); err != nil {
			return err
		}
	}

	g.Disabled, g.EverDisabled = !enabled, g.Predefined
	tx.Detail = "disabled"
	if enabled {
		tx.Detail = "enabled"
	}

	return nil
}

// RemoveGroup removes a group that is not predefined and has no members.
type RemoveGroup struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply also takes the group off all access lists.
func (c *RemoveGroup) Apply(tx *fsm.Tx) (string, error) {
	g, err := fsm.FindEditable(tx, tx.Groups, "group", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}
	if g.Predefined {
		return "", fsm.Errorf(fsm.Conflict, "group %s is predefined and cannot be removed", g.Name)
	}
	if n := tx.Users.Count("group", g.ID) + countAccountsIn(tx, g.ID); n > 0 {
		return "", fsm.Errorf(fsm.Conflict, "group %s has %s; remove them from it first",
			g.Name, fsm.Plural(n, "member"))
	}

	fsm.Drop(tx, tx.Groups, g.ID)
	removeFromACLs(tx, g.ID)
	markRemoved(tx, fsm.ServerGroup, g.ID)
	orderGroup(tx, g, nil)

	return g.ID, nil
}
