package model

import (
	"iter"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// Lists of users and groups have one row for each name, in any case. Sharing a row doesn't make a pairing.

// Namesakes yields the users or groups of all servers that have a name in any case, in the order of their ids.
func Namesakes(v *fsm.View, kind fsm.RemoteKind, name string) iter.Seq[*fsm.RemoteObject] {
	return func(yield func(*fsm.RemoteObject) bool) {
		for m := range v.RemoteObjects.By("folded", fsm.FoldName(name)) {
			if m.Kind == kind && !yield(m) {
				return
			}
		}
	}
}

// ListedUnder returns the id of the cluster's user or group whose row shows an object of a server, or "".
func ListedUnder(v *fsm.View, m *fsm.RemoteObject) string {
	if m.Kind == fsm.ServerGroup {
		if g, ok := sesamsync.GroupOn(v.Tables, m.Server, m.Name); ok {
			return g.ID
		}
	} else if u, ok := v.Users.Named(m.Name); ok {
		return u.ID
	}

	return sesamsync.ObjectNamedLike(v.Tables, m.Kind, m.Name)
}

// hasOwnRow reports whether an object is the first of its name, and no row of the cluster shows it.
func hasOwnRow(v *fsm.View, m *fsm.RemoteObject) bool {
	for other := range Namesakes(v, m.Kind, m.Name) {
		if other.ID == m.ID && IsListed(v, m) {
			break
		}
		if IsListed(v, other) && (m.Kind == fsm.ServerUser || ListedUnder(v, other) == ListedUnder(v, m)) {
			return false
		}
	}

	return ListedUnder(v, m) == "" || m.Kind == fsm.ServerGroup && fsm.IsBuiltInServerGroup(m.Name)
}

// ForeignUser converts a user of a server. It returns nil if another row shows the user.
func ForeignUser(v *fsm.View, m *fsm.RemoteObject) *fsm.User {
	_, known := v.Users.Find(m.Name)
	if known || !hasOwnRow(v, m) {
		return nil
	}

	u := &fsm.User{
		Meta:     m.Meta,
		Name:     m.Name,
		FullName: m.Facts.Comment,
		Groups:   m.Facts.Groups,
		Enabled:  m.Facts.Enabled,
		Origin:   NodeName(v, m.Server),
	}

	for other := range Namesakes(v, m.Kind, m.Name) { // the row must not understate what the name can do
		if IsListed(v, other) {
			u.Enabled = u.Enabled || other.Facts.Enabled
			u.Groups = append(slices.Clip(u.Groups), fsm.Without(other.Facts.Groups, u.Groups)...)
		}
	}

	return u
}

// ForeignGroup converts a group of a server. It returns nil if another row shows the group, unless it is built in.
func ForeignGroup(v *fsm.View, m *fsm.RemoteObject) *fsm.Group {
	_, known := v.Groups.Find(m.Name)
	if known || !hasOwnRow(v, m) {
		return nil
	}

	return &fsm.Group{
		Meta:        m.Meta,
		Name:        m.Name,
		Description: m.Facts.Comment,
		Origin:      NodeName(v, m.Server),
		Disabled:    !m.Facts.Enabled,
	}
}
