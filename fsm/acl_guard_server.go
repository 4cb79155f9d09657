package fsm

import (
	"cmp"
	"strings"
)

// remoteObjectOf returns the server's object that a row was made from. Lists show such rows among
// the cluster's own.
func (t *Tables) remoteObjectOf(row any) (*RemoteObject, bool) {
	switch r := row.(type) {
	case *RemoteObject:
		return r, true
	case *Client:
		return t.RemoteObjects.Get(r.ID)
	case *Task:
		return t.RemoteObjects.Get(r.ID)
	case *Schedule:
		return t.RemoteObjects.Get(r.ID)
	case *Assignment:
		return t.RemoteObjects.Get(r.ID)
	}

	return nil, false
}

// guardsOfRemote returns the guards of a server's object. They include the object itself, for its server's lists.
func (t *Tables) guardsOfRemote(m *RemoteObject) []ObjectRef {
	guardsOf := t.guardsOfIdentity
	if m.Server == "" || t.ReplaysBefore(16) {
		guardsOf = t.guardsOfNamesake
	}

	all := append(guardsOf(m), remoteGuard(m.ID))
	if m.Kind == ServerACL {
		if object, ok := t.ObjectOfList(m.Server, cmp.Or(m.Parent, m.Name)); ok {
			all = append(all, remoteGuard(object.ID))
		}
	}

	return all
}

func remoteGuard(id string) ObjectRef { return ObjectRef{Noun: RemoteObjectSchema.Name, ID: id} }

// guardsOfIdentity returns the server's objects by which the cluster's lists and limits apply to one of them.
func (t *Tables) guardsOfIdentity(m *RemoteObject) []ObjectRef {
	guard := func(kind RemoteKind, name string) ObjectRef {
		return ObjectRef{Noun: kind.Noun(), ID: RemoteObjectID(m.Server, kind, name)}
	}

	switch m.Kind {
	case ServerACL:
		if object, ok := t.ObjectOfList(m.Server, cmp.Or(m.Parent, m.Name)); ok {
			return append(t.guardsOfIdentity(object), unknownClient)
		}
	case ServerClient:
		return []ObjectRef{guard(m.Kind, m.Name)}
	case ServerSchedule:
		return []ObjectRef{guard(m.Kind, m.Name), unknownClient}
	case ServerTask:
		return []ObjectRef{guard(ServerClient, m.Parent), guard(m.Kind, m.Name)}
	case ServerCommandEvent:
		return []ObjectRef{guard(ServerClient, m.Parent)}
	case ServerResult:
		return t.guardsOfResult(m)
	case ServerEvent:
		return t.guardsOfServerRun(m.Server, m.Parent)
	}

	return []ObjectRef{unknownClient}
}

// guardsOfResult applies all lists to a result whose task has gone to another client, since its own may have been
// renamed without a trace.
func (t *Tables) guardsOfResult(result *RemoteObject) []ObjectRef {
	if former, _ := t.FormerClientOf(result); former != nil {
		return append(t.allGuards(), t.guardsOfRemote(former)...)
	}
	return t.guardsOfServerRun(result.Server, result.Parent)
}

// FormerClientOf reports whether a result was made of another client than its task has now. It returns that client if
// the server still lists it.
func (t *Tables) FormerClientOf(result *RemoteObject) (_ *RemoteObject, isFormer bool) {
	task, _ := t.RemoteObject(result.Server, ServerTask, result.Parent)
	present, ok := t.RemoteObject(result.Server, ServerClient, ValueOf(task).Parent)
	if !ok || result.ClientID == "" || result.ClientID == present.Remote {
		return nil, false
	}

	for client := range t.RemoteObjects.By("place", ServerKindKey(result.Server, ServerClient)) {
		if client.Remote == result.ClientID {
			return client, true
		}
	}

	return nil, true
}

// guardsOfNamesake returns the guards of the objects that have the name of one without a server. Older formats go by
// names for all.
func (t *Tables) guardsOfNamesake(m *RemoteObject) []ObjectRef {
	named := func(name string) []ObjectRef {
		var all []ObjectRef
		noun, object, _ := strings.Cut(name, "/")
		s, _ := t.Select(noun, object) // an unknown object has no guards
		for _, o := range s.Objects() {
			all = append(all, t.GuardsOfObject(o)...)
		}

		return all
	}

	client := func(name string) []ObjectRef { // named would be too slow for the tasks of many servers
		all := make([]ObjectRef, 0, 2)
		if own, ok := t.Clients.Find(name); ok {
			all = t.GuardsOf(own)
		}
		return append(all, ObjectRef{Noun: serverClientNoun, ID: name})
	}

	switch m.Kind {
	case ServerACL:
		return append(named(cmp.Or(m.Parent, m.Name)), unknownClient)
	case ServerClient:
		return client(m.Name)
	case ServerSchedule:
		return append(named(ScheduleSchema.Name+"/"+m.Name), unknownClient)
	case ServerTask:
		all := client(m.Parent)
		if own, ok := t.Tasks.Find(m.Name); ok { // its client doesn't count, as it may be another one
			all = append(all, ObjectRef{Noun: TaskSchema.Name, ID: own.ID})
		}
		return all
	case ServerCommandEvent:
		return client(m.Parent)
	case ServerResult, ServerEvent:
		return t.guardsOfServerRun(m.Server, m.Parent)
	}

	return []ObjectRef{unknownClient}
}

// guardsOfServerRun returns the guards of a run of a server. When its task is gone, the client is
// not known, and all access lists apply.
func (t *Tables) guardsOfServerRun(server, task string) []ObjectRef {
	if m, ok := t.RemoteObject(server, ServerTask, task); ok {
		return t.guardsOfRemote(m)
	}
	return append(t.allGuards(), remoteGuard(RemoteObjectID(server, ServerTask, task)))
}
