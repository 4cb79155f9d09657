package command

import (
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// takeSideByName is [takeSide] before format 15.
func takeSideByName(tx *fsm.Tx, c *fsm.SyncConflict, side *fsm.ConflictSide) error {
	from, f := tx.NodeName(side.Origin), side.Facts
	if side.Origin == fsm.OriginCluster {
		return nil
	}
	if f == nil {
		return lacksObject(from, c)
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
	if !m.Facts.Enabled && tx.ReplaysBefore(9) {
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

func adoptACL(tx *fsm.Tx, m *fsm.RemoteObject, from string) error {
	o, err := tx.ObjectOfServerACL(m.Name)
	if err != nil {
		return err
	}
	if err := tx.CheckAccess(o); err != nil {
		return err
	}

	a := &fsm.ACL{
		ID:     o.Noun + "/" + o.ID,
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
