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

		w.isGroupless = len(w.facts.Groups) == 0 && !keepsOwnAccount(account, &w.pairing, w.row) && !c.AwaitsFormat(17)
		w.facts.Enabled = w.facts.Enabled && !w.isGroupless
		if w.row != nil || !w.isGroupless {
			c.fulfil(w)
		}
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

// keepsOwnAccount reports whether an account stays enabled without a group. The server had it before, and a take-over
// changes nobody's access. row may be nil.
func keepsOwnAccount(account fsm.Account, l *fsm.Pairing, row *fsm.RemoteObject) bool {
	return account.OwnGroups && !l.Made && row != nil
}

// LacksGroup reports whether a user gets no working account on a server, because none of her groups exists there.
func LacksGroup(t *fsm.Tables, u *fsm.User, server string) bool {
	account, _ := u.AccountOn(server)
	l := t.PairingOn(server, fsm.ServerUser, u.ID)
	row, _ := t.Paired(&l)
	existsThere := func(id string) bool {
		g, ok := t.Groups.Get(id)
		return ok && g.ServerName() != "" && !t.PairingOn(server, fsm.ServerGroup, id).Local
	}

	hasGroup := slices.ContainsFunc(u.GroupsOn(server), existsThere) || len(l.Kept) > 0
	return !hasGroup && !keepsOwnAccount(account, &l, row) && !t.AwaitsFormat(17)
}

// DisablesGroupless reports whether a step disables an account only because it would have no group.
func DisablesGroupless(t *fsm.Tables, server string, step *fsm.Step) bool {
	u, ok := t.Users.Get(step.Object)
	if !ok || step.Kind != fsm.ServerUser || step.Do != fsm.ChangeStep || t.AwaitsFormat(17) {
		return false
	}

	account, _ := u.AccountOn(server)
	return u.Enabled && !account.Disabled && fsm.ValueOf(step.Was).Enabled && !step.Facts.Enabled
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
