package accessapi

import (
	"cmp"
	"slices"
	"strings"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// ACLServer says who can use the object of an access list on one SEP sesam server. A name is that of an account
// there. It is "group NAME" if the accounts can't be shown, and "directory group NAME" for users of a directory.
type ACLServer struct {
	// Name of the server
	Server string `json:"server"`

	// Why the cluster doesn't write the list there now; empty if it does
	NotWritten string `json:"not_written,omitempty"`

	// Accounts that see the object although they are not on the list
	StillSee []string `json:"still_see"`

	// Accounts that see the object only through the list, once it is written
	Gain []string `json:"gain"`

	// Accounts on the list that the server still refuses, because none of their groups has a role there
	WithoutRole []string `json:"without_role"`

	// Accounts on the list that a denial on the server names. The cluster hides the server's object from them
	Denied []string `json:"denied"`

	// The server's own entries for the object, which also stay if the list is removed
	Kept []string `json:"kept"`
}

// showWithServers also has the effects of equal lists on the selected objects.
func showWithServers(c *rest.Call, a *fsm.ACL, selected fsm.Selection) ACL {
	v := c.View
	out, all := showACL(c.API, v, a), *a
	for _, id := range selected.OnServers {
		if other, _ := v.ACL(fsm.ObjectRef{Noun: a.Noun, ID: id}); a.HasEntriesOf(other) {
			all.OnServers = table.SortedSet(append(slices.Clip(all.OnServers), id))
		}
	}

	for _, object := range coveredBy(v, &all) {
		s, _ := v.Servers.Get(object.Server)
		name := fsm.ListKey(object.Kind, object.Name)
		if !c.Filter().IsDenied(object.ID) {
			out.Covers = table.SortedSet(append(out.Covers, v.QualifiedName(object.ID)))
			e := listEffect{
				view:       v,
				server:     s,
				list:       a,
				object:     object,
				pairing:    v.PairingOn(s.ID, fsm.ServerACL, name),
				showsUsers: c.Access.May(fsm.UsersRead),
			}
			out.Servers = append(out.Servers, e.show())
		}
	}

	slices.SortFunc(out.Servers, func(a, b ACLServer) int { return cmp.Compare(a.Server, b.Server) })
	return out
}

// listEffect works out an [ACLServer]. Where the server's rule is unknown, an account counts as seeing the object.
type listEffect struct {
	ACLServer
	view       *fsm.View
	server     *fsm.SesamServer
	list       *fsm.ACL
	object     *fsm.RemoteObject
	pairing    fsm.Pairing
	showsUsers bool

	// Subjects:
	listed          []string // on the cluster's list
	granted, barred []string // by the server's own entries
	readers         []string // the groups that see everything that is not denied
}

func (e *listEffect) show() ACLServer {
	v, id := e.view, e.server.ID
	e.Server, e.NotWritten = v.NodeName(id), e.whyNotWritten()
	e.findListed()
	e.findReaders()
	for list := range model.ObjectsOf(v, id, fsm.ServerACL) {
		e.addEntries(list)
	}

	if e.showsUsers && e.server.CanSync(fsm.ServerUser) {
		e.judgeAll(fsm.ServerUser, "")
	} else {
		e.judgeAll(fsm.ServerGroup, "group ")
	}

	e.judgeAll(fsm.ServerExternal, "directory group ")
	for _, names := range []*[]string{&e.StillSee, &e.Gain, &e.WithoutRole, &e.Denied, &e.Kept} {
		*names = model.List(table.SortedSet(*names))
	}

	return e.ACLServer
}

// isWanted reports whether the cluster writes the list to the server, now or later.
func (e *listEffect) isWanted() bool { return e.server.Mode == fsm.Managed && !e.pairing.Local }

func (e *listEffect) whyNotWritten() string {
	s := e.server
	switch lack := s.MissingCapabilities[fsm.ACLCapability(e.list.Noun)]; {
	case s.Mode != fsm.Managed:
		return "the server is standalone"
	case e.pairing.Local:
		return "the server keeps its own list"
	case !s.CanSync(fsm.ServerACL):
		return "the server's lists can't be read"
	case lack != "":
		return lack
	}

	for _, step := range sesamsync.Differences(e.view, s) {
		switch {
		case step.Kind != fsm.ServerACL || step.Name != e.pairing.Object:
		case step.Held != "":
			return "it waits for a decision, because " + step.Held.Explain()
		case s.Disabled || !s.Reachable() || sesamsync.InMaintenance(e.view.Tables, s):
			return "it waits until the server is online and active"
		case step.Refused:
			return "the server has refused it"
		}
	}

	return ""
}

// findListed also notes the users of the list who have no account, but a group that is denied.
func (e *listEffect) findListed() {
	v, server := e.view, e.server.ID
	for _, id := range e.list.GroupIDs {
		g, ok := v.Groups.Get(id)
		if ok && !g.Disabled {
			name := cmp.Or(fsm.PredefinedServerGroups[id], v.PairingOn(server, fsm.ServerGroup, id).Seen.Name)
			e.listed = append(e.listed, fsm.Subject(fsm.ServerGroup, name))
		}
	}

	for _, id := range e.list.UserIDs {
		u, exists := v.Users.Get(id)
		l := v.PairingOn(server, fsm.ServerUser, id)
		switch {
		case slices.Contains(e.pairing.Written, fsm.Subject(l.Kind, "#"+l.Seen.Remote)):
		case l.DoubtPassword:
			e.NotWritten = "the entry of " + l.Seen.Name + " waits, because " + fsm.HeldDoubt.Explain()
		case l.OwnPassword:
			e.NotWritten = "the entry of " + l.Seen.Name + " waits, because " + fsm.HeldPassword.Explain()
		}

		if account, ok := v.Paired(&l); ok {
			e.listed = append(e.listed, fsm.Subject(fsm.ServerUser, account.Name))
		} else if exists && e.isDenied(v.PrincipalOn(server, u)) {
			e.Denied = append(e.Denied, u.Name)
		}
	}
}

func (e *listEffect) findReaders() {
	for g := range model.ObjectsOf(e.view, e.server.ID, fsm.ServerGroup) {
		if g.Facts.Enabled && mayHaveRole(g) && g.Name != "RESTORE" && g.Name != "BACKUP" {
			e.readers = append(e.readers, fsm.Subject(g.Kind, g.Name))
		}
	}
}

func mayHaveRole(group *fsm.RemoteObject) bool {
	return fsm.IsBuiltInServerGroup(group.Name) || len(group.Facts.Roles) > 0 || !group.Facts.HasRoles
}

// lacksRole reports whether an account is known to have no role. The users of a directory may have further groups.
func (e *listEffect) lacksRole(m *fsm.RemoteObject) bool {
	return m.Kind == fsm.ServerUser && !slices.ContainsFunc(m.Facts.Groups, func(name string) bool {
		group, ok := e.view.RemoteObject(e.server.ID, fsm.ServerGroup, name)
		return !ok || mayHaveRole(group)
	})
}

// addEntries notes the entries of a list that covers the object, except those that follow the cluster's list.
func (e *listEffect) addEntries(list *fsm.RemoteObject) {
	keys := map[string]bool{list.Name: true}
	for _, key := range list.ListKeys {
		keys[key] = true
	}
	if !e.view.IsCovered(e.object, keys) {
		return
	}

	isShared := list.Name == e.pairing.Object
	isCertain := e.object.Kind != fsm.ServerTask || strings.HasPrefix(list.Name, "tasks/") // tasks may not inherit

	for _, right := range list.Facts.Rights {
		entry, key := fsm.ListEntry(right), sesamsync.EntryKey(e.view.Tables, e.server.ID, right)
		switch {
		case isShared && e.isWanted() && slices.Contains(e.pairing.Written, key):
			continue
		case !entry.Denies():
			e.granted = append(e.granted, entry.Subject())
		case isCertain:
			e.barred = append(e.barred, entry.Subject())
		}

		text := e.describe(entry)
		if !isShared {
			text += " (" + list.Name + ")"
		}
		e.Kept = append(e.Kept, text)
	}
}

func (e *listEffect) describe(entry fsm.ListEntry) string {
	kind, name := entry.Target()
	who := string(kind) + " " + name
	if kind == fsm.ServerUser && !e.showsUsers {
		who = "a user"
	}

	switch {
	case entry == fsm.UnreadableList:
		return "entries that can't be read"
	case entry.Denies():
		return "deny " + who
	}

	return "allow " + who
}

func (e *listEffect) isDenied(p fsm.Principal) bool {
	return e.view.DenyingServer(e.view.DenialsFor(p), fsm.ObjectRef{ID: e.object.ID}) != ""
}

func (e *listEffect) judgeAll(kind fsm.RemoteKind, prefix string) {
	for m := range model.ObjectsOf(e.view, e.server.ID, kind) {
		p := e.view.PrincipalOf(m)
		isIn := func(subjects []string) bool {
			return slices.ContainsFunc(p.Subjects, func(s string) bool { return slices.Contains(subjects, s) })
		}

		isListed := isIn(e.listed)
		switch sees := p.IsSuperuser || isIn(e.granted) || isIn(e.readers) && !isIn(e.barred); {
		case !m.Facts.Enabled:
		case isListed && e.isDenied(p):
			e.Denied = append(e.Denied, prefix+m.Name)
		case isListed && e.lacksRole(m):
			e.WithoutRole = append(e.WithoutRole, m.Name)
		case isListed && !sees && e.isWanted():
			e.Gain = append(e.Gain, prefix+m.Name)
		case !isListed && sees:
			e.StillSee = append(e.StillSee, prefix+m.Name)
		}
	}
}
