package sesamsync

import (
	"cmp"
	"slices"

	"bcm/fsm"
)

// GroupByServerName finds the group that servers know under a name. A group of the cluster
// that has the same name by chance is another one: the members of the server's group must
// not get its rights.
func GroupByServerName(t *fsm.Tables, name string) (*fsm.Group, bool) {
	if g, ok := t.BuiltInGroup(name); ok {
		return g, true
	}

	g, ok := t.Groups.Named(name)
	return g, ok && g.ServerName() == name
}

// ExternalGroups returns for each external group the groups that its members get, by their
// names on servers.
func ExternalGroups(t *fsm.Tables) map[string][]string {
	all := make(map[string][]string)
	for g := range t.Groups.All() {
		if g.ServerName() == "" {
			continue
		}

		for _, name := range g.External {
			all[name] = append(all[name], g.ServerName())
		}
	}

	for name := range all {
		slices.Sort(all[name])
	}

	return all
}

// MayUseAPI refuses a limited user or token: a server would not keep to the limit.
func MayUseAPI(who fsm.AccessRights) error {
	const api = "the API of a SEP sesam server"

	return cmp.Or(who.NeedWholeAccount("use "+api), who.NeedAllClients(api))
}

// AccountOf returns the account with which a user acts on a server: the cluster's own for
// users with all the rights that it implies, otherwise that of their highest enabled group
// that has one. It skips accounts that see an object which the server denies to the user.
func AccountOf(t *fsm.Tables, s *fsm.SesamServer, who fsm.AccessRights) (fsm.GroupAccount, error) {
	if err := MayUseAPI(who); err != nil {
		return fsm.GroupAccount{}, err
	}

	var denied map[string]bool
	if u, ok := t.Users.Named(who.User); ok {
		denied = t.DenialsOf(u)[s.ID]
	}

	refused := who.NeedClusterAccount(t.NodeName(s.ID))
	if refused == nil && len(denied) == 0 {
		return fsm.GroupAccount{
			Account:       s.Account,
			Password:      s.Password,
			PasswordIndex: s.LoginIndex,
		}, nil
	}

	rank := -1
	var found fsm.GroupAccount
	for _, a := range s.Accounts {
		g, ok := t.Groups.Get(a.Group)
		if ok && slices.Contains(who.Groups, g.ID) && g.Rank > rank && sharesDenials(t, s, a.Account, denied) {
			rank, found = g.Rank, a
		}
	}

	if rank < 0 && len(denied) > 0 {
		return found, fsm.Errorf(fsm.Denied, "server %s denies objects to user %s, and none of the user's groups has "+
			"an account there with the same denials; log in to the server itself", t.NodeName(s.ID), who.User)
	}
	if rank < 0 {
		return found, fsm.Errorf(fsm.Denied, "%v; none of these groups has its own account there, either", refused)
	}

	return found, nil
}

// sharesDenials reports whether a server is known to deny all the keys to an account.
func sharesDenials(t *fsm.Tables, s *fsm.SesamServer, account string, keys map[string]bool) bool {
	m, ok := t.RemoteObject(s.ID, fsm.ServerUser, account)
	if !ok || len(keys) == 0 {
		return len(keys) == 0
	}

	own := t.DenialsFor(t.PrincipalOf(m))[s.ID]
	for key := range keys {
		if !own[key] {
			return false
		}
	}

	return true
}
