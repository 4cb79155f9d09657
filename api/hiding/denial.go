package hiding

import (
	"slices"
	"strings"

	"bcm/fsm"
)

// A denial on a SEP sesam server hides only objects of that server. So it doesn't count for [Filter.HidesAnything],
// which also closes everything whose owner is unknown.

// HasDenials reports whether a list of any server denies something to the user.
func (f *Filter) HasDenials() bool { return len(f.denials) > 0 }

// HasDenialsOn reports whether a list of the server with that id denies something to the user.
func (f *Filter) HasDenialsOn(server string) bool { return f.denials[server] != nil }

// IsDenied reports whether a server's list denies the object with that id to the user.
func (f *Filter) IsDenied(id string) bool {
	return f.view.DenyingServer(f.denials, fsm.ObjectRef{ID: id}) != ""
}

// seesRemote reports whether the user may see an object of a server. A list without a server stands for those of all.
func (f *Filter) seesRemote(m *fsm.RemoteObject) bool {
	if m.Kind == fsm.ServerACL && m.Server == "" {
		for server := range f.denials {
			object, ok := f.view.ObjectOfList(server, m.Name)
			if ok && f.IsDenied(object.ID) {
				return false
			}
		}
	}

	if f.exemptInGrid && (m.Kind == fsm.ServerTask || m.Kind == fsm.ServerClient) { // as in [Filter.isGuarded]
		return !f.IsDenied(m.ID)
	}

	return !f.isGuarded(m)
}

// wasDenied reports whether a kept client or task was denied to the user. Its server may no longer have the list.
func (f *Filter) wasDenied(k *fsm.KeptClient) bool {
	p := f.view.PrincipalOn(k.Server, f.user)
	denies := func(e fsm.DefinedEntry) bool {
		return e.Right == fsm.UnreadableList || e.Right.Denies() && slices.Contains(p.Subjects, e.Right.Subject())
	}

	return !p.IsSuperuser && slices.ContainsFunc(k.Objects, func(o fsm.DefinedObject) bool {
		return (o.Kind == fsm.ServerClient || o.Kind == fsm.ServerTask) && slices.ContainsFunc(o.Entries, denies)
	})
}

// eventMentionsDenied reports whether an audit row about a server or its jobs names a denied object.
func (f *Filter) eventMentionsDenied(e *fsm.Event) bool {
	noun, _, _ := strings.Cut(e.Action, ".")
	if noun != "server" && noun != "sync" && noun != "job" || f.view.RemoteObjects.Has(e.Object.ID) {
		return false
	}

	if j, ok := f.view.Jobs.Get(e.Object.ID); ok {
		return j.Launch == nil && f.mentionsDenied(j.Server, e.Detail)
	}
	if f.view.Servers.Has(e.Object.ID) {
		return f.mentionsDenied(e.Object.ID, e.Detail)
	}

	for server := range f.denials {
		if f.mentionsDenied(server, e.Object.Name+" "+e.Detail) {
			return true
		}
	}

	return false
}

// mentionsDenied reports whether a text contains the name of an object that a server denies to the user.
func (f *Filter) mentionsDenied(server, text string) bool {
	return f.HasDenialsOn(server) && f.namesDeniedOn(server).isMentionedIn(text)
}

func (f *Filter) namesDeniedOn(server string) *hiddenIndex {
	if index := f.deniedNames[server]; index != nil {
		return index
	}

	index := &hiddenIndex{names: map[objectName]bool{}}
	for _, kind := range fsm.DeniableKinds {
		for m := range f.view.RemoteObjects.By("place", fsm.ServerKindKey(server, kind)) {
			if f.view.IsCovered(m, f.denials[server]) {
				index.add("", m.Name)
			}
		}
	}

	if f.deniedNames == nil {
		f.deniedNames = map[string]*hiddenIndex{}
	}

	f.deniedNames[server] = index
	return index
}
