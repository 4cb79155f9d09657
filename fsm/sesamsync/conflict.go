package sesamsync

import (
	"cmp"
	"slices"

	"bcm/fsm"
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
	drifted := false
	for m := range RemoteObjectsNamed(t, kind, name) {
		s, ok := t.Servers.Get(m.Server)
		if ok && !s.Disabled && !s.IsProtected(kind, name) {
			side := fsm.ConflictSide{
				Origin:     s.ID,
				Facts:      &m.Facts,
				Changed:    m.Changed,
				ChangedBy:  m.ChangedBy,
				HasDrifted: hasDrifted(s, kind, name),
			}

			independent := s.Mode == fsm.Standalone && slices.Contains(conflictKinds, kind)
			if side.HasDrifted || independent {
				c.Sides = append(c.Sides, side)
				c.Index = max(c.Index, m.Index)
				drifted = drifted || side.HasDrifted
			}
		}
	}

	for s := range t.Servers.By("mode", string(fsm.Managed)) {
		_, onServer := t.RemoteObject(s.ID, kind, name)
		if !onServer && hasDrifted(s, kind, name) {
			c.Sides = append(c.Sides, fsm.ConflictSide{Origin: s.ID, HasDrifted: true})
			drifted = true
		}
	}

	slices.SortFunc(c.Sides, func(a, b fsm.ConflictSide) int { return cmp.Compare(a.Origin, b.Origin) })
	facts, index, _ := WantedObject(t, kind, name)
	if facts != nil || drifted {
		c.Sides = slices.Insert(c.Sides, 0, fsm.ConflictSide{Origin: fsm.OriginCluster, Facts: facts})
		c.Index = max(c.Index, index)
	}

	c.Compare()
	if len(c.Fields) == 0 {
		return nil
	}

	d, ok := t.Resolutions.Get(fsm.ResolutionID(kind, name))
	if ok && !drifted && string(d.Sum) == string(c.Checksum()) {
		return nil
	}

	return c
}

// hasDrifted reports whether the object is part of a managed server's drift that is left to a
// person.
func hasDrifted(s *fsm.SesamServer, kind fsm.RemoteKind, name string) bool {
	return s.Mode == fsm.Managed && !s.Disabled &&
		slices.ContainsFunc(s.Sync.Drift, func(d fsm.Step) bool { return d.Kind == kind && d.Name == name })
}

// WantedObject returns an object as the cluster wants it on servers, the index of its last
// change, and its name in the cluster. The facts are nil when the cluster does not have it.
func WantedObject(t *fsm.Tables, kind fsm.RemoteKind, name string) (*fsm.Facts, uint64, fsm.ObjectRef) {
	switch kind {
	case fsm.ServerUser:
		u, ok := t.Users.Named(name)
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

			return &fsm.Facts{Enabled: !g.Disabled, Comment: g.Description}, g.Index, object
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
		o, err := t.ObjectOfServerACL(name)
		if err != nil {
			break
		}

		if a, ok := t.ACL(o); ok {
			facts := &fsm.Facts{Enabled: true, Rights: serverACLEntries(t, a)}
			object := fsm.ObjectRef{
				Noun: fsm.ACLSchema.Name,
				ID:   a.ID,
				Name: o.Name,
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
