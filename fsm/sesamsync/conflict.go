package sesamsync

import (
	"cmp"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// conflictKinds are the kinds of objects in which standalone servers can conflict. For
// other kinds, only drift counts.
var conflictKinds = []fsm.RemoteKind{fsm.ServerUser, fsm.ServerGroup, fsm.ServerExternal}

// SyncConflicts returns all conflicts, sorted by kind and name.
func SyncConflicts(t *fsm.Tables) []*fsm.SyncConflict {
	type object struct {
		kind fsm.RemoteKind
		name string
	}

	seen := make(map[object]bool)
	var all []*fsm.SyncConflict
	collect := func(kind fsm.RemoteKind, name string) {
		if o := (object{kind, name}); !seen[o] {
			seen[o] = true
			if c := SyncConflict(t, kind, name); c != nil {
				all = append(all, c)
			}
		}
	}

	for s := range t.Servers.All() {
		for _, step := range s.Sync.Drift {
			collect(step.Kind, step.Name)
		}

		for _, kind := range conflictKinds {
			if s.Mode == fsm.Standalone {
				for m := range t.RemoteObjects.By("place", fsm.ServerKindKey(s.ID, kind)) {
					collect(kind, m.Name)
				}
			}
		}
	}

	for _, kind := range conflictKinds {
		for _, own := range t.PairingsOf(kind, "") {
			collect(kind, own.Seen.Name)
		}
	}

	slices.SortFunc(all, func(a, b *fsm.SyncConflict) int {
		return cmp.Or(
			cmp.Compare(slices.Index(fsm.RemoteKinds(), a.Kind), slices.Index(fsm.RemoteKinds(), b.Kind)),
			cmp.Compare(a.Name, b.Name),
		)
	})

	return all
}

// SyncConflict returns the conflict about an object. It returns nil when there is none, or when
// a person has resolved it and no standalone server has changed the object since.
func SyncConflict(t *fsm.Tables, kind fsm.RemoteKind, name string) *fsm.SyncConflict {
	c := &fsm.SyncConflict{Kind: kind, Name: name}
	drift := addServerSides(t, c)
	isOpen := slices.ContainsFunc(c.Sides, func(s fsm.ConflictSide) bool { return s.HasDrifted || s.Held != "" })
	if len(c.Sides) == 0 {
		return nil
	}

	facts, index, _ := WantedObject(t, kind, name)
	if !t.ReplaysBefore(15) {
		c.Object = cmp.Or(drift.Object, ObjectNamedLike(t, kind, name))
	}
	if drift.Object != "" {
		facts = &drift.Facts // the cluster wants other facts on each server
	}

	if facts != nil || isOpen {
		c.Sides = slices.Insert(c.Sides, 0, fsm.ConflictSide{Origin: fsm.OriginCluster, Facts: facts})
		c.Index = max(c.Index, index)
	}

	c.Compare()
	if len(c.Fields) == 0 {
		return nil
	}

	d, ok := t.Resolutions.Get(fsm.ResolutionID(kind, name))
	if ok && !isOpen && string(d.Sum) == string(c.Checksum()) {
		return nil
	}

	return c
}

// addServerSides adds the servers that take part in a conflict, and returns the drift of the first that has one.
func addServerSides(t *fsm.Tables, c *fsm.SyncConflict) (first fsm.Step) {
	rows := make(map[string]*fsm.RemoteObject)
	for m := range RemoteObjectsNamed(t, c.Kind, c.Name) {
		rows[m.Server] = m
	}

	for s := range t.Servers.All() {
		m := rows[s.ID]
		if s.Disabled || m != nil && s.IsProtected(c.Kind, c.Name) {
			continue
		}

		drift, hasDrifted := DriftOf(s, c.Kind, c.Name)
		side := fsm.ConflictSide{Origin: s.ID, HasDrifted: hasDrifted, Held: drift.Held}
		if m != nil && s.Mode == fsm.Managed && s.CanSync(c.Kind) && IsUndecided(t, s, m) {
			side.Held = fsm.HeldUnpaired
		}
		if !hasDrifted && side.Held == "" && !isIndependent(t, s, m) {
			continue
		}

		if m != nil {
			side.Facts = &m.Facts
			side.Changed, side.ChangedBy = m.Changed, m.ChangedBy
			c.Index = max(c.Index, m.Index)
		}
		if side.Held == fsm.HeldUnpaired {
			c.Fields = append(c.Fields, string(side.Held))
		}
		if drift.Object != "" {
			c.Fields = append(c.Fields, drift.Fields...)
		}
		if first.Object == "" {
			first = drift
		}

		c.Sides = append(c.Sides, side)
	}

	slices.SortFunc(c.Sides, func(a, b fsm.ConflictSide) int { return cmp.Compare(a.Origin, b.Origin) })
	return first
}

// isIndependent reports whether a standalone server has an object that may conflict with others of its name.
func isIndependent(t *fsm.Tables, s *fsm.SesamServer, m *fsm.RemoteObject) bool {
	if m == nil || s.Mode != fsm.Standalone || !slices.Contains(conflictKinds, m.Kind) {
		return false
	}

	own, _ := t.OwnPairing(m)
	l, _ := t.PairingTo(m)
	isJustPaired := fsm.ValueOf(l).OldPassword || fsm.ValueOf(l).OwnPassword

	return !fsm.ValueOf(own).Local && !isJustPaired
}

// DriftOf returns a managed server's difference in an object, if it is left to a person.
func DriftOf(s *fsm.SesamServer, kind fsm.RemoteKind, name string) (fsm.Step, bool) {
	for i := range s.Sync.Drift {
		d := &s.Sync.Drift[i]
		if d.Kind == kind && d.Name == name && s.Mode == fsm.Managed {
			return *d, true
		}
	}

	return fsm.Step{}, false
}

// WantedObject returns an object as the cluster wants it on servers, the index of its last
// change, and its name in the cluster. The facts are nil when the cluster does not have it.
func WantedObject(t *fsm.Tables, kind fsm.RemoteKind, name string) (*fsm.Facts, uint64, fsm.ObjectRef) {
	switch kind {
	case fsm.ServerUser:
		u, ok := t.Users.Named(name)
		if !ok && !t.ReplaysBefore(15) {
			u, ok = t.Users.Get(idOfLookalike(t.Users, name))
		}

		if ok && u.Provider == "" {
			facts := &fsm.Facts{
				Enabled: u.Enabled,
				Comment: u.FullName,
				Groups:  serverGroupNames(t, u),
			}

			object := fsm.ObjectRef{
				Noun: fsm.UserSchema.Name,
				ID:   u.ID,
				Name: u.Name,
			}

			return facts, max(u.Index, lastGroupChange(t, u.Groups)), object
		}
	case fsm.ServerGroup:
		if g, ok := GroupByServerName(t, name); ok {
			object := fsm.ObjectRef{
				Noun: fsm.GroupSchema.Name,
				ID:   g.ID,
				Name: g.Name,
			}

			facts := &fsm.Facts{Enabled: !g.Disabled, Comment: g.Description}
			if pairings := t.PairingsOf(kind, g.ID); len(pairings) > 0 {
				facts.HasRoles, facts.Roles = true, g.RolesOn(pairings[0])
			}

			return facts, g.Index, object
		}
	case fsm.ServerExternal:
		if groups := ExternalGroups(t)[name]; groups != nil {
			object := fsm.ObjectRef{Noun: fsm.GroupSchema.Name, Name: name}

			return &fsm.Facts{Enabled: true, Groups: groups}, t.Groups.LastIndex(), object
		}
	case fsm.ServerCredential:
		if c, ok := t.Credentials.Named(name); ok {
			object := fsm.ObjectRef{
				Noun: fsm.CredentialSchema.Name,
				ID:   c.ID,
				Name: c.Name,
			}

			return &fsm.Facts{Enabled: c.Enabled, Directory: &c.Directory}, c.Index, object
		}
	case fsm.ServerACL:
		noun, object, _ := strings.Cut(name, "/")
		selected, _ := t.Select(noun, object) // an unknown object has no list

		if a, ok := t.ListOf(selected); ok {
			facts := &fsm.Facts{Enabled: true, Rights: serverACLEntries(t, a)}
			object := fsm.ObjectRef{
				Noun: fsm.ACLSchema.Name,
				ID:   a.ID,
				Name: t.ListedObject(a),
			}

			return facts, max(a.Index, lastGroupChange(t, a.GroupIDs)), object
		}
	}

	return nil, 0, fsm.ObjectRef{}
}

// lastGroupChange returns the index of the last change to one of the groups, whose names
// are part of other objects.
func lastGroupChange(t *fsm.Tables, groups []string) (last uint64) {
	for _, id := range groups {
		if g, ok := t.Groups.Get(id); ok {
			last = max(last, g.Index)
		}
	}

	return last
}

// serverGroupNames returns the names that servers have for the groups of a user, or of their first account.
func serverGroupNames(t *fsm.Tables, u *fsm.User) []string {
	ids := u.Groups
	if u.SomeServers && len(u.Accounts) > 0 {
		ids = u.GroupsOn(u.Accounts[0].Server)
	}

	var names []string
	for _, id := range ids {
		g, ok := t.Groups.Get(id)
		if ok && g.ServerName() != "" {
			names = append(names, g.ServerName())
		}
	}

	return table.SortedSet(names)
}

// serverACLEntries returns the entries of an access list with the names that servers use. It leaves
// out disabled groups, because a server may apply an entry to their members.
func serverACLEntries(t *fsm.Tables, a *fsm.ACL) []string {
	var rights []string
	for _, id := range a.GroupIDs {
		g, ok := t.Groups.Get(id)
		if ok && g.ServerName() != "" && !g.Disabled {
			rights = append(rights, "GROUP/"+g.ServerName())
		}
	}

	for _, id := range a.UserIDs {
		u, ok := t.Users.Get(id)
		if ok && u.Provider == "" {
			rights = append(rights, "USER/"+u.Name)
		}
	}

	return table.SortedSet(rights)
}
