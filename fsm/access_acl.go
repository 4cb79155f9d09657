package fsm

import (
	"slices"
	"strings"

	"bcm/fsm/errcode"
	"bcm/fsm/table"
)

// ACL is the access list of one object. Without a list, everybody who has the right through
// a group may use the object. With one, only the users and groups on it may, and everybody
// whose rank is at least [Unbarred].
type ACL struct {
	Meta              // ID is noun/object
	Noun     string   `cbor:"noun"`   // of the object: clients, tasks, schedules or repositories
	Object   string   `cbor:"object"` // id
	UserIDs  []string `cbor:"users,omitempty"`
	GroupIDs []string `cbor:"groups,omitempty"`
}

// Unbarred is the rank from which on access lists don't apply.
const Unbarred = 80

var acls = table.Define(table.Schema[ACL]{
	Name: "acls",
	Meta: func(a *ACL) *Meta { return &a.Meta },
})

func (*ACL) define() (schema table.AnySchema, commands []kind) {
	return acls, []kind{
		command[PutACL]("acl.put", 1, GroupsWrite, ""),
		command[RemoveACL]("acl.remove", 1, GroupsWrite, ""),
	}
}

// Listable returns the nouns whose objects may have an access list.
func Listable() []string {
	return []string{clients.Name, tasks.Name, schedules.Name, repositories.Name}
}

// NamedObject finds an object that may have an access list by its id or name.
func (t *tables) NamedObject(noun, ref string) (Object, error) {
	if !slices.Contains(Listable(), noun) {
		return Object{Noun: noun}, errcode.NotOneOf("kind", noun, Listable())
	}
	if o, ok := objectIn(t.named(noun), ref); ok {
		return o, nil
	}
	return Object{Noun: noun}, notFound(noun[:len(noun)-1], ref)
}

// ACL returns the access list of an object, if it has one.
func (t *tables) ACL(o Object) (*ACL, bool) { return t.ACLs.Get(o.Noun + "/" + o.ID) }

// BlockingACL returns the first access list of the objects that doesn't include the user, nil when
// there is none.
func (t *tables) BlockingACL(u *User, objects ...Object) *ACL {
	if t.ACLs.Len() == 0 || t.Access(u).Rank >= Unbarred {
		return nil
	}
	for _, o := range objects {
		if a, ok := t.ACL(o); ok && !a.allows(u) {
			return a
		}
	}
	return nil
}

func (a *ACL) allows(u *User) bool {
	return slices.Contains(a.UserIDs, u.ID) || slices.ContainsFunc(u.Groups, func(g string) bool { return slices.Contains(a.GroupIDs, g) })
}

// DeniedBy returns the error for a user who is not on an access list.
func (t *tables) DeniedBy(u *User, a *ACL) error {
	name := a.Object
	if o, err := t.NamedObject(a.Noun, a.Object); err == nil {
		name = o.Name
	}
	return Errorf(Denied, "user %s is not on the access list of %s/%s", u.Name, a.Noun, name)
}

// checkAccess returns an error when an access list of the objects doesn't include the
// author of the entry.
func (tx *Tx) checkAccess(objects ...Object) error {
	if by := tx.user(); by != nil {
		if a := tx.BlockingACL(by, objects...); a != nil {
			return tx.DeniedBy(by, a)
		}
	}
	return nil
}

// PutACL sets the access list of an object and replaces the one that it has.
type PutACL struct {
	Noun    string   `cbor:"noun"`
	Object  string   `cbor:"object"` // id or name
	IfIndex uint64   `cbor:"if_index,omitempty"`
	Users   []string `cbor:"users,omitempty"`  // ids or names
	Groups  []string `cbor:"groups,omitempty"` // ids or names
}

func (c *PutACL) auditObject() (noun, ref string) { return c.Noun, c.Object }

func (c *PutACL) apply(tx *Tx) (string, error) {
	o, err := tx.NamedObject(c.Noun, c.Object)
	if err != nil {
		return "", err
	}
	if err := tx.checkACLChange(o, c.IfIndex); err != nil {
		return "", err
	}
	a := &ACL{Meta: Meta{ID: o.Noun + "/" + o.ID}, Noun: o.Noun, Object: o.ID}
	for _, ref := range c.Users {
		u, ok := tx.Users.Find(ref)
		if !ok {
			return "", invalidField("users", "no user %q", ref)
		}
		a.UserIDs = append(a.UserIDs, u.ID)
	}
	for _, ref := range c.Groups {
		g, ok := tx.Groups.Find(ref)
		if !ok {
			return "", invalidField("groups", "no group %q", ref)
		}
		a.GroupIDs = append(a.GroupIDs, g.ID)
	}
	a.UserIDs, a.GroupIDs = sorted(a.UserIDs), sorted(a.GroupIDs)
	tx.object = Object{Noun: acls.Name, ID: a.ID, Name: o.Name}
	put(tx, tx.ACLs, a)
	return a.ID, nil
}

// checkACLChange returns an error when the author is not on the object's access list, or
// when the list has changed since ifIndex.
func (tx *Tx) checkACLChange(o Object, ifIndex uint64) error {
	if err := tx.checkAccess(o); err != nil {
		return err
	}
	if a, ok := tx.ACL(o); ok {
		return checkUnchanged(&a.Meta, ifIndex)
	}
	if ifIndex != 0 {
		return Errorf(Precondition, "%s/%s has no access list any more; read it again", o.Noun, o.Name)
	}
	return nil
}

// RemoveACL removes the access list of an object, which is then open to everybody who has
// the right through a group.
type RemoveACL struct {
	Noun    string `cbor:"noun"`
	Object  string `cbor:"object"` // id or name
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

func (c *RemoveACL) auditObject() (noun, ref string) { return c.Noun, c.Object }

func (c *RemoveACL) apply(tx *Tx) (string, error) {
	o, err := tx.NamedObject(c.Noun, c.Object)
	if err != nil {
		return "", err
	}
	a, ok := tx.ACL(o)
	if !ok {
		return "", Errorf(NotFound, "%s/%s has no access list", o.Noun, o.Name)
	}
	if err := tx.checkACLChange(o, c.IfIndex); err != nil {
		return "", err
	}
	tx.object = Object{Noun: acls.Name, ID: a.ID, Name: o.Name}
	drop(tx, tx.ACLs, a.ID)
	return a.ID, nil
}

// dropACL drops the access list of an object that is removed.
func (tx *Tx) dropACL(o Object) { drop(tx, tx.ACLs, o.Noun+"/"+o.ID) }

// removeFromACLs takes a removed user or group off all access lists, because a server may
// bring another one with the same id. A list that becomes empty stays, and lets nobody in.
func (tx *Tx) removeFromACLs(id string) {
	is := func(other string) bool { return other == id }
	for _, old := range slices.Collect(tx.ACLs.All()) {
		if slices.Contains(old.UserIDs, id) || slices.Contains(old.GroupIDs, id) {
			a := *old
			a.UserIDs, a.GroupIDs = slices.DeleteFunc(slices.Clone(old.UserIDs), is), slices.DeleteFunc(slices.Clone(old.GroupIDs), is)
			put(tx, tx.ACLs, &a)
		}
	}
}

// GuardsOf returns the objects whose access lists apply to a row of any table; for a
// backup, those are its task, its client and its repository. An access list hides
// everything that reveals something about its object: its jobs, its approvals, its audit
// rows, and what SEP sesam servers have under its name.
func (t *tables) GuardsOf(row any) []Object {
	if m, ok := t.remoteOf(row); ok {
		return t.guardsOfRemote(m)
	}
	switch r := row.(type) {
	case *Repository:
		return t.guardsOfRepository(r.ID)
	case *Client:
		return []Object{{Noun: clients.Name, ID: r.ID}, {Noun: repositories.Name, ID: r.Repository}}
	case *Task:
		return append([]Object{{Noun: tasks.Name, ID: r.ID}}, t.guardsOfClient(r.Client)...)
	case *Schedule:
		return []Object{{Noun: schedules.Name, ID: r.ID}}
	case *Backup:
		if r.Repository == "" { // a server made it
			return t.guardsOfRun(r.Node, r.Task)
		}
		all := append(t.guardsOfClient(r.Client), Object{Noun: repositories.Name, ID: r.Repository})
		if r.Task != "" {
			all = append(all, Object{Noun: tasks.Name, ID: r.Task})
		}
		return all
	case *Job:
		return t.guardsOfJob(r)
	case *Assignment:
		return t.guardsOfClient(r.ID)
	case *ACL:
		return t.Guards(Object{Noun: r.Noun, ID: r.Object})
	case *Approval:
		return t.guardsOfNamed(r.Object)
	case *Event:
		noun, _, _ := strings.Cut(r.Action, ".")
		if r.Action == "server.launch" || r.Result != "" && slices.Contains(guardedNouns(), noun) {
			return t.allGuards() // its text may mention other objects
		}
		return t.guardsOfNamed(r.Object)
	}
	return nil
}

// remoteOf returns the server's object that a row was made from. Lists show such rows among
// the cluster's own.
func (t *tables) remoteOf(row any) (*RemoteObject, bool) {
	switch r := row.(type) {
	case *RemoteObject:
		return r, true
	case *Client:
		return t.RemoteObjects.Get(r.ID)
	case *Task:
		return t.RemoteObjects.Get(r.ID)
	case *Schedule:
		return t.RemoteObjects.Get(r.ID)
	}
	return nil, false
}

// guardsOfRemote returns the guards of the cluster's object with the same name, because
// both are the same to people.
func (t *tables) guardsOfRemote(m *RemoteObject) []Object {
	named := func(name string) []Object {
		if o, err := t.Listed(name); err == nil {
			return t.Guards(o)
		}
		return nil
	}
	switch m.Kind {
	case ServerACL:
		return named(m.Name)
	case ServerClient:
		return named(clients.Name + "/" + m.Name)
	case ServerSchedule:
		return named(schedules.Name + "/" + m.Name)
	case ServerTask:
		all := named(clients.Name + "/" + m.Parent)
		if own, ok := t.Tasks.Find(m.Name); ok { // without its client, which may be another one
			all = append(all, Object{Noun: tasks.Name, ID: own.ID})
		}
		return all
	case ServerResult:
		return t.guardsOfRun(m.Server, m.Parent)
	}
	return nil
}

// guardsOfRun returns the guards of a run of a server. When its task is gone, the client is
// not known, and all access lists apply.
func (t *tables) guardsOfRun(server, task string) []Object {
	if m, ok := t.RemoteObject(server, ServerTask, task); ok {
		return t.guardsOfRemote(m)
	}
	return t.allGuards()
}

// guardedNouns returns the first parts of the names of commands about objects that access
// lists can hide.
func guardedNouns() []string {
	return []string{"acl", "approval", "assignment", "backup", "client", "job", "repository", "schedule", "task"}
}

// Guards returns the objects whose access lists apply to an object that may have one
// itself.
func (t *tables) Guards(o Object) []Object {
	switch o.Noun {
	case clients.Name:
		return t.guardsOfClient(o.ID)
	case repositories.Name:
		return t.guardsOfRepository(o.ID)
	case tasks.Name:
		if row, ok := t.Tasks.Get(o.ID); ok {
			return t.GuardsOf(row)
		}
	}
	return []Object{o}
}

func (t *tables) guardsOfClient(id string) []Object {
	if c, ok := t.Clients.Get(id); ok {
		return t.GuardsOf(c)
	}
	return []Object{{Noun: clients.Name, ID: id}}
}

// guardsOfRepository returns the guards of a repository. A repository with a single client
// is that client's data and has its name, so that the client's list applies, too. A shared
// one is visible to the users of each of its clients.
func (t *tables) guardsOfRepository(id string) []Object {
	all := []Object{{Noun: repositories.Name, ID: id}}
	if t.Clients.Count("repository", id) == 1 {
		all = append(all, t.clientsWithin(id)...)
	}
	return all
}

// clientsWithin returns the clients whose data a repository has. Reading all of the data
// requires access to each of them.
func (t *tables) clientsWithin(repository string) (all []Object) {
	for c := range t.Clients.By("repository", repository) {
		all = append(all, Object{Noun: clients.Name, ID: c.ID})
	}
	return all
}

// GuardsWithin returns the objects whose access lists apply to all data in a repository.
func (t *tables) GuardsWithin(repository string) []Object {
	return append(t.clientsWithin(repository), Object{Noun: repositories.Name, ID: repository})
}

func (t *tables) guardsOfJob(j *Job) []Object {
	if j.Launch != nil {
		return t.guardsOfRun(j.Server, j.Launch.Task)
	}
	if b, ok := t.Backups.Get(j.Backup); ok {
		return t.GuardsOf(b)
	}
	if j.Backup != "" || j.Snapshot != "" { // of one client, which is not known
		return t.GuardsWithin(j.Repository)
	}
	return t.guardsOfRepository(j.Repository)
}

// guardsOfNamed returns the guards of an object that a row mentions. When the object is
// gone, nobody knows whether a list would hide it, and all lists apply.
func (t *tables) guardsOfNamed(o Object) []Object {
	switch o.Noun {
	case clients.Name, tasks.Name, schedules.Name, repositories.Name:
		if found, err := t.NamedObject(o.Noun, o.ID); err == nil && found.ID == o.ID {
			return t.Guards(o)
		}
	case backups.Name:
		if b, ok := t.Backups.Get(o.ID); ok {
			return t.GuardsOf(b)
		}
	case jobs.Name:
		if j, ok := t.Jobs.Get(o.ID); ok {
			return t.GuardsOf(j)
		}
	case approvals.Name:
		if a, ok := t.Approvals.Get(o.ID); ok {
			return t.GuardsOf(a)
		}
	case assignments.Name:
		return t.guardsOfClient(o.ID)
	case acls.Name:
		noun, id, _ := strings.Cut(o.ID, "/")
		return t.guardsOfNamed(Object{Noun: noun, ID: id})
	default:
		return nil
	}
	return t.allGuards()
}

// allGuards returns all objects that have an access list.
func (t *tables) allGuards() (all []Object) {
	for a := range t.ACLs.All() {
		all = append(all, Object{Noun: a.Noun, ID: a.Object})
	}
	return all
}
