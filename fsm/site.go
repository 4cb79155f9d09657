package fsm

import "slices"

// SpellSite returns a site in the spelling that the grid has for it, such as Berlin for berlin. Each command that
// stores a site calls it, so all other code can compare sites with ==. The node or client that is being changed
// doesn't count, so that the only user of a site can correct its spelling.
func (t *Tables) SpellSite(site, changedID string) string {
	if site == "" || t.AwaitsFormat(17) {
		return site
	}

	folded := FoldName(site)
	for n := range t.Nodes.All() {
		if n.ID != changedID && FoldName(n.Site) == folded {
			return n.Site
		}
	}

	for c := range t.Clients.All() {
		for _, other := range slices.Concat(c.Placement.Managers.Sites, c.Placement.Storages.Sites) {
			if c.ID != changedID && FoldName(other) == folded {
				return other
			}
		}
	}

	return site
}

// SpellSites gives the sites of a client's placement the grid's spelling, and reports whether one has changed.
func (t *Tables) SpellSites(c *Client) (changed bool) {
	for _, constraint := range []*Constraint{&c.Placement.Managers, &c.Placement.Storages} {
		constraint.Sites = slices.Clone(constraint.Sites)
		for i, site := range constraint.Sites {
			constraint.Sites[i] = t.SpellSite(site, c.ID)
			changed = changed || constraint.Sites[i] != site
		}
	}

	return changed
}

// UnifySites leaves each site one spelling: that of its first node. Before format 17, Berlin and berlin were two sites.
func (tx *Tx) UnifySites() {
	for n := range tx.Nodes.All() {
		if site := tx.SpellSite(n.Site, ""); site != n.Site {
			changed := *n
			changed.Site = site
			Put(tx, tx.Nodes, &changed)
		}
	}

	for c := range tx.Clients.All() {
		if changed := *c; tx.SpellSites(&changed) {
			Put(tx, tx.Clients, &changed)
		}
	}
}
