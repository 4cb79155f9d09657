package hiding

import (
	"bcm/fsm"
	"bcm/internal/advice"
)

// hiddenIndex has the objects that are hidden from a user.
type hiddenIndex struct {
	lists         []*fsm.ACL      // access lists that don't include the user
	agents        map[string]bool // ids of the nodes of hidden clients
	removedAgents map[string]bool // whether a removed node was an agent, as far as it has been looked up
	names         map[objectName]bool
	maxNameLength int // bytes of the longest name
}

// objectName is the name of an object in the table noun. With an empty noun, it stands for any
// table.
type objectName struct{ noun, name string }

// hidden returns the index. Its cost depends on the number of access lists, not on that of objects,
// unless the user has a limit.
func (f *Filter) hidden() *hiddenIndex {
	if f.index != nil {
		return f.index
	}

	f.index = &hiddenIndex{
		agents:        map[string]bool{},
		removedAgents: map[string]bool{},
		names:         map[objectName]bool{},
	}

	for list := range f.view.ACLs.All() {
		if f.view.BlockingACL(f.user, fsm.ObjectRef{Noun: list.Noun, ID: list.Object}) != nil {
			f.index.lists = append(f.index.lists, list)
			f.addObject(list.Noun, list.Object)
			for _, id := range list.OnServers {
				_, kind := fsm.SplitRemoteID(id)
				f.index.add(kind.Noun(), f.view.RemoteName(id))
				f.index.add(kind.Noun(), f.view.QualifiedName(id))
			}
		}
	}

	if f.scope != nil {
		f.addOutsideScope()
	}

	return f.index
}

// addOutsideScope adds the objects of all clients that the user's limit leaves out.
func (f *Filter) addOutsideScope() {
	v := f.view
	for c := range v.Clients.All() {
		if f.isGuarded(c) {
			f.addClient(c)
		}
	}

	for s := range v.Schedules.All() {
		if f.isGuarded(s) {
			f.index.add(v.Schedules.Name(), s.Name)
		}
	}

	remoteNouns := map[fsm.RemoteKind]string{fsm.ServerClient: v.Clients.Name(), fsm.ServerTask: v.Tasks.Name()}
	for kind, noun := range remoteNouns {
		for m := range v.RemoteObjects.By("kind", string(kind)) {
			if f.isGuarded(m) {
				f.index.add(noun, m.Name)
			}
		}
	}
}

// addObject adds an object with an access list, and all that is hidden with it.
func (f *Filter) addObject(noun, id string) {
	v := f.view
	switch row := Find(v, noun, id).(type) {
	case *fsm.Client:
		f.addClient(row)
	case *fsm.Task:
		f.index.add(noun, row.Name)
	case *fsm.Schedule:
		f.index.add(noun, row.Name)
	case *fsm.Repository:
		f.addRepository(row)
		for c := range v.Clients.By("repository", id) {
			if c.Repository == id {
				f.addClient(c)
			}
		}
	}
}

func (f *Filter) addClient(c *fsm.Client) {
	v := f.view
	f.index.add(v.Clients.Name(), c.Name)

	for t := range v.Tasks.By("client", c.ID) {
		f.index.add(v.Tasks.Name(), t.Name)
	}

	for _, id := range c.Repositories() {
		r, ok := v.Repositories.Get(id)
		if ok && f.isGuarded(r) {
			f.addRepository(r)
		}
	}

	if c.Node != "" {
		f.index.agents[c.Node] = true
		f.index.add(v.Nodes.Name(), fsm.NameOf(v.Tombstones, v.Nodes, c.Node))
	}
}

func (f *Filter) addRepository(r *fsm.Repository) {
	for _, volume := range fsm.AllVolumes(f.view.Tables, r) {
		f.index.add(f.view.Repositories.Name(), volume.Name)
	}
}

func (x *hiddenIndex) add(noun, text string) {
	for _, form := range []string{text, advice.Quote(text)} {
		x.names[objectName{noun, form}] = true
		x.names[objectName{"", form}] = true
		x.maxNameLength = max(x.maxNameLength, len(form))
	}
}
