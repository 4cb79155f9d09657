package sesamclient

import (
	"slices"
	"strconv"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// A moved object gets one access list, with its own entries and those that it has inherited. The lists of the target's
// locations stay as they are.

// listKeysOf returns the keys of the lists that cover an object, the nearest first. It need not exist yet.
func (in *Inventory) listKeysOf(o fsm.DefinedObject) []string {
	all := fsm.ListKey(o.Kind, fsm.AllObjects)
	switch o.Kind {
	case fsm.ServerLocation:
		return []string{fsm.ListKey(o.Kind, o.Remote)}
	case fsm.ServerTask, fsm.ServerSchedule:
		byID := fsm.ValueOf(in.find(o.Kind, o.Name)).ListKeys
		return slices.Concat(byID, []string{fsm.ListKey(o.Kind, o.Name), all})
	case fsm.ServerClient:
		keys := []string{fsm.ListKey(o.Kind, "#"+o.Remote)}
		for _, path := range slices.Backward(pathsTo(o.Parent)) {
			if location := in.find(fsm.ServerLocation, path); location != nil {
				keys = append(keys, fsm.ListKey(location.Kind, location.Remote))
			}
		}

		return append(keys, all, fsm.ListKey(fsm.ServerLocation, fsm.AllObjects))
	}

	return nil
}

// entriesOf returns the entries that cover an object, the nearest first.
func (in *Inventory) entriesOf(o fsm.DefinedObject) (all []fsm.DefinedEntry) {
	for _, k := range in.listKeysOf(o) {
		for _, list := range in.lists[k] {
			// Nothing shows that these grants reach the object. Those of a location would reach other clients.
			onlyDenials := o.Kind == fsm.ServerLocation || strings.HasPrefix(list.Parent, "task-groups/") ||
				list.Parent == fsm.ListKey(fsm.ServerLocation, fsm.AllObjects)

			for _, right := range list.Facts.Rights {
				e, exists := in.entry(list, right)
				isOverruled := slices.ContainsFunc(all, func(nearer fsm.DefinedEntry) bool {
					return nearer.List != e.List && nearer.Right.Denies() && in.overlaps(nearer, e)
				})
				if exists && !slices.Contains(all, e) && (mayDeny(e) || !onlyDenials && !isOverruled) {
					all = append(all, e)
				}
			}
		}
	}

	return all
}

// leftOverGrants returns the grants of deleted tasks that a new task may get, because the server chooses its id.
func (in *Inventory) leftOverGrants(o fsm.DefinedObject) (all []fsm.DefinedEntry) {
	if o.Kind != fsm.ServerTask || in.find(o.Kind, o.Name) != nil {
		return nil
	}

	for _, list := range in.unownedLists {
		for _, right := range list.Facts.Rights {
			e, _ := in.entry(list, right)
			if taskID(list) > in.lastTaskID && e.Remote != "" && !mayDeny(e) {
				all = append(all, e)
			}
		}
	}

	return all
}

// taskID returns the number of a task, or of the task of a list. It returns 0 if there is none.
func taskID(m *fsm.RemoteObject) int {
	for _, k := range m.ListKeys {
		if id, err := strconv.Atoi(strings.TrimPrefix(k, fsm.ListKey(fsm.ServerTask, "#"))); err == nil {
			return id
		}
	}

	return 0
}

// isOwn reports whether an entry that covers an object is on the object's own list.
func isOwn(o fsm.DefinedObject, e fsm.DefinedEntry) bool {
	return strings.HasPrefix(e.List, fsm.ListKey(o.Kind, "")) && e.List != fsm.ListKey(o.Kind, fsm.AllObjects)
}

func mayDeny(e fsm.DefinedEntry) bool { return e.Right.Denies() || e.Right == fsm.UnreadableList }

// entry describes an entry of a list. exists is false if its subject was deleted.
func (in *Inventory) entry(list *fsm.RemoteObject, right string) (e fsm.DefinedEntry, exists bool) {
	e = fsm.DefinedEntry{Right: fsm.ListEntry(right), List: list.Name}
	kind, name := e.Right.Target()
	subject := in.find(kind, name)
	if subject == nil {
		return e, !in.server.CanSync(kind)
	}

	pairing, _ := in.t.PairingTo(subject)
	e.Remote, e.Object = subject.Remote, fsm.ValueOf(pairing).Object
	written := in.t.PairingOn(list.Server, list.Kind, list.Name).Written
	e.Synced = slices.Contains(written, sesamsync.EntryKey(in.t, list.Server, right))

	return e, true
}

// overlaps reports whether a denial names the subject of a grant, or one of its groups.
func (in *Inventory) overlaps(denial, grant fsm.DefinedEntry) bool {
	kind, name := denial.Right.Target()
	groups := fsm.ValueOf(in.find(grant.Right.Target())).Facts.Groups

	return denial.Right.Subject() == grant.Right.Subject() || kind == fsm.ServerGroup && slices.Contains(groups, name)
}

func subjectText(e fsm.DefinedEntry) string {
	kind, name := e.Right.Target()
	return string(kind) + " " + name
}

// counterpart returns this server's user or group for that of another server, or nil. object is its id in the cluster.
func (in *Inventory) counterpart(kind fsm.RemoteKind, name, object string) *fsm.RemoteObject {
	if kind == fsm.ServerGroup && fsm.IsBuiltInServerGroup(name) {
		return in.find(kind, name)
	}

	pairing := in.t.PairingOn(in.server.ID, kind, object)
	m, _ := in.t.Paired(&pairing)

	return m
}

// translate returns the entries of an object in the terms of the target.
func (p *Plan) translate(entries []fsm.DefinedEntry) (all []fsm.DefinedEntry) {
	for _, e := range entries {
		isContradicted := func(denial fsm.DefinedEntry) bool { return p.from.contradict(entries, denial, e) }
		if p.hasChosen(DropGrants) && slices.ContainsFunc(entries, isContradicted) {
			continue
		}

		kind, name := e.Right.Target()
		subject := p.to.counterpart(kind, name, e.Object)
		same := p.to.find(kind, name)
		if p.from == p.to && same != nil && same.Remote == e.Remote {
			subject = same
		}

		switch pairing := p.to.t.PairingOn(p.to.server.ID, kind, e.Object); {
		case subject == nil && e.Right.Denies():
			p.blockUnless(DropDenial+string(kind)+"/"+name,
				"an access list denies %s, which is not linked to one on %s", subjectText(e), p.to.name)
		case subject == nil, !e.Right.Denies() && (pairing.DoubtPassword || pairing.OldPassword):
			p.note("%s gets no entry in the access list, for lack of a link on %s", subjectText(e), p.to.name)
		case !e.Right.Denies() && !e.Synced && pairing.OwnPassword:
			p.note("%s gets no entry in the access list, because its password on %s has not come through bcm",
				subjectText(e), p.to.name)
		default:
			right := fsm.Subject(kind, subject.Name) + strings.TrimPrefix(string(e.Right), e.Right.Subject())
			one := fsm.DefinedEntry{Right: fsm.ListEntry(right), Remote: subject.Remote, Synced: e.Synced}
			if !slices.Contains(all, one) {
				all = append(all, one)
			}
		}
	}

	return all
}

// entriesFor returns the changes of the list of an object on the target. original has the entries on the source.
func (p *Plan) entriesFor(o fsm.DefinedObject, original []fsm.DefinedEntry) []fsm.DefinedEntry {
	if p.givesUp() {
		return nil
	}

	wanted, present := p.translate(original), p.to.entriesOf(o)

	// An earlier stay may have left a grant that was withdrawn since, and a deleted object may have left its list.
	for _, e := range slices.Concat(present, p.to.leftOverGrants(o)) {
		kind, name := e.Right.Target()
		isStale := p.to.find(o.Kind, o.Name) == nil || p.from.counterpart(kind, name, e.Object) != nil
		if isStale && isOwn(o, e) && e.Remote != "" && !e.Synced && !mayDeny(e) && !hasSubject(wanted, e) {
			withdrawal := fsm.ListEntry(e.Right.Subject() + " allow= deny=")
			wanted = append(wanted, fsm.DefinedEntry{Right: withdrawal, Remote: e.Remote})
		}
	}

	isMissing := func(w fsm.DefinedEntry) bool {
		return !slices.ContainsFunc(present, func(e fsm.DefinedEntry) bool {
			return e.Right == w.Right && e.List == present[0].List
		})
	}
	if !slices.ContainsFunc(wanted, isMissing) { // the nearest list has them all
		return nil
	}

	return wanted
}

func hasSubject(entries []fsm.DefinedEntry, of fsm.DefinedEntry) bool {
	return slices.ContainsFunc(entries, func(e fsm.DefinedEntry) bool {
		return e.Right.Subject() == of.Right.Subject()
	})
}
