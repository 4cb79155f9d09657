package sesamsync

import (
	"maps"
	"slices"

	"bcm/fsm"
)

func (c *comparison) compareGroups() {
	for g := range c.Groups.All() {
		if g.ServerName() == "" {
			continue
		}

		w := c.wishFor(fsm.ServerGroup, g.ID, g.ServerName(), g.Index)
		if g.Predefined {
			c.groups[g.ID] = c.compareBuiltInGroup(g, w)
			continue
		}

		w.facts = fsm.Facts{Enabled: !g.Disabled, Comment: w.comment(g.Description)}
		if w.row == nil || w.row.Facts.HasRoles && !w.pairing.RolesUnread {
			w.facts.HasRoles, w.facts.Roles = true, g.RolesOn(&w.pairing)
		}

		c.groups[g.ID] = c.fulfil(w)
	}

	for _, w := range c.unwanted(fsm.ServerGroup, func(id string) bool { return c.groups[id].Name != "" }) {
		c.endGroup(w)
	}
}

// compareBuiltInGroup only disables a group that every server has, and enables it when a person says so.
func (c *comparison) compareBuiltInGroup(g *fsm.Group, w *wish) fsm.Identity {
	if w.row = c.named[key{fsm.ServerGroup, w.name}]; w.row == nil {
		return fsm.Identity{Name: w.name}
	}

	w.facts = w.row.Facts
	w.facts.Enabled = !g.Disabled && (w.facts.Enabled || w.pairing.IsOrdered(fsm.FactEnabled))
	c.change(w)

	return w.row.Identity()
}

// endGroup ends a group that the cluster no longer has, or has limited to some clients, which servers can't.
// A list would keep the id of a deleted group, so a listed one is only disabled.
func (c *comparison) endGroup(w *wish) {
	isLimited, isListed := c.Groups.Has(w.pairing.Object), c.mayBeListed(w.row.Name)
	isOrdered := w.pairing.IsOrdered(fsm.FactExists)

	switch {
	case !isListed && (w.pairing.Removed || isLimited && (w.pairing.Made || isOrdered)):
		c.remove(w)
	case isLimited && !isOrdered && w.row.Facts.Enabled:
		c.disable(w)
		c.steps[len(c.steps)-1].Held = fsm.HeldLimited
		c.frozenGroups[w.row.Name] = true
	default:
		c.disable(w)
		c.frozenGroups[w.row.Name] = true
	}
}

func (c *comparison) compareExternalGroups() {
	wanted := make(map[string][]string)
	for g := range c.Groups.All() {
		for _, name := range g.External {
			if g.ServerName() != "" {
				wanted[name] = append(wanted[name], g.ID)
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		w := c.wishFor(fsm.ServerExternal, name, name, 0)
		w.facts.Enabled = true
		c.joinGroups(w, wanted[name])
		c.fulfil(w)
	}

	for _, w := range c.unwanted(fsm.ServerExternal, func(name string) bool { return wanted[name] != nil }) {
		if w.pairing.IsOrdered(fsm.FactGroups) || !slices.ContainsFunc(w.row.Facts.Groups, c.isDeniedGroup) {
			c.remove(w)
		} else {
			c.disable(w)
		}
	}
}

func (c *comparison) compareCredentials() {
	wanted := make(map[string]bool)
	for credential := range c.Credentials.All() {
		if wanted[credential.ID] = credential.WantedOn(c.server); wanted[credential.ID] {
			w := c.wishFor(fsm.ServerCredential, credential.ID, credential.Name, credential.Index)
			w.facts = fsm.Facts{Enabled: credential.Enabled, Directory: &credential.Directory}
			c.fulfil(w)
		}
	}

	for _, w := range c.unwanted(fsm.ServerCredential, func(id string) bool { return wanted[id] }) {
		c.remove(w)
	}
}
