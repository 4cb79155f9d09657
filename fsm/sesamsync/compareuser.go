package sesamsync

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

func (c *comparison) compareUsers() {
	if !c.server.CanSync(fsm.ServerUser) {
		c.holdUnended()
		return
	}

	wanted := make(map[string]bool)
	for u := range c.Users.All() {
		account, belongs := u.AccountOn(c.server.ID)
		if wanted[u.ID] = belongs; !belongs {
			continue
		}

		w := c.wishFor(fsm.ServerUser, u.ID, u.Name, u.Index)
		w.facts = fsm.Facts{Enabled: u.Enabled && !account.Disabled, Comment: w.comment(u.FullName)}
		c.joinGroups(w, u.GroupsOn(c.server.ID))
		c.fulfil(w)
	}

	for _, w := range c.unwanted(fsm.ServerUser, func(id string) bool { return wanted[id] }) {
		u, _ := c.Users.Get(w.pairing.Object)
		if w.pairing.Removed && u == nil || fsm.ValueOf(u).Provider != "" {
			c.remove(w)
		} else {
			c.disable(w)
		}
	}
}

// holdUnended adds a held step for each user who has lost their access, and may still have an account.
func (c *comparison) holdUnended() {
	for _, l := range c.pairings[fsm.ServerUser] {
		if l.Unended {
			w := wish{pairing: *l, name: l.Awaited.Name}
			step := w.step(fsm.DisableStep, fsm.Facts{})
			step.Held, step.Fields = fsm.HeldUnseen, []string{fsm.FactEnabled}
			c.steps = append(c.steps, step)
		}
	}
}

// comment returns the cluster's text, or the server's if an import had to cut that.
func (w *wish) comment(text string) string {
	if w.row != nil && fsm.Truncate(w.row.Facts.Comment, fsm.MaxComment) == text {
		return w.row.Facts.Comment
	}
	return text
}

// joinGroups sets the groups of a user or external group. Disabled groups count, because a denial may name them.
func (c *comparison) joinGroups(w *wish, ids []string) {
	var names []string
	for _, id := range ids {
		c.neededGroups[id] = true
		if group := c.groups[id]; group.Name != "" {
			names = append(names, group.Name)
			w.mention(fsm.ServerGroup, group)
		}
	}

	for _, name := range fsm.ValueOf(w.row).Facts.Groups {
		group := fsm.ValueOf(c.named[key{fsm.ServerGroup, name}])
		isFrozen := c.frozenGroups[name] || group.Name == "" // an unlisted group may be newer than the list
		if slices.Contains(w.pairing.Kept, group.Remote) || isFrozen && !w.pairing.IsOrdered(fsm.FactGroups) {
			names = append(names, name)
		}
	}

	w.facts.Groups = table.SortedSet(names)
	w.index = max(w.index, lastGroupChange(c.Tables, ids))
}
