package fsm

import (
	"slices"
	"strings"

	"bcm/fsm/table"
)

// Selection has the objects that a person means by a name. Lists and limits store these, so that a later namesake gets
// nothing.
type Selection struct {
	Noun      string
	Own       ObjectRef // the cluster's; its ID is "" if none is meant
	OnServers []string  // sorted ids
}

// Select finds the objects for a bare name, which means all that have it now, or the one for an id, SERVER/NAME or
// cluster/NAME. A moved client or task is meant on all its servers.
func (t *Tables) Select(noun, ref string) (Selection, error) {
	own, err := t.NamedObject(noun, strings.TrimPrefix(ref, OriginCluster+"/"))
	s := Selection{Noun: noun, Own: own}
	if t.ReplaysBefore(16) {
		s.Own, err = t.NamedObject(noun, ref)
		return s, err
	}

	kind := KindOf(noun)
	if !kind.TakesLists() || err == nil && own.Name != ref {
		return s, err
	}

	for _, id := range t.remoteIDsFor(kind, ref) {
		s.OnServers = slices.Concat(s.OnServers, t.SameOnServers(id), t.SharersOfList(id))
	}

	s.OnServers = table.SortedSet(s.OnServers)
	if len(s.OnServers) > 0 {
		return s, nil
	}

	return s, err
}

// Noun returns the cluster's noun with which objects of the kind are listed.
func (k RemoteKind) Noun() string { return string(k) + "s" }

// KindOf returns the kind of the servers' objects that are listed with a noun of the cluster.
func KindOf(noun string) RemoteKind { return RemoteKind(strings.TrimSuffix(noun, "s")) }

// TakesLists reports whether the cluster's lists can cover objects of the kind.
func (k RemoteKind) TakesLists() bool {
	return k == ServerClient || k == ServerTask || k == ServerSchedule
}

func (t *Tables) remoteIDsFor(kind RemoteKind, ref string) (ids []string) {
	id := ref
	if server, name, isQualified := strings.Cut(ref, "/"); isQualified {
		n, _ := t.Nodes.Find(server)
		id = RemoteObjectID(ValueOf(n).ID, kind, name)
	}

	_, itsKind := SplitRemoteID(id)
	if itsKind == kind && t.RemoteName(id) != "" {
		return []string{id}
	}

	return t.NamesakesOnServers(kind, ref)
}

// NamesakesOnServers returns the sorted ids of the servers' objects of a kind that have a name.
func (t *Tables) NamesakesOnServers(kind RemoteKind, name string) (ids []string) {
	for m := range t.RemoteObjects.By(table.NameIndex, name) {
		if m.Kind == kind {
			ids = append(ids, m.ID)
		}
	}

	return table.SortedSet(ids)
}

// SameOnServers returns the ids of a server's object and of the copies that moves have made.
func (t *Tables) SameOnServers(id string) []string {
	ids := []string{id}
	row, _ := t.RemoteObjects.Get(id)
	if row == nil || row.Kind == ServerSchedule {
		return ids
	}

	m := t.MoveOf(row.Server, row.ClientName())
	if m == nil {
		return ids
	}

	task := m.Place(row.Server).TaskOf(row.Name)
	for _, place := range m.Places() {
		name := m.Client
		if row.Kind == ServerTask {
			name = place.NameOf(task)
		}

		other, isListed := t.RemoteObject(place.Server, row.Kind, name)
		if isListed && t.MoveOf(place.Server, other.ClientName()) == m {
			ids = append(ids, other.ID)
		}
	}

	return table.SortedSet(ids)
}

// SharersOfList returns the objects that have got one list with a server's object by a move. Renames don't part them.
func (t *Tables) SharersOfList(id string) []string {
	for a := range t.ACLs.By("covers", id) {
		if IsRemoteID(a.Object) {
			return a.OnServers
		}
	}

	return nil
}

// ClientName returns the name of a server's client, or that of a task's client.
func (m *RemoteObject) ClientName() string {
	if m.Kind == ServerTask {
		return m.Parent
	}
	return m.Name
}

// SplitRemoteID returns two parts of a [RemoteObjectID]. They are empty for other ids.
func SplitRemoteID(id string) (server string, kind RemoteKind) {
	server, rest, _ := strings.Cut(id, ".")
	text, _, ok := strings.Cut(rest, ".")
	if !ok {
		return "", ""
	}

	return server, RemoteKind(text)
}

// IsRemoteID reports whether an id is that of a server's object.
func IsRemoteID(id string) bool {
	_, kind := SplitRemoteID(id)
	return kind.TakesLists()
}

// RemoteName returns the name of a server's object, also if it has only left a trace; otherwise "".
func (t *Tables) RemoteName(id string) string {
	if m, ok := t.RemoteObjects.Get(id); ok {
		return m.Name
	}

	l, _ := t.Pairings.Get(id)
	return ValueOf(l).Seen.Name
}

// QualifiedName returns SERVER/NAME for the id of a server's object.
func (t *Tables) QualifiedName(id string) string {
	server, _ := SplitRemoteID(id)
	return t.NodeName(server) + "/" + t.RemoteName(id)
}

// Objects returns the selected objects, the cluster's first.
func (s Selection) Objects() (all []ObjectRef) {
	if s.Own.ID != "" {
		all = append(all, s.Own)
	}
	for _, id := range s.OnServers {
		all = append(all, ObjectRef{Noun: s.Noun, ID: id})
	}

	return all
}

// ListOf returns the access list of the first selected object that has one.
func (t *Tables) ListOf(s Selection) (*ACL, bool) {
	for _, o := range s.Objects() {
		if a, ok := t.ACL(o); ok {
			return a, true
		}
	}

	return nil, false
}

// ListedObject returns the name by which people know the object of a list. That of a moved client has its new server.
func (t *Tables) ListedObject(a *ACL) string {
	if own, err := t.NamedObject(a.Noun, a.Object); err == nil {
		return own.Name
	}

	isInCharge := func(id string) bool {
		m, ok := t.RemoteObjects.Get(id)
		return ok && t.Owns(m.Server, m.ClientName())
	}

	switch i := slices.IndexFunc(a.OnServers, isInCharge); {
	case i >= 0:
		return t.QualifiedName(a.OnServers[i])
	case IsRemoteID(a.Object):
		return t.QualifiedName(a.Object)
	}

	return a.Object
}

// NamesOfSet returns names that select exactly the clients that a set names. They are bare where that is possible.
func (t *Tables) NamesOfSet(set *ClientSet) []string {
	var names []string
	add := func(name, qualified string) {
		s, err := t.Select(ClientSchema.Name, name)
		isWhole := err == nil && len(Without(s.OnServers, set.OnServers)) == 0 &&
			(s.Own.ID == "" || slices.Contains(set.IDs, s.Own.ID))
		if isWhole {
			qualified = name
		}

		names = append(names, qualified)
	}

	for _, id := range set.IDs {
		if c, ok := t.Clients.Get(id); ok {
			add(c.Name, OriginCluster+"/"+c.Name)
		}
	}

	for _, id := range set.OnServers {
		if t.RemoteObjects.Has(id) {
			add(t.RemoteName(id), t.QualifiedName(id))
		} else {
			names = append(names, t.QualifiedName(id))
		}
	}

	return table.SortedSet(names)
}

// CoverOnServers sets the servers' objects that a list covers, and stores it. A list that only they have ends with the
// last of them.
func (tx *Tx) CoverOnServers(old *ACL, ids []string) {
	a, object := *old, tx.Object
	defer func() { tx.Object = object }()

	a.OnServers = table.SortedSet(ids)
	if IsRemoteID(a.Object) && !slices.Contains(ids, a.Object) {
		Drop(tx, tx.ACLs, a.ID)
		if len(ids) == 0 {
			return
		}

		a.ID, a.Object = a.Noun+"/"+a.OnServers[0], a.OnServers[0]
	}

	Put(tx, tx.ACLs, &a)
}

// GiveListToServers gives each object that a list covers on servers an equal list of its own.
func (tx *Tx) GiveListToServers(old ACL) {
	for left := old.OnServers; len(left) > 0; {
		a := old
		a.ID, a.Object = a.Noun+"/"+left[0], left[0]
		others := Without(left, tx.SameOnServers(left[0]))
		a.OnServers, left = Without(left, others), others

		Put(tx, tx.ACLs, &a)
	}
}
