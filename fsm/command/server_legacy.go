package command

import (
	"slices"
	"strconv"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// Before format 15, an equal name counted as the same object. Log entries of that time still need this.

// takeOverByName imports what only the server has, except for the objects in owed.
func takeOverByName(tx *fsm.Tx, s *fsm.SesamServer, owed ...fsm.Step) error {
	node, ok := tx.Nodes.Get(s.ID)
	if !ok {
		return fsm.MissingObject("node", s.ID)
	}

	for _, kind := range []fsm.RemoteKind{fsm.ServerGroup, fsm.ServerUser, fsm.ServerExternal} {
		for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, s.ID, kind) {
			sameObject := func(o fsm.Step) bool { return o.Kind == m.Kind && o.Name == m.Name }
			if !sesamsync.CanTakeOver(tx.Tables, s, m) || slices.ContainsFunc(owed, sameObject) {
				continue
			}

			needsPerson := m.DisabledByCluster && tx.AuthorUser() == nil
			if needsPerson || escalatesPrivileges(tx, m.Kind, &fsm.User{}, &m.Facts) {
				continue
			}

			if err := importObject(tx, m, node.Name); err != nil {
				return err
			}
		}
	}

	return nil
}

// importObject imports one object of a server into the cluster.
func importObject(tx *fsm.Tx, m *fsm.RemoteObject, from string) error {
	switch m.Kind {
	case fsm.ServerGroup:
		g := importGroup(tx, m, from)
		tx.AddAuditRow(fsm.ObjectRef{
			Noun: fsm.GroupSchema.Name,
			ID:   g.ID,
			Name: g.Name,
		}, "taken over from "+from)
	case fsm.ServerUser:
		if err := importUser(tx, m, from); err != nil {
			return err
		}

		tx.AddAuditRow(fsm.ObjectRef{
			Noun: fsm.UserSchema.Name,
			ID:   m.ID,
			Name: m.Name,
		}, "taken over from "+from+": "+m.Facts.Summary())
	case fsm.ServerExternal:
		err := setExternalGroup(tx, m.Name, groupIDsByServerName(tx.Tables, m.Facts.Groups))
		if fsm.CodeOf(err) == fsm.Denied {
			return err
		}
	}

	return nil
}

func importGroup(tx *fsm.Tx, m *fsm.RemoteObject, origin string) *fsm.Group {
	g := &fsm.Group{
		ID:          m.ID,
		Name:        m.Name,
		Description: fsm.Truncate(m.Facts.Comment, 255),
		Origin:      origin,
		Disabled:    !m.Facts.Enabled && !m.DisabledByCluster && !tx.ReplaysBefore(9),
	}
	if _, taken := tx.Groups.Get(g.ID); taken { // a group had this name before it was renamed
		g.ID += "." + strconv.FormatUint(tx.Index, 36)
	}

	fsm.Put(tx, tx.Groups, g)
	return g
}

func importUser(tx *fsm.Tx, m *fsm.RemoteObject, origin string) error {
	u := &fsm.User{
		ID:       m.ID,
		Name:     m.Name,
		FullName: fsm.Truncate(m.Facts.Comment, 255),
		Groups:   groupIDsByServerName(tx.Tables, m.Facts.Groups),
		Enabled:  m.Facts.Enabled || m.DisabledByCluster,
		Origin:   origin,
		Password: fsm.NoPassword,
	}
	if err := checkUserRank(tx, u); err != nil {
		return err
	}

	fsm.Put(tx, tx.Users, u)
	return nil
}

// escalatesPrivileges reports whether following a server needs a person's decision: it would give rights to somebody
// who can log in to the grid, or let a user manage users or groups, and so all servers.
func escalatesPrivileges(tx *fsm.Tx, kind fsm.RemoteKind, old *fsm.User, onServer *fsm.Facts) bool {
	if tx.AuthorUser() != nil {
		return false
	}

	groups := groupIDsByServerName(tx.Tables, onServer.Groups)
	if !tx.ReplaysBefore(14) && canLogIn(tx, kind, old) {
		// Leaving a group may end a denial in an access list, or the need for a second factor.
		return onServer.Enabled && !old.Enabled || len(groups) > 0 && !slices.Equal(groups, groupsOnServers(tx, old))
	}

	before, after := tx.Access(old), tx.AccessIfEnabled(&fsm.User{Groups: groups})
	managesUsers := onServer.Enabled && (after.May(fsm.UsersWrite) || after.May(fsm.GroupsWrite))

	return managesUsers && slices.ContainsFunc(after.Rights, func(r fsm.Right) bool { return !before.May(r) })
}

// canLogIn reports whether a user, or the members of an external group, can use the grid's API.
func canLogIn(tx *fsm.Tx, kind fsm.RemoteKind, u *fsm.User) bool {
	if kind != fsm.ServerExternal {
		return u.ID != "" && (u.Password != fsm.NoPassword || tx.Tokens.Count("user", u.ID) > 0)
	}

	return slices.ContainsFunc(slices.Collect(tx.Providers.All()), func(p *fsm.Provider) bool {
		return p.Type() == fsm.DirectoryProvider
	})
}

// groupIDsByServerName returns the ids of the groups that have those names on servers. It skips
// groups that the cluster doesn't have.
func groupIDsByServerName(t *fsm.Tables, names []string) []string {
	var ids []string
	for _, name := range names {
		if g, ok := sesamsync.GroupByServerName(t, name); ok {
			ids = append(ids, g.ID)
		}
	}

	return table.SortedSet(ids)
}

// adoptByName changes an object to what the server has, unless that needs a person's decision or
// would leave no enabled superuser.
func adoptByName(tx *fsm.Tx, s *fsm.SesamServer, step *fsm.Step) {
	if step.Kind == fsm.ServerExternal {
		given := groupIDsByServerName(tx.Tables, sesamsync.ExternalGroups(tx.Tables)[step.Name])
		if !escalatesPrivileges(tx, step.Kind, &fsm.User{Groups: given, Enabled: true}, step.Was) {
			// a change that is refused remains a difference
			_ = setExternalGroup(tx, step.Name, groupIDsByServerName(tx.Tables, step.Was.Groups))
		}

		return
	}

	old, ok := tx.Users.Get(step.User)
	if ok && !escalatesPrivileges(tx, step.Kind, old, step.Was) && copyFromServer(tx, old, step.Was) == nil {
		tx.AddAuditRow(fsm.ObjectRef{
			Noun: fsm.UserSchema.Name,
			ID:   old.ID,
			Name: old.Name,
		}, "as on "+tx.NodeName(s.ID)+" now: "+step.Was.Summary())
	}
}

// copyFromServer changes a user to what a server has. Groups without a counterpart on
// servers stay.
func copyFromServer(tx *fsm.Tx, old *fsm.User, f *fsm.Facts) error {
	u := *old
	u.Enabled = f.Enabled
	u.FullName = fsm.Truncate(f.Comment, 255)
	u.Groups = groupIDsByServerName(tx.Tables, f.Groups)
	for _, id := range old.Groups {
		g, ok := tx.Groups.Get(id)
		if ok && g.ServerName() == "" {
			u.Groups = table.SortedSet(append(u.Groups, id))
		}
	}

	return putCopiedUser(tx, old, &u)
}

// markManaged records that the cluster wants an object of a server. When the cluster no longer
// does, the object is removed there.
func markManaged(tx *fsm.Tx, m *fsm.RemoteObject) {
	if !m.Managed {
		ours := *m
		ours.Managed = true
		fsm.Put(tx, tx.RemoteObjects, &ours)
	}
}

// markAllManaged records which objects of a server the cluster wants there.
func markAllManaged(tx *fsm.Tx, s *fsm.SesamServer) {
	for _, k := range fsm.SyncedKinds {
		wanted := sesamsync.WantedObjects(tx.Tables, s, k.Kind)
		for _, m := range sesamsync.RemoteObjectsOf(tx.Tables, s.ID, k.Kind) {
			if wanted[m.Name] != nil {
				markManaged(tx, m)
			}
		}
	}
}

// markUnsentPasswords records the passwords that a server lacks when it becomes managed: those of the
// users that the cluster has not managed there before.
func markUnsentPasswords(tx *fsm.Tx, s *fsm.SesamServer) {
	for u := range tx.Users.All() {
		m, exists := tx.RemoteObject(s.ID, fsm.ServerUser, u.Name)
		if exists && !m.Managed && u.Password != fsm.NoPassword {
			markPasswordMissing(tx, s, u.Name)
		}
	}
}

// markPasswordMissing is [awaitPassword] for the user with the name of an account.
func markPasswordMissing(tx *fsm.Tx, s *fsm.SesamServer, name string) {
	u, ok := tx.Users.Named(name)
	if ok && !tx.ReplaysBefore(9) && !s.IsProtected(fsm.ServerUser, name) {
		awaitPassword(tx, s.ID, u.ID)
	}
}
