package sesamclient

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
	"bcm/fsm/sesamsync"
)

// Inventory has the last known objects of one server, indexed by what they belong to.
type Inventory struct {
	t      *fsm.Tables
	server *fsm.SesamServer
	name   string

	byID     map[key]*fsm.RemoteObject
	byFolded map[key]*fsm.RemoteObject
	byParent map[key][]*fsm.RemoteObject // sorted by name
	lists    map[string][]*fsm.RemoteObject
	pools    []*fsm.RemoteObject
	isGroup  map[string]bool
	zone     string

	unownedLists []*fsm.RemoteObject // of deleted tasks
	lastTaskID   int
}

type key struct {
	kind fsm.RemoteKind
	text string
}

// NewInventory indexes the objects of a server.
func NewInventory(t *fsm.Tables, s *fsm.SesamServer) *Inventory {
	in := &Inventory{
		t:        t,
		server:   s,
		name:     t.NodeName(s.ID),
		byID:     make(map[key]*fsm.RemoteObject),
		byFolded: make(map[key]*fsm.RemoteObject),
		byParent: make(map[key][]*fsm.RemoteObject),
		lists:    make(map[string][]*fsm.RemoteObject),
		isGroup:  make(map[string]bool),
	}

	for _, m := range slices.SortedStableFunc(t.RemoteObjects.By("server", s.ID), byName) {
		if m.Kind != fsm.ServerResult && !m.IsLost() {
			in.add(m)
		}
	}

	return in
}

func byName(a, b *fsm.RemoteObject) int { return strings.Compare(a.Name, b.Name) }

func (in *Inventory) add(m *fsm.RemoteObject) {
	in.byID[key{m.Kind, m.Remote}], in.byFolded[key{m.Kind, fsm.FoldName(m.Name)}] = m, m
	in.byParent[key{m.Kind, m.Parent}] = append(in.byParent[key{m.Kind, m.Parent}], m)

	switch m.Kind {
	case fsm.ServerLocation:
		in.zone = m.Zone
	case fsm.ServerPool:
		in.pools = append(in.pools, m)
	case fsm.ServerTask:
		in.lastTaskID = max(in.lastTaskID, taskID(m))
		for _, group := range m.Facts.Groups {
			in.isGroup[group] = true
		}
	case fsm.ServerACL:
		if strings.HasPrefix(m.Name, fsm.ListKey(fsm.ServerTask, "#")) {
			in.unownedLists = append(in.unownedLists, m)
		}

		keys := m.ListKeys
		if strings.HasPrefix(m.Parent, fsm.ListKey(fsm.ServerLocation, "")) { // its keys don't say how near it is
			keys = []string{m.Parent}
		}

		for _, k := range keys {
			in.lists[k] = append(in.lists[k], m)
		}
	}
}

// find returns the object with a name, or nil.
func (in *Inventory) find(kind fsm.RemoteKind, name string) *fsm.RemoteObject {
	m, ok := in.t.RemoteObject(in.server.ID, kind, name)
	if !ok || m.IsLost() {
		return nil
	}
	return m
}

// isTaken reports whether a new client or task can't have a name. Events can't tell a task from a task group.
func (in *Inventory) isTaken(kind fsm.RemoteKind, name string) bool {
	return in.byFolded[key{kind, fsm.FoldName(name)}] != nil ||
		kind == fsm.ServerTask && (in.isGroup[name] || in.byParent[key{fsm.ServerEvent, name}] != nil)
}

// TasksOf returns the tasks of a client.
func (in *Inventory) TasksOf(client string) []*fsm.RemoteObject {
	return in.byParent[key{fsm.ServerTask, client}]
}

// create returns a new object with a free id. The same purpose gives the same id, also once the object exists.
func (in *Inventory) create(purpose string, o fsm.DefinedObject, doc sesamdoc.Object) fsm.DefinedObject {
	o.Do, o.Doc = fsm.CreateStep, doc.Encode()
	o.Remote = sesamsync.ChooseID(fsm.DeriveID(purpose, string(o.Kind), o.Name), func(id string) bool {
		other := in.byID[key{o.Kind, id}]
		return other != nil && (other.Name != o.Name || o.Kind == fsm.ServerEvent)
	})

	return o
}

// unread returns the lists that a definition needs, but that the server doesn't offer.
func (in *Inventory) unread() []string {
	if in.byParent[key{fsm.ServerLocation, ""}] == nil { // they are reported last, and every server has LOCAL
		return []string{fsm.CanLocations}
	}

	return slices.DeleteFunc([]string{
		fsm.CanClients, fsm.CanTasks, fsm.CanEvents, fsm.CanSchedules,
		fsm.CanLocations, fsm.CanPools, fsm.CanACLs, fsm.CanGroups,
	}, func(list string) bool { return in.server.MissingCapabilities[list] == "" })
}

// poolDays returns for how long a media pool keeps backups.
func (in *Inventory) poolDays(name string) int64 {
	return sesamdoc.Parse(fsm.ValueOf(in.find(fsm.ServerPool, name)).Doc).Number("eol")
}

// describePools lists the media pools for a message.
func (in *Inventory) describePools() string {
	var all []string
	for _, p := range in.pools {
		all = append(all, fmt.Sprintf("%s (%s)", p.Name, fsm.Plural(in.poolDays(p.Name), "day")))
	}
	return cmp.Or(strings.Join(all, ", "), "none")
}

func (in *Inventory) checkPool(field, name string) error {
	if in.find(fsm.ServerPool, name) == nil {
		return fsm.InvalidField(field, "%s has no media pool %q; it has %s", in.name, name, in.describePools())
	}
	return nil
}

// checkWritable returns an error if the server can't take a change now, or too little is known about it.
func (in *Inventory) checkWritable() error {
	if why := WhyUnwritable(in.t, in.server.ID); why != "" {
		return fsm.Errorf(fsm.Conflict, "%s", why)
	}
	if unread := in.unread(); len(unread) > 0 {
		return fsm.Errorf(fsm.Conflict, "the %s of %s have not been read; wait a moment, or see bcm server check %s",
			strings.Join(unread, ", "), in.name, advice.Quote(in.name))
	}

	return nil
}

// WhyUnwritable says why the cluster can't change the clients of a server now. It returns "" if it can.
func WhyUnwritable(t *fsm.Tables, server string) string {
	s, ok := t.Servers.Get(server)
	switch name := t.NodeName(server); {
	case !ok:
		return name + " is no SEP sesam server"
	case s.Disabled:
		return name + " is disabled"
	case !s.Reachable():
		return name + " is not reached"
	case s.Mode != fsm.Managed:
		return name + " is standalone, and bcm changes only managed servers: bcm server mode " + advice.Quote(name) +
			" managed --take-over"
	case sesamsync.InMaintenance(t, s):
		return name + " is in maintenance"
	case sesamsync.HasOldMonitor(t, s) || sendsUnprovenForms(t, s):
		return "the node that connects to " + name + " is too old; upgrade " + t.NodeName(s.Monitor)
	}

	return ""
}

// sendsUnprovenForms reports whether a server's monitoring node would write tasks and events as 0.13.0 did.
func sendsUnprovenForms(t *fsm.Tables, s *fsm.SesamServer) bool {
	n, ok := t.Nodes.Get(s.Monitor)
	return ok && n.Predates(17) && !t.AwaitsFormat(17)
}

// IsReached reports whether the server with an id could be read the last time.
func IsReached(t *fsm.Tables, server string) bool {
	s, ok := t.Servers.Get(server)
	return ok && s.Reachable()
}

// TargetsFor returns the ids of the servers that can take the clients of another now, the least busy first.
func TargetsFor(t *fsm.Tables, source string) (ids []string) {
	for s := range t.Servers.All() {
		n, _ := t.Nodes.Get(s.ID)
		if s.ID != source && n.Mode == fsm.Active && WhyUnwritable(t, s.ID) == "" {
			ids = append(ids, s.ID)
		}
	}

	load := func(id string) int { return t.RemoteObjects.Count("place", fsm.ServerKindKey(id, fsm.ServerTask)) }
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Compare(load(a), load(b)) })

	return ids
}
