package command

import (
	"cmp"
	"slices"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// AccountChange names a server to which a user belongs. Absent fields stay as they are.
type AccountChange struct {
	Server   string            `cbor:"server"`           // id or name, or [fsm.AllServers]
	Groups   fsm.Opt[[]string] `cbor:"groups,omitempty"` // ids or names, also as the server has them
	Disabled fsm.Opt[bool]     `cbor:"disabled,omitempty"`
	Follow   bool              `cbor:"follow,omitempty"` // the account gets the user's groups again
}

// setServers makes a copy of a user belong to exactly the named servers.
func setServers(tx *fsm.Tx, u *fsm.User, given fsm.Opt[[]AccountChange]) error {
	changes := fsm.ValueOf(given)
	if given == nil {
		return nil
	}
	if u.Provider != "" {
		return fsm.InvalidField("servers", "user %s comes from a provider, and gets no accounts on servers", u.Name)
	}

	old, named := *u, make(map[string]bool)
	u.SomeServers = !slices.ContainsFunc(changes, func(c AccountChange) bool { return c.Server == fsm.AllServers })
	if u.SomeServers {
		u.Accounts = nil
	}

	for _, c := range changes {
		n, _ := tx.Nodes.Find(c.Server)

		switch {
		case c == AccountChange{Server: fsm.AllServers}:
			continue
		case c.Server == fsm.AllServers:
			return fsm.InvalidField("servers", "* takes no settings; set the user's own groups instead")
		case n == nil || !tx.Servers.Has(n.ID):
			return fsm.UnknownField("servers", "SEP sesam server", c.Server)
		case named[n.ID]:
			return fsm.InvalidField("servers", "%s is named twice; give all its groups at once", n.Ref())
		}

		named[n.ID] = true
		account, _ := old.AccountOn(n.ID)
		if err := c.apply(tx, &old, &account); err != nil {
			return err
		}

		*u = *withAccount(u, account)
	}

	for _, l := range tx.PairingsOf(fsm.ServerUser, u.ID) {
		_, belonged := old.AccountOn(l.Server)
		if _, belongs := u.AccountOn(l.Server); belongs != belonged {
			order(tx, *l, fsm.FactEnabled, fsm.FactGroups)
		}
	}

	return nil
}

func (c *AccountChange) apply(tx *fsm.Tx, u *fsm.User, a *fsm.Account) error {
	l, ordered := tx.PairingOn(a.Server, fsm.ServerUser, u.ID), []string{}
	if c.Disabled != nil {
		a.Disabled, ordered = *c.Disabled, append(ordered, fsm.FactEnabled)
	}

	switch {
	case c.Follow && c.Groups != nil:
		return fsm.InvalidField("servers", "an account either follows its user or has groups of its own")
	case c.Follow:
		a.OwnGroups, a.Groups = false, nil
		l.Kept, ordered = nil, append(ordered, fsm.FactGroups)
	case c.Groups != nil:
		ordered = append(ordered, fsm.FactGroups)
		if err := setAccountGroups(tx, a, &l, *c.Groups); err != nil {
			return err
		}
	}

	l.Local = false
	order(tx, l, ordered...)
	return nil
}

// setAccountGroups gives an account groups of its own. It may stay in a group without a pairing, but can't join one.
func setAccountGroups(tx *fsm.Tx, a *fsm.Account, l *fsm.Pairing, refs []string) error {
	var ids, kept []string
	account, _ := tx.Paired(l)

	for _, ref := range refs {
		g, known := sesamsync.GroupOn(tx.Tables, a.Server, ref)
		own, isOwn := tx.RemoteObject(a.Server, fsm.ServerGroup, ref)
		if !known && !isOwn {
			g, known = tx.Groups.Find(ref)
		}

		switch {
		case known && g.ServerName() == "":
			return fsm.InvalidField("servers", "group %s has no counterpart on SEP sesam servers", g.Name)
		case known:
			ids = append(ids, g.ID)
		case !isOwn:
			return fsm.UnknownField("servers", "group", ref)
		case slices.Contains(fsm.ValueOf(account).Facts.Groups, ref):
			kept = append(kept, own.Remote)
		default:
			return fsm.InvalidField("servers", "the group %s of %s is not linked; link it first: "+
				"bcm server sync resolve group %s --link %s", ref, tx.NodeName(a.Server), advice.Quote(ref),
				advice.Quote(tx.NodeName(a.Server)))
		}
	}

	a.OwnGroups, a.Groups = true, table.SortedSet(ids)
	l.Kept = table.SortedSet(kept)
	return nil
}

// followUser makes all accounts of a copy of a user get the user's groups.
func followUser(tx *fsm.Tx, u *fsm.User) {
	for _, a := range u.Accounts {
		*u = *withAccount(u, fsm.Account{Server: a.Server, Disabled: a.Disabled})
	}

	for _, old := range tx.PairingsOf(fsm.ServerUser, u.ID) {
		l := *old
		l.Kept, l.DoubtRights = nil, false
		order(tx, l, fsm.FactGroups)
	}
}

// withAccount returns a copy of a user with other settings for one server.
func withAccount(old *fsm.User, a fsm.Account) *fsm.User {
	u := withoutAccount(old, a.Server)
	if u.SomeServers || a.OwnGroups || a.Disabled {
		u.Accounts = append(u.Accounts, a)
		slices.SortFunc(u.Accounts, func(a, b fsm.Account) int { return cmp.Compare(a.Server, b.Server) })
	}

	return u
}

func withoutAccount(old *fsm.User, server string) *fsm.User {
	u := *old
	u.Accounts = nil
	for _, a := range old.Accounts {
		if a.Server != server {
			u.Accounts = append(u.Accounts, a)
		}
	}

	return &u
}

// keepGroups returns a copy of a user whose account wants the groups that it has on its server.
func keepGroups(tx *fsm.Tx, u *fsm.User, l *fsm.Pairing, m *fsm.RemoteObject) *fsm.User {
	a, _ := u.AccountOn(m.Server)
	a.OwnGroups = true
	a.Groups, l.Kept = sesamsync.PairedGroups(tx.Tables, m)

	return withAccount(u, a)
}

// noteUnended records the managed servers on which a user's access can't be ended, or forgets them.
func noteUnended(tx *fsm.Tx, u *fsm.User, ended bool) {
	for s := range tx.Servers.By("mode", string(fsm.Managed)) {
		l := tx.PairingOn(s.ID, fsm.ServerUser, u.ID)
		if hasPairings(tx) && !s.CanSync(fsm.ServerUser) && u.Provider == "" {
			l.Unended, l.Awaited.Name = ended, u.Name
			putPairing(tx, l)
		}
	}
}

// countAccountsIn returns the number of users who have a group only on some servers.
func countAccountsIn(tx *fsm.Tx, group string) (n int) {
	for u := range tx.Users.All() {
		hasIt := func(a fsm.Account) bool { return slices.Contains(a.Groups, group) }
		if slices.ContainsFunc(u.Accounts, hasIt) && !slices.Contains(u.Groups, group) {
			n++
		}
	}

	return n
}

// groupsOnServers returns the ids of those groups of a user that have a counterpart on servers.
func groupsOnServers(tx *fsm.Tx, u *fsm.User) []string {
	return table.SortedSet(slices.DeleteFunc(slices.Clone(u.Groups), func(id string) bool {
		g, ok := tx.Groups.Get(id)
		return !ok || g.ServerName() == ""
	}))
}
