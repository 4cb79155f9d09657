package fsm

import "slices"

// Account says how a user's account on one SEP sesam server differs from the user. It gives no rights in the grid.
type Account struct {
	Server    string   `cbor:"server"` // id
	OwnGroups bool     `cbor:"own_groups,omitempty"`
	Groups    []string `cbor:"groups,omitempty"` // ids; with OwnGroups, they replace the user's
	Disabled  bool     `cbor:"disabled,omitempty"`
}

// Equal reports whether two accounts have the same settings.
func (a Account) Equal(b Account) bool {
	return a.Server == b.Server && a.OwnGroups == b.OwnGroups && a.Disabled == b.Disabled &&
		slices.Equal(a.Groups, b.Groups)
}

// AccountOn returns the user's settings for a server, and whether the user belongs to it. The users of providers
// belong to none, because an account would block their login through the directory.
func (u *User) AccountOn(server string) (a Account, belongs bool) {
	if i := slices.IndexFunc(u.Accounts, func(a Account) bool { return a.Server == server }); i >= 0 {
		return u.Accounts[i], u.Provider == ""
	}
	return Account{Server: server}, u.Provider == "" && !u.SomeServers
}

// GroupsOn returns the ids of the groups that the user's account on a server should have.
func (u *User) GroupsOn(server string) []string {
	if a, _ := u.AccountOn(server); a.OwnGroups {
		return a.Groups
	}
	return u.Groups
}

// ReadOnlyRole is the role of a server that shows everything, and allows no change.
const ReadOnlyRole = "ReadOnly"

// RolesOn returns the roles that a group should have where it has that pairing.
func (g *Group) RolesOn(l *Pairing) []string {
	switch {
	case l.OwnRoles:
		return l.Roles
	case g.Gives(DataRead):
		return []string{ReadOnlyRole}
	}

	return nil
}

// AccessAnywhere is [Tables.AccessIfEnabled] together with what the user's accounts may do on servers. It decides who
// may manage the user, because the user's password opens all of them.
func (t *Tables) AccessAnywhere(u *User) AccessRights {
	ids := slices.Clone(u.Groups)
	for _, a := range u.Accounts {
		ids = append(ids, a.Groups...)
	}

	var groups []*Group
	for _, id := range ids {
		if g, ok := t.Groups.Find(id); ok {
			groups = append(groups, t.withRoles(g)...)
		}
	}

	for _, l := range t.PairingsOf(ServerUser, u.ID) {
		if m, ok := t.Paired(l); ok {
			groups = append(groups, t.groupsLike(m)...)
		}
	}

	return AccessOf(groups...)
}

// GroupAccessAnywhere returns what a group gives in the grid and, by its roles, on servers.
func (t *Tables) GroupAccessAnywhere(g *Group) AccessRights { return AccessOf(t.withRoles(g)...) }

// AccessLike returns the rights in the grid that correspond to those of a server's account or group.
func (t *Tables) AccessLike(m *RemoteObject) AccessRights { return AccessOf(t.groupsLike(m)...) }

func (t *Tables) withRoles(g *Group) []*Group {
	all := []*Group{g}
	for _, l := range t.PairingsOf(ServerGroup, g.ID) {
		all = append(all, t.groupsLikeRoles(l.Roles)...)
	}
	return all
}

func (t *Tables) groupsLike(m *RemoteObject) []*Group {
	all := t.groupsLikeRoles(m.Facts.Roles)
	for _, name := range m.Facts.Groups {
		if g, ok := t.BuiltInGroup(name); ok {
			all = append(all, g)
		}
		if group, ok := t.RemoteObject(m.Server, ServerGroup, name); ok {
			all = append(all, t.groupsLikeRoles(group.Facts.Roles)...)
		}
	}

	return all
}

// groupsLikeRoles takes any role but ReadOnly for an administrator's, because their permissions can't be read.
func (t *Tables) groupsLikeRoles(roles []string) (all []*Group) {
	for _, role := range roles {
		if role == ReadOnlyRole {
			all = append(all, &Group{Rights: []Right{DataRead}})
		} else if g, ok := t.BuiltInGroup("ADMIN"); ok {
			all = append(all, g)
		}
	}

	return all
}

// BuiltInGroup returns the predefined group that has that name on all servers.
func (t *Tables) BuiltInGroup(serverName string) (*Group, bool) {
	for id, name := range PredefinedServerGroups {
		if name == serverName {
			return t.Groups.Get(id)
		}
	}

	return nil, false
}
