package fsm

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// External groups are the groups of LDAP and AD directories. A SEP sesam server stores each
// external group with the server groups that its members get. The cluster stores it the
// other way round: a group names the external groups whose members get it.

// Bounds on the external groups of one group.
const (
	maxExternal     = 64
	maxExternalName = maxRemoteName
)

// checkExternal returns an error for names that no group of a directory can have.
func (g *Group) checkExternal() error {
	if len(g.External) > maxExternal {
		return invalidField("external", "at most %d", maxExternal)
	}
	if len(g.External) > 0 && g.serverName() == "" {
		return invalidField("external", "group %s has no counterpart on SEP sesam servers, so nobody can get it there", g.Name)
	}
	for _, name := range g.External {
		if !isExternalName(name) {
			return invalidField("external", "%q: the name of a group in a directory has 1 to %d bytes of printable text, without a space at either end", name, maxExternalName)
		}
	}
	return nil
}

func isExternalName(name string) bool {
	odd := func(r rune) bool { return !unicode.IsPrint(r) }
	return name != "" && len(name) <= maxExternalName && utf8.ValidString(name) &&
		strings.TrimSpace(name) == name && !strings.ContainsFunc(name, odd)
}

// serverName returns the name of the group on servers. It is "" when the group has no
// counterpart there, or when it is called like one of the groups that every server has.
func (g *Group) serverName() string {
	switch {
	case g.Predefined:
		return serverGroups[g.ID]
	case isServerGroup(g.Name):
		return ""
	}
	return g.Name
}

// isServerGroup reports whether every server has a group of that name.
func isServerGroup(group string) bool {
	for _, there := range serverGroups {
		if strings.EqualFold(there, group) {
			return true
		}
	}
	return false
}

// groupByServerName finds the group that servers know under a name. A group of the cluster
// that has the same name by chance is another one: the members of the server's group must
// not get its rights.
func (t *tables) groupByServerName(name string) (*Group, bool) {
	for id, there := range serverGroups {
		if there == name {
			return t.Groups.Get(id)
		}
	}
	g, ok := t.Groups.Named(name)
	return g, ok && g.serverName() == name
}

// externalGroups returns for each external group the groups that its members get, by their
// names on servers.
func (t *tables) externalGroups() map[string][]string {
	all := make(map[string][]string)
	for g := range t.Groups.All() {
		if g.serverName() == "" {
			continue
		}
		for _, name := range g.External {
			all[name] = append(all[name], g.serverName())
		}
	}
	for name := range all {
		slices.Sort(all[name])
	}
	return all
}

// setExternalGroup makes an external group give exactly the groups with those ids. On
// error, it changes nothing.
func (tx *Tx) setExternalGroup(external string, ids []string) error {
	var changed []*Group
	for old := range tx.Groups.All() {
		gives := slices.Contains(ids, old.ID) && old.serverName() != ""
		if gives == slices.Contains(old.External, external) {
			continue
		}
		g := *old
		if gives {
			g.External = sorted(append(slices.Clone(g.External), external))
		} else {
			g.External = slices.DeleteFunc(slices.Clone(g.External), func(name string) bool { return name == external })
		}
		if err := tx.checkGroupRank(&g); err != nil {
			return err
		}
		if err := g.checkExternal(); err != nil {
			return err
		}
		changed = append(changed, &g)
	}
	for _, g := range changed {
		put(tx, tx.Groups, g)
		said := "given to the external group "
		if !slices.Contains(g.External, external) {
			said = "taken from the external group "
		}
		tx.also(Object{groups.Name, g.ID, g.Name}, said+external)
	}
	return nil
}

// GroupAccount is the account on a SEP sesam server with which the cluster acts for the
// members of a group. The members never see it.
type GroupAccount struct {
	Group    string `cbor:"group"` // id; "" of the cluster's own account
	Account  string `cbor:"account"`
	Password []byte `cbor:"password"` // sealed under [GroupAccount.Place]
	Said     uint64 `cbor:"said"`     // index at which the password was last set
}

const maxGroupAccounts = 64 // of one server

// Place returns the context that the password is sealed for.
func (a *GroupAccount) Place(server string) string {
	if a.Group == "" {
		return "server/" + server
	}
	return "server/" + server + "/" + a.Group
}

// AccountOf returns the account with which a user acts on a server: the cluster's own for
// users with all the rights that it implies, otherwise that of their highest group that has
// one.
func (t *tables) AccountOf(s *SesamServer, who Access) (GroupAccount, error) {
	refused := who.NeedAccount(t.nodeName(s.ID))
	if refused == nil {
		return GroupAccount{Account: s.Account, Password: s.Password, Said: s.Said}, nil
	}
	rank := -1
	var found GroupAccount
	for _, a := range s.Accounts {
		if g, ok := t.Groups.Get(a.Group); ok && slices.Contains(who.Groups, g.ID) && g.Rank > rank {
			rank, found = g.Rank, a
		}
	}
	if rank < 0 {
		return found, Errorf(Denied, "%v; none of these groups has its own account there, either", refused)
	}
	return found, nil
}

// setAccounts replaces the group accounts of a server. An existing account keeps its
// password when none is given.
func (tx *Tx) setAccounts(s *SesamServer, all []GroupAccount) error {
	if len(all) > maxGroupAccounts {
		return invalidField("accounts", "at most %d", maxGroupAccounts)
	}
	old := s.Accounts
	s.Accounts = nil
	for _, a := range all {
		g, ok := tx.Groups.Find(a.Group)
		if !ok {
			return invalidField("accounts", "no group %q", a.Group)
		}
		a.Group, a.Said = g.ID, tx.Index
		if a.Account == "" || len(a.Account) > 255 || a.Account == s.Account {
			return invalidField("accounts", "group %s needs an account of its own, with at most 255 bytes: not %q", g.Name, a.Account)
		}
		if slices.ContainsFunc(s.Accounts, func(b GroupAccount) bool { return b.Group == a.Group }) {
			return invalidField("accounts", "group %s is named twice", g.Name)
		}
		if len(a.Password) == 0 {
			i := slices.IndexFunc(old, func(b GroupAccount) bool { return b.Group == a.Group && b.Account == a.Account })
			if i < 0 {
				return invalidField("accounts", "the password of %s is needed", a.Account)
			}
			a = old[i]
		}
		s.Accounts = append(s.Accounts, a)
	}
	slices.SortFunc(s.Accounts, func(a, b GroupAccount) int { return cmp.Compare(a.Group, b.Group) })
	return nil
}

// accountsText describes accounts for the audit trail.
func (t *tables) accountsText(all []GroupAccount) (said []string) {
	for _, a := range all {
		if g, ok := t.Groups.Get(a.Group); ok {
			said = append(said, g.Name+":"+a.Account)
		}
	}
	return said
}
