package sesamsync

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// ObjectNamedLike returns the object of the cluster whose name looks like name, as [fsm.Pairing.Object] has it, or "".
func ObjectNamedLike(t *fsm.Tables, kind fsm.RemoteKind, name string) string {
	switch kind {
	case fsm.ServerUser:
		return idOfLookalike(t.Users, name)
	case fsm.ServerGroup:
		return idOfLookalike(t.Groups, name)
	case fsm.ServerCredential:
		if c, ok := t.Credentials.Named(name); ok {
			return c.ID
		}
	case fsm.ServerExternal:
		for g := range t.Groups.All() {
			i := slices.IndexFunc(g.External, func(e string) bool { return fsm.FoldName(e) == fsm.FoldName(name) })
			if i >= 0 && g.ServerName() != "" {
				return g.External[i]
			}
		}
	case fsm.ServerACL:
		if facts, _, _ := WantedObject(t, kind, name); facts != nil {
			return name
		}
	}

	return ""
}

func idOfLookalike[T any](t table.Table[T], name string) string {
	if other, found := fsm.FindLookalike(t, "", name); found {
		name = other
	}
	if row, ok := t.Find(name); ok {
		return t.Meta(row).ID
	}

	return ""
}

// IsNamesake reports whether an object of a server has no pairing, but a name like that of one of the cluster.
func IsNamesake(t *fsm.Tables, m *fsm.RemoteObject) bool {
	_, isPaired := t.PairingTo(m)
	return !isPaired && ObjectNamedLike(t, m.Kind, m.Name) != ""
}

// IsUndecided reports whether a person still has to say if a server's object is the cluster's of that name.
func IsUndecided(t *fsm.Tables, s *fsm.SesamServer, m *fsm.RemoteObject) bool {
	own, _ := t.OwnPairing(m)
	return !t.ReplaysBefore(15) && slices.Contains(conflictKinds, m.Kind) &&
		!fsm.ValueOf(own).Local && !s.IsProtected(m.Kind, m.Name) && IsNamesake(t, m)
}

// ObjectsByFoldedName returns a server's objects of a kind by [fsm.FoldName].
func ObjectsByFoldedName(t *fsm.Tables, server string, kind fsm.RemoteKind) map[string][]*fsm.RemoteObject {
	all := make(map[string][]*fsm.RemoteObject)
	for _, m := range RemoteObjectsOf(t, server, kind) {
		name := fsm.FoldName(m.Name)
		all[name] = append(all[name], m)
	}

	return all
}

// PairedGroups sorts the groups of a server's account or external group. paired has ids of the cluster, and own has
// the server's ids of those without a pairing.
func PairedGroups(t *fsm.Tables, m *fsm.RemoteObject) (paired, own []string) {
	for _, name := range m.Facts.Groups {
		if g, ok := GroupOn(t, m.Server, name); ok {
			paired = append(paired, g.ID)
		} else if group, ok := t.RemoteObject(m.Server, fsm.ServerGroup, name); ok {
			own = append(own, group.Remote)
		}
	}

	return table.SortedSet(paired), table.SortedSet(own)
}

// GroupOn returns the group of the cluster that is paired with a server's group.
func GroupOn(t *fsm.Tables, server, name string) (*fsm.Group, bool) {
	if g, ok := t.BuiltInGroup(name); ok {
		return g, true
	}

	if m, ok := t.RemoteObject(server, fsm.ServerGroup, name); ok {
		if l, ok := t.PairingTo(m); ok {
			return t.Groups.Get(l.Object)
		}
	}

	return nil, false
}

// MayBeRenamed returns the enabled, undecided object that has the id of a pairing's vanished one, or nil.
func MayBeRenamed(t *fsm.Tables, l *fsm.Pairing) *fsm.RemoteObject {
	if l.Gone == nil {
		return nil
	}

	for _, m := range RemoteObjectsOf(t, l.Server, l.Kind) {
		if m.Remote != l.Seen.Remote || !m.Facts.Enabled {
			continue
		}
		_, isPaired := t.PairingTo(m)
		own, _ := t.OwnPairing(m)
		if !isPaired && !fsm.ValueOf(own).Local {
			return m
		}
	}

	return nil
}
