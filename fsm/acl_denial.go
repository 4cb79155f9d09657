package fsm

import (
	"cmp"
	"slices"
	"strings"
)

// How a SEP sesam server weighs the entries of its lists is not documented. The cluster takes the strictest reading:
// a denial wins over every grant, and covers everything below its object.

// AllObjects stands for the object in the name of a default list: "clients/*".
const AllObjects = "*"

// ListKey returns a key by which a server's lists cover objects; see [Observed.ListKeys].
func ListKey(kind RemoteKind, object string) string { return string(kind) + "s/" + object }

// everybody is the subject of a denial that is not understood.
const everybody = "*"

// indexDenials emits the keys of the index "denied": "", the server, and the server with each denied subject.
func indexDenials(m *RemoteObject, emit func(string)) {
	var keys []string
	for _, subject := range m.Facts.DeniedSubjects() {
		keys = append(keys, "", m.Server, m.Server+"/"+subject)
	}

	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		emit(key)
	}
}

// DeniedSubjects returns the subjects that an access list denies, or may deny.
func (f *Facts) DeniedSubjects() (all []string) {
	for _, right := range f.Rights {
		entry := ListEntry(right)
		if !entry.Denies() && right != UnreadableList {
			continue
		}

		kind, _ := entry.Target()
		if kind == ServerUser || kind == ServerGroup {
			all = append(all, entry.Subject())
		} else {
			all = append(all, everybody)
		}
	}

	return all
}

// Principal is an account as the lists of its server see it.
type Principal struct {
	Server      string   // id
	Subjects    []string // the account and its groups, by name and by id
	IsSuperuser bool     // lists don't apply
}

func (p *Principal) add(kind RemoteKind, who Identity) {
	p.Subjects = append(p.Subjects, Subject(kind, who.Name), Subject(kind, "#"+who.Remote))
}

func (p *Principal) addGroups(t *Tables, names ...string) {
	for _, name := range names {
		group, _ := t.RemoteObject(p.Server, ServerGroup, name)
		p.add(ServerGroup, Identity{ValueOf(group).Remote, name})
	}
}

// PrincipalOf returns the principal of a server's user, or of a member of its group or external group.
func (t *Tables) PrincipalOf(m *RemoteObject) Principal {
	p := Principal{Server: m.Server}
	p.add(m.Kind, m.Identity())
	p.addGroups(t, m.Facts.Groups...)
	p.IsSuperuser = slices.Contains(p.Subjects, Subject(ServerGroup, PredefinedServerGroups[SuperusersID]))

	return p
}

// PrincipalOn returns a user's paired account on a server, together with the groups that the user would have there.
func (t *Tables) PrincipalOn(server string, u *User) Principal {
	p := Principal{Server: server, IsSuperuser: slices.Contains(u.GroupsOn(server), SuperusersID)}
	pairing := t.PairingOn(server, ServerUser, u.ID)
	if account, ok := t.Paired(&pairing); ok {
		p = t.PrincipalOf(account)
	} else if pairing.Seen.Name != "" {
		p.add(ServerUser, pairing.Seen)
	}

	for _, id := range u.GroupsOn(server) {
		g, ok := t.Groups.Get(id)
		if !ok {
			continue
		}

		if l := t.PairingOn(server, ServerGroup, id); !l.Local {
			p.addGroups(t, cmp.Or(l.Seen.Name, g.ServerName(), g.Name))
		}

		for _, name := range g.External { // the server may map the directory's group to further groups
			external, ok := t.RemoteObject(server, ServerExternal, name)
			if ok && u.Provider != "" {
				p.addGroups(t, external.Facts.Groups...)
			}
		}
	}

	return p
}

// Denials has the keys that lists deny to one person, by the id of their server. It lacks servers that deny nothing.
type Denials map[string]map[string]bool

// DenialsOf returns what the servers' lists deny to a user. Its cost doesn't depend on the number of objects.
func (t *Tables) DenialsOf(u *User) Denials {
	if t.RemoteObjects.Count("denied", "") == 0 || t.ReplaysBefore(15) {
		return nil
	}

	var all []Principal
	for s := range t.Servers.All() {
		if t.RemoteObjects.Count("denied", s.ID) > 0 {
			all = append(all, t.PrincipalOn(s.ID, u))
		}
	}

	return t.DenialsFor(all...)
}

// DenialsFor returns what lists deny to the principals of one person.
func (t *Tables) DenialsFor(principals ...Principal) Denials {
	d := Denials{}
	for _, p := range principals {
		if p.IsSuperuser {
			continue
		}

		keys := map[string]bool{}
		for _, subject := range append(slices.Clip(p.Subjects), everybody) {
			for list := range t.RemoteObjects.By("denied", p.Server+"/"+subject) {
				keys[list.Name] = true
				for _, key := range list.ListKeys {
					keys[key] = true
				}
			}
		}

		if len(keys) > 0 {
			d[p.Server] = keys
		}
	}

	return d
}

// IsCovered reports whether one of the keys of lists covers an object of their server, or its client.
func (t *Tables) IsCovered(m *RemoteObject, keys map[string]bool) bool {
	if m.Kind == ServerACL {
		return keys[m.Name]
	}

	if keys[ListKey(m.Kind, m.Name)] || keys[ListKey(m.Kind, AllObjects)] ||
		slices.ContainsFunc(m.ListKeys, func(key string) bool { return keys[key] }) {
		return true
	}

	above := ServerClient
	if m.Kind == ServerResult || m.Kind == ServerEvent {
		above = ServerTask
	} else if m.Kind != ServerTask && m.Kind != ServerCommandEvent {
		return false
	}

	parent, ok := t.RemoteObject(m.Server, above, m.Parent)
	return !ok || t.IsCovered(parent, keys)
}

// DeniableKinds are the kinds of objects that a server's list can hide.
var DeniableKinds = []RemoteKind{
	ServerTask, ServerResult, ServerClient, ServerSchedule, ServerDatastore, ServerACL,
	ServerEvent, ServerCommandEvent, ServerPool, ServerLocation,
}

// DenyingServer returns the id of a server that denies one of the objects, or "". If an object is gone, all lists of
// its server apply.
func (t *Tables) DenyingServer(d Denials, objects ...ObjectRef) string {
	for _, o := range objects {
		server, rest, _ := strings.Cut(o.ID, ".") // see [RemoteObjectID]
		kind, _, _ := strings.Cut(rest, ".")
		if d[server] == nil || !slices.Contains(DeniableKinds, RemoteKind(kind)) {
			continue
		}

		m, ok := t.RemoteObjects.Get(o.ID)
		if !ok || t.IsCovered(m, d[server]) {
			return server
		}
	}

	return ""
}

// CheckDenials returns an error if the list of a server denies one of the objects to a user.
func (t *Tables) CheckDenials(u *User, objects ...ObjectRef) error {
	if !slices.ContainsFunc(objects, func(o ObjectRef) bool { return strings.Contains(o.ID, ".") }) {
		return nil
	}

	if server := t.DenyingServer(t.DenialsOf(u), objects...); server != "" {
		return Errorf(Denied, "an access list of server %s denies this to user %s; ask a superuser of that server",
			t.NodeName(server), u.Name)
	}

	return nil
}

// ObjectOfList returns the object of a server's list with a name such as clients/db-1.
func (t *Tables) ObjectOfList(server, list string) (*RemoteObject, bool) {
	noun, name, _ := strings.Cut(list, "/")
	return t.RemoteObject(server, RemoteKind(strings.TrimSuffix(noun, "s")), name)
}
