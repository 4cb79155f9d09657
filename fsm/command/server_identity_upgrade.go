package command

import (
	"maps"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/table"
)

// pinNamesakes gives each list and limit the servers' objects that it has covered by their names, so that nobody's
// access changes.
func pinNamesakes(tx *fsm.Tx) {
	known := knownObjects(tx)
	for _, a := range slices.Collect(tx.ACLs.All()) {
		if ids := namesakesOfList(tx, a, known); len(ids) > 0 {
			tx.CoverOnServers(a, ids)
		}
	}

	changeLimits(tx, func(set *fsm.ClientSet) (ids []string) {
		for _, m := range known {
			own, _ := tx.Clients.Named(m.Name)
			isSelected := own != nil && tx.InScope(fsm.Scope{{set}}, fsm.ObjectRef{Noun: tx.Clients.Name(), ID: own.ID})
			if m.Kind == fsm.ServerClient && (isSelected || slices.Contains(set.OnServers, m.Name)) {
				ids = append(ids, m.ID)
			}
		}

		return table.SortedSet(ids)
	})

	for _, m := range known {
		listed, ok := tx.RemoteObjects.Get(m.ID)
		if !ok || listed.IsLost() {
			putTrace(tx, m, fsm.Trace{Identity: m.Identity(), Changed: tx.At})
		}
	}

	for _, s := range slices.Collect(tx.Servers.All()) {
		dropStrayMarks(tx, s)
	}
}

// knownObjects returns the servers' clients, tasks and schedules, with those that an older image may bring back.
func knownObjects(tx *fsm.Tx) []*fsm.RemoteObject {
	byID := make(map[string]*fsm.RemoteObject)
	add := func(server string, kind fsm.RemoteKind, name, remote string) {
		m := &fsm.RemoteObject{Server: server, Kind: kind, Observed: fsm.Observed{Name: name, Remote: remote}}
		m.ID = fsm.RemoteObjectID(server, kind, name)
		if kind.TakesLists() {
			byID[m.ID] = m
		}
	}

	for m := range tx.ClientMoves.All() {
		for _, place := range m.Former {
			add(place.Server, fsm.ServerClient, m.Client, place.Remote)
		}
	}

	for k := range tx.KeptClients.All() {
		for _, o := range k.Objects {
			add(k.Server, o.Kind, o.Name, o.Remote)
		}
	}

	for m := range tx.RemoteObjects.All() {
		add(m.Server, m.Kind, m.Name, m.Remote)
	}

	return slices.SortedFunc(maps.Values(byID), func(a, b *fsm.RemoteObject) int { return strings.Compare(a.ID, b.ID) })
}

// namesakesOfList returns the servers' objects that a list has hidden. That of a repository has hidden the namesakes
// of its clients.
func namesakesOfList(tx *fsm.Tx, a *fsm.ACL, known []*fsm.RemoteObject) (ids []string) {
	kind, names := fsm.KindOf(a.Noun), []string{tx.ListedObject(a)}
	if a.Noun == fsm.RepositorySchema.Name {
		kind, names = fsm.ServerClient, nil
		for c := range tx.Clients.By("repository", a.Object) {
			if c.Repository == a.Object {
				names = append(names, c.Name)
			}
		}
	}

	for _, m := range known {
		if m.Kind == kind && slices.Contains(names, m.Name) {
			ids = append(ids, m.ID)
		}
	}

	return ids
}

// dropStrayMarks ends the marks of unknown objects, and those that a move has left to a later namesake.
func dropStrayMarks(tx *fsm.Tx, s *fsm.SesamServer) {
	dropIfUnknown := func(kind fsm.RemoteKind, name string) {
		if tx.RemoteName(fsm.RemoteObjectID(s.ID, kind, name)) == "" {
			setMarks(tx, s.ID, kind, name, marks{isRouted: kind == fsm.ServerClient && s.Routed[name]})
		}
	}

	for _, key := range slices.Sorted(maps.Keys(s.Retired)) {
		if task, isTask := strings.CutPrefix(key, fsm.ListKey(fsm.ServerTask, "")); isTask {
			dropIfUnknown(fsm.ServerTask, task)
		} else {
			dropIfUnknown(fsm.ServerClient, key)
		}
	}

	for _, task := range slices.Concat(slices.Sorted(maps.Keys(s.MaxAges)), slices.Sorted(maps.Keys(s.Accepted))) {
		dropIfUnknown(fsm.ServerTask, task)
	}

	for m := range tx.ClientMoves.By("server", s.ID) {
		if m.Owner() != s.ID && tx.MoveOf(s.ID, m.Client) == nil {
			setRetired(tx, s.ID, m.Client, false)
		}
	}
}
