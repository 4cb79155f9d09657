package command

import (
	"fmt"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// ResolveConflict resolves a conflict. It changes the object in the cluster to what one
// origin has, and all managed servers follow.
type ResolveConflict struct {
	Kind   fsm.RemoteKind `cbor:"kind"`
	Name   string         `cbor:"name"`
	Winner string         `cbor:"take"`            // id or name of a server, or [fsm.OriginCluster]
	Index  uint64         `cbor:"index,omitempty"` // of the conflict as the user saw it; 0 accepts any
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *ResolveConflict) AuditObject() (noun, ref string) { return string(c.Kind) + "s", c.Name }

// Apply implements [fsm.Command].
func (c *ResolveConflict) Apply(tx *fsm.Tx) (string, error) {
	if err := checkResolver(tx, c.Kind); err != nil {
		return "", err
	}

	conflict := sesamsync.SyncConflict(tx.Tables, c.Kind, c.Name)
	if conflict == nil {
		return "", fsm.Errorf(fsm.NotFound,
			"there is no conflict about %s %q: all sides agree, or it has been resolved",
			c.Kind, c.Name)
	}

	if c.Index != 0 && c.Index != conflict.Index {
		return "", fsm.Errorf(fsm.Precondition,
			"the conflict about %s %q has changed: it is at index %d, not %d; read it again",
			c.Kind, c.Name, conflict.Index, c.Index)
	}

	origin := c.Winner
	n, ok := tx.Nodes.Find(origin)
	if ok && origin != fsm.OriginCluster {
		origin = n.ID
	}

	i := slices.IndexFunc(conflict.Sides, func(s fsm.ConflictSide) bool { return s.Origin == origin })
	if i < 0 {
		return "", fsm.InvalidField("take", "%q is not a side of the conflict about %s %q; choose one of %s",
			c.Winner, c.Kind, c.Name, strings.Join(originNames(tx.Tables, conflict), ", "))
	}

	_, _, tx.Object = sesamsync.WantedObject(tx.Tables, c.Kind, c.Name)
	if origin != fsm.OriginCluster {
		if err := adoptSide(tx, conflict, &conflict.Sides[i]); err != nil {
			return "", err
		}
	}

	recordResolution(tx, conflict, origin)
	_, _, tx.Object = sesamsync.WantedObject(tx.Tables, c.Kind, c.Name)
	if tx.Object.ID == "" {
		tx.Object = fsm.ObjectRef{
			Noun: fsm.ResolutionSchema.Name,
			ID:   fsm.ResolutionID(c.Kind, c.Name),
			Name: c.Name,
		}
	}

	tx.Detail = fmt.Sprintf("%s %s: as %s has it (%s)",
		c.Kind, c.Name, tx.NodeName(origin), strings.Join(conflict.Fields, ", "))
	return fsm.ResolutionID(c.Kind, c.Name), nil
}

// checkResolver returns an error when the author may not change objects of the kind.
func checkResolver(tx *fsm.Tx, kind fsm.RemoteKind) error {
	if !slices.ContainsFunc(fsm.SyncedKinds, func(k fsm.SyncedKind) bool { return k.Kind == kind }) {
		var all []fsm.RemoteKind
		for _, k := range fsm.SyncedKinds {
			all = append(all, k.Kind)
		}
		return fsm.NotOneOf("kind", kind, all)
	}

	by := tx.AuthorUser()
	if by != nil && kind != fsm.ServerUser && kind != fsm.ServerCredential {
		return tx.Access(by).Need(fsm.GroupsWrite, string(kind))
	}

	return nil
}

func originNames(t *fsm.Tables, c *fsm.SyncConflict) (names []string) {
	for _, s := range c.Sides {
		names = append(names, t.NodeName(s.Origin))
	}
	return names
}

// recordResolution records the decision, and lets managed servers with drift in the object
// follow it.
func recordResolution(tx *fsm.Tx, c *fsm.SyncConflict, origin string) {
	for _, side := range c.Sides {
		old, ok := tx.Servers.Get(side.Origin)
		if !ok || !side.HasDrifted {
			continue
		}

		s := *old
		s.Sync.Drift = slices.DeleteFunc(slices.Clone(s.Sync.Drift), func(d fsm.Step) bool {
			return d.Kind == c.Kind && d.Name == c.Name
		})
		s.Sync.NeedsComparison = true
		s.Sync.RetryAt = 0
		s.Sync.Failures = 0 // the server has to be compared again
		fsm.Put(tx, tx.Servers, &s)
	}

	fsm.Put(tx, tx.Resolutions, &fsm.Resolution{
		Meta:   table.Meta{ID: fsm.ResolutionID(c.Kind, c.Name)},
		Kind:   c.Kind,
		Name:   c.Name,
		Winner: origin,
		Sum:    c.Checksum(),
	})
}

// adoptSide changes an object of the cluster to what a server has.
func adoptSide(tx *fsm.Tx, c *fsm.SyncConflict, side *fsm.ConflictSide) error {
	from, f := tx.NodeName(side.Origin), side.Facts
	if f == nil {
		return fsm.Errorf(fsm.Conflict, "%s has no %s %q; to remove it everywhere, remove it from the cluster",
			from, c.Kind, c.Name)
	}
	if unknown := unknownGroups(tx.Tables, f.Groups); len(unknown) > 0 {
		return fsm.Errorf(fsm.Conflict, "the cluster has no group %s, which %s %q has on %s; take over the group first",
			strings.Join(unknown, ", "), c.Kind, c.Name, from)
	}

	m, _ := tx.RemoteObject(side.Origin, c.Kind, c.Name)
	switch c.Kind {
	case fsm.ServerUser:
		return adoptUser(tx, m, from)
	case fsm.ServerGroup:
		return adoptGroup(tx, m, from)
	case fsm.ServerExternal:
		if !f.Enabled {
			return fsm.Errorf(fsm.Conflict,
				"external group %q is disabled on %s, which the cluster does not support; "+
					"remove it from its groups instead",
				c.Name, from)
		}

		return setExternalGroup(tx, c.Name, groupIDsByServerName(tx.Tables, f.Groups))
	case fsm.ServerCredential:
		return adoptCredential(tx, m, from)
	default:
		return adoptACL(tx, m, from)
	}
}

// unknownGroups returns those of the server groups that the cluster does not have.
func unknownGroups(t *fsm.Tables, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return len(groupIDsByServerName(t, []string{name})) > 0
	})
}

func adoptUser(tx *fsm.Tx, m *fsm.RemoteObject, from string) error {
	old, ok := tx.Users.Named(m.Name)
	if !ok {
		if err := fsm.CheckName(m.Name); err != nil {
			return err
		}
		return importUser(tx, m, from)
	}

	if err := checkUserRank(tx, old); err != nil {
		return err
	}

	return copyFromServer(tx, old, &m.Facts)
}

func adoptGroup(tx *fsm.Tx, m *fsm.RemoteObject, from string) error {
	if !m.Facts.Enabled && tx.Version() < fsm.DisabledGroupsSince {
		return fsm.Errorf(fsm.Conflict,
			"group %s is disabled on %s; the cluster cannot disable groups until all managers are updated",
			m.Name, from)
	}

	if old, ok := sesamsync.GroupByServerName(tx.Tables, m.Name); ok {
		g := *old
		g.Description = fsm.Truncate(m.Facts.Comment, 255)
		if err := CheckGroupRank(tx, &g); err != nil {
			return err
		}
		if err := setGroupEnabled(tx, &g, m.Facts.Enabled); err != nil {
			return err
		}

		recordRaisedRights(tx, old, &g)
		fsm.Put(tx, tx.Groups, &g)
		return nil
	}

	if err := fsm.CheckName(m.Name); err != nil {
		return err
	}
	if err := fsm.CheckNameFree(tx.Groups, "group", "", m.Name); err != nil {
		return err
	}

	importGroup(tx, m, from)
	return nil
}

func adoptCredential(tx *fsm.Tx, m *fsm.RemoteObject, from string) error {
	old, ok := tx.Credentials.Named(m.Name)
	if !ok || m.Facts.Directory == nil {
		return fsm.Errorf(fsm.Conflict,
			"the cluster has no credential %q, and %s does not reveal its secret; create it in the cluster",
			m.Name, from)
	}

	if err := checkDirectoryRights(tx); err != nil {
		return err
	}

	c := *old
	c.Enabled = m.Facts.Enabled
	c.Directory = *m.Facts.Directory
	if err := checkCredential(tx, &c, old.Servers); err != nil {
		return err
	}

	fsm.Put(tx, tx.Credentials, &c)
	return nil
}

func adoptACL(tx *fsm.Tx, m *fsm.RemoteObject, from string) error {
	o, err := tx.ObjectOfServerACL(m.Name)
	if err != nil {
		return err
	}
	if err := checkACLChange(tx, o, 0); err != nil {
		return err
	}

	a := &fsm.ACL{
		Meta:   table.Meta{ID: o.Noun + "/" + o.ID},
		Noun:   o.Noun,
		Object: o.ID,
	}

	for _, right := range m.Facts.Rights {
		typ, name, _ := strings.Cut(right, "/")
		u, isUser := tx.Users.Named(name)
		ids := groupIDsByServerName(tx.Tables, []string{name})
		switch {
		case typ == "USER" && isUser:
			a.UserIDs = append(a.UserIDs, u.ID)
		case typ == "GROUP" && len(ids) > 0:
			a.GroupIDs = append(a.GroupIDs, ids...)
		default:
			return fsm.Errorf(fsm.Conflict,
				"the access list of %s has the entry %q on %s, which the cluster does not support",
				m.Name, right, from)
		}
	}

	a.UserIDs = table.SortedSet(a.UserIDs)
	a.GroupIDs = table.SortedSet(append(a.GroupIDs, disabledGroupsOn(tx.Tables, o)...))
	fsm.Put(tx, tx.ACLs, a)

	return nil
}

// disabledGroupsOn returns the ids of the disabled groups on the access list of an object. The lists on
// servers leave them out.
func disabledGroupsOn(t *fsm.Tables, o fsm.ObjectRef) []string {
	a, ok := t.ACL(o)
	if !ok {
		return nil
	}

	return slices.DeleteFunc(slices.Clone(a.GroupIDs), func(id string) bool {
		g, ok := t.Groups.Get(id)
		return !ok || !g.Disabled
	})
}
