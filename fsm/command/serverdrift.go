package command

import (
	"fmt"
	"slices"
	"strconv"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// RecordDrift records the differences of a server that are left to a person.
type RecordDrift struct {
	ID           string     `cbor:"id"`
	Revision     uint64     `cbor:"revision"`       // the revision that the server has, apart from the drift
	Drift        []fsm.Step `cbor:"drift"`          // see [fsm.Drift]
	PendingSteps []uint64   `cbor:"owed,omitempty"` // see [fsm.SyncState]
	From         uint64     `cbor:"from,omitempty"` // index of the server's row that the plan saw
}

// Apply implements [fsm.Command].
func (c *RecordDrift) Apply(tx *fsm.Tx) (string, error) {
	node, old, err := findServer(tx, c.ID)
	if err != nil {
		return "", err
	}

	keepsDrift := old.Mode == fsm.Managed && old.Policy != fsm.RepairDrift
	if !keepsDrift || c.Revision != sesamsync.Revision(tx.Tables) || len(c.Drift) > fsm.MaxDrift {
		return "", fsm.Errorf(fsm.Conflict, "server %s is %s with the policy %s, at revision %d",
			node.Name, old.Mode, old.Policy, sesamsync.Revision(tx.Tables))
	}

	if err := checkServerUnchanged(old, c.From); err != nil {
		return "", err
	}

	s := *old
	s.Sync.ReachedRevision, s.Sync.NeedsComparison = c.Revision, false
	recordDrift(tx, &s, c.Drift, c.PendingSteps)
	tx.Detail = "differs from what the cluster wants: " + fsm.SummariseSteps(c.Drift)

	return s.ID, nil
}

// checkServerUnchanged returns an error when the server's row has changed since the plan decided
// about its drift, because a person may have decided otherwise. Entries of older versions have no
// such index.
func checkServerUnchanged(s *fsm.SesamServer, from uint64) error {
	if from != 0 && s.Index != from {
		return fsm.Errorf(fsm.Conflict, "server %s was changed at %d, and seen at %d", s.ID, s.Index, from)
	}
	return nil
}

// recordDrift stores the differences that are left to a person. Steps in owed are not
// drift: the server still has to get them, and they are tried again. When there are none,
// earlier failures no longer count.
func recordDrift(tx *fsm.Tx, old *fsm.SesamServer, drift []fsm.Step, owed []uint64) {
	s := *old
	if len(owed) == 0 {
		s.Sync = fsm.SyncState{ReachedRevision: old.Sync.ReachedRevision, NeedsComparison: old.Sync.NeedsComparison}
	}

	s.Sync.At = tx.At
	s.Sync.Drift = fsm.Drift(drift)
	s.Sync.PendingSteps = owed
	fsm.Put(tx, tx.Servers, &s)
	markAllManaged(tx, old)
}

// takeOver imports into the cluster the users, groups and external groups that only the server
// has. Objects in owed are skipped, because the server still has to get the
// cluster's changes to them.
//
// Users have no password in the cluster; the server verifies their logins until they get
// one. Groups get no rights in the cluster. An external group that would exceed a limit is
// skipped. When a person asks for the take-over, users that the cluster has already
// disabled on the server are taken over as enabled.
func takeOver(tx *fsm.Tx, s *fsm.SesamServer, owed ...fsm.Step) error {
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
		Meta:        table.Meta{ID: m.ID},
		Name:        m.Name,
		Description: fsm.Truncate(m.Facts.Comment, 255),
		Origin:      origin,
		Disabled:    !m.Facts.Enabled && !m.DisabledByCluster && tx.Version() >= fsm.DisabledGroupsSince,
	}
	if _, taken := tx.Groups.Get(g.ID); taken { // a group had this name before it was renamed
		g.ID += "." + strconv.FormatUint(tx.Index, 36)
	}

	fsm.Put(tx, tx.Groups, g)
	return g
}

func importUser(tx *fsm.Tx, m *fsm.RemoteObject, origin string) error {
	u := &fsm.User{
		Meta:     table.Meta{ID: m.ID},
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
	if tx.Version() >= fsm.EvidenceSince && canLogIn(tx, kind, old) {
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

// groupsOnServers returns the ids of those groups of a user that have a counterpart on servers.
func groupsOnServers(tx *fsm.Tx, u *fsm.User) []string {
	return table.SortedSet(slices.DeleteFunc(slices.Clone(u.Groups), func(id string) bool {
		g, ok := tx.Groups.Get(id)
		return !ok || g.ServerName() == ""
	}))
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

// AdoptDrift takes over what was changed on a server: new users, groups and external
// groups, and changes to existing ones. The rest is left to a person. No user is removed
// because one server lacks them, and no server can give anyone rights in the grid.
type AdoptDrift struct {
	ID       string `cbor:"id"`
	Revision uint64 `cbor:"revision"`       // that the plan saw
	From     uint64 `cbor:"from,omitempty"` // index of the server's row that the plan saw
}

// Apply implements [fsm.Command].
func (c *AdoptDrift) Apply(tx *fsm.Tx) (string, error) {
	node, s, err := findServer(tx, c.ID)
	if err != nil {
		return "", err
	}
	if s.Mode != fsm.Managed || s.Policy != fsm.AdoptDrift || c.Revision != sesamsync.Revision(tx.Tables) {
		return "", fsm.Errorf(fsm.Conflict, "server %s is %s with the policy %s, at revision %d",
			node.Name, s.Mode, s.Policy, sesamsync.Revision(tx.Tables))
	}
	if err := checkServerUnchanged(s, c.From); err != nil {
		return "", err
	}

	steps := sesamsync.Compare(tx.Tables, s)
	owed := sesamsync.ClusterChanges(tx.Tables, s, steps)
	if err := takeOver(tx, s, owed...); err != nil { // first, because users may be in new groups
		return "", err
	}

	for _, step := range fsm.WithoutSteps(steps, owed) {
		if step.Adoptable() {
			adoptChange(tx, &step, node.Name)
		}
	}

	left := fsm.WithoutSteps(sesamsync.Compare(tx.Tables, s), owed)
	recordDrift(tx, s, left, fsm.StepHashes(owed))
	tx.Detail = fmt.Sprintf("%d users and groups are as on the server now", len(tx.ExtraAuditRows))
	if len(left) > 0 {
		tx.Detail += "; to be decided: " + fsm.SummariseSteps(left)
	}

	return s.ID, nil
}

// adoptChange changes an object to what the server has, unless that needs a person's decision or
// would leave no enabled superuser.
func adoptChange(tx *fsm.Tx, step *fsm.Step, from string) {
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
		}, "as on "+from+" now: "+step.Was.Summary())
	}
}

// copyFromServer changes a user to what a server has. Groups without a counterpart on
// servers stay.
func copyFromServer(tx *fsm.Tx, old *fsm.User, f *fsm.Facts) error {
	if old.Provider != "" {
		return fsm.Errorf(fsm.Conflict, "user %s comes from a provider, and can't follow a server", old.Name)
	}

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

	if err := checkUserRank(tx, &u); err != nil {
		return err
	}

	if old.IsLocalSuperuser() && !u.IsLocalSuperuser() {
		if err := checkOtherSuperuserExists(tx, old.ID); err != nil {
			return err
		}
	}

	recordAccountChange(tx, old, &u)
	fsm.Put(tx, tx.Users, &u)
	if !u.Enabled || !slices.Equal(old.Groups, u.Groups) {
		endSessions(tx, u.ID, "")
	}
	if old.Enabled && !u.Enabled {
		revokeAllTokens(tx, u.ID)
	}

	return nil
}
