package fsm

import (
	"slices"
	"strings"
)

// NamedObject finds an object that may have an access list by its id or name.
func (t *Tables) NamedObject(noun, ref string) (ObjectRef, error) {
	if !slices.Contains(ACLNouns(), noun) {
		return ObjectRef{Noun: noun}, NotOneOf("kind", noun, ACLNouns())
	}

	o, ok := ObjectIn(t.TableNamed(noun), ref)
	isVolume := noun == RepositorySchema.Name && t.WholeRepository(o.ID) != o.ID
	if ok && !isVolume { // the lists of a repository apply to its volumes
		return o, nil
	}

	return ObjectRef{Noun: noun}, MissingObject(noun[:len(noun)-1], ref)
}

// ACL returns the access list of an object, if it has one.
func (t *Tables) ACL(o ObjectRef) (*ACL, bool) {
	for a := range t.ACLs.By("covers", o.ID) {
		if a.Noun == o.Noun {
			return a, true
		}
	}

	return t.ACLs.Get(o.Noun + "/" + o.ID)
}

// BlockingACL returns the first access list of the objects that doesn't include the user, nil when
// there is none.
func (t *Tables) BlockingACL(u *User, objects ...ObjectRef) *ACL {
	if t.ACLs.Len() == 0 {
		return nil
	}

	access := t.Access(u)
	if access.Rank >= ACLExemptRank {
		return nil
	}

	for _, o := range objects {
		a, ok := t.ACLs.Get(o.Noun + "/" + o.ID)
		if ok && !a.Includes(u.ID, access.Groups) {
			return a
		}

		for a := range t.ACLs.By("covers", o.ID) {
			if !a.Includes(u.ID, access.Groups) {
				return a
			}
		}
	}

	return nil
}

// DeniedBy returns the error for a user who is not on an access list.
func (t *Tables) DeniedBy(u *User, a *ACL) error {
	return Errorf(Denied, "user %s is not on the access list of %s/%s", u.Name, a.Noun, t.ListedObject(a))
}

// OutOfScope returns the error for an object that belongs to none of a limited user's clients.
func OutOfScope(u *User) error {
	return Errorf(Denied, "user %s has this right only for some clients, and this belongs to none of them", u.Name)
}

// CheckAccessOf returns an error when the objects are outside of a user's scope, or one of their access lists
// doesn't include the user, or a server's list denies one of them.
func (t *Tables) CheckAccessOf(u *User, objects ...ObjectRef) error {
	if !t.InScope(t.Access(u).Scope(), objects...) {
		return OutOfScope(u)
	}
	if a := t.BlockingACL(u, objects...); a != nil {
		return t.DeniedBy(u, a)
	}

	return t.CheckDenials(u, objects...)
}

// CheckAccess is [Tables.CheckAccessOf] for the author of the entry.
func (tx *Tx) CheckAccess(objects ...ObjectRef) error {
	if by := tx.AuthorUser(); by != nil {
		return tx.CheckAccessOf(by, objects...)
	}

	return nil
}

// DropACL drops the access list of an object that is removed. The servers' objects that it covers keep it.
func (tx *Tx) DropACL(o ObjectRef) {
	old, ok := tx.ACLs.Get(o.Noun + "/" + o.ID)
	if !ok {
		return
	}

	Drop(tx, tx.ACLs, old.ID)
	if KindOf(old.Noun).TakesLists() {
		tx.GiveListToServers(*old)
	}
}

// GuardsOf returns the objects whose access lists apply to a row of any table; for a
// backup, those are its task, its client and its repository. An access list hides
// everything that reveals something about its object: its jobs, its approvals, its audit
// rows, and the objects of SEP sesam servers that it covers.
func (t *Tables) GuardsOf(row any) []ObjectRef {
	if m, ok := t.remoteObjectOf(row); ok {
		return t.guardsOfRemote(m)
	}

	switch r := row.(type) {
	case *Repository:
		return t.guardsOfRepository(r.ID)
	case *Client:
		return []ObjectRef{
			{Noun: ClientSchema.Name, ID: r.ID},
			{Noun: RepositorySchema.Name, ID: r.Repository},
		}
	case *Task:
		return append([]ObjectRef{{Noun: TaskSchema.Name, ID: r.ID}}, t.guardsOfClient(r.Client)...)
	case *Schedule:
		return []ObjectRef{{Noun: ScheduleSchema.Name, ID: r.ID}}
	case *Backup:
		return t.guardsOfBackup(r)
	case *Job:
		return t.guardsOfJob(r)
	case *Assignment:
		return t.guardsOfClient(r.ID)
	case *ClientMove:
		return t.guardsOfMove(r)
	case *KeptClient:
		return t.GuardsOfDefined(r.Server, r.Objects)
	case *ACL:
		return t.GuardsOfObject(ObjectRef{Noun: r.Noun, ID: r.Object})
	case *Approval:
		return t.guardsOfMentioned(r.Object)
	case *Event:
		noun, _, _ := strings.Cut(r.Action, ".")
		refusedGuarded := r.Result != "" && slices.Contains(guardedNouns(), noun)
		if r.Action == "server.launch" || refusedGuarded {
			return t.allGuards() // the row's text may mention other objects
		}
		return t.guardsOfMentioned(r.Object)
	}

	return nil
}

// guardedNouns returns the first parts of the names of commands about objects that access
// lists can hide.
func guardedNouns() []string {
	return []string{"acl", "approval", "assignment", "backup", "client", "job", "repository", "schedule", "task"}
}

// GuardsOfObject returns the objects whose access lists apply to an object that may have one
// itself.
func (t *Tables) GuardsOfObject(o ObjectRef) []ObjectRef {
	m, ok := t.RemoteObjects.Get(o.ID)
	if ok && !t.ReplaysBefore(16) {
		return t.guardsOfIdentity(m)
	}

	switch o.Noun {
	case ClientSchema.Name:
		return t.guardsOfClient(o.ID)
	case RepositorySchema.Name:
		return t.guardsOfRepository(o.ID)
	case TaskSchema.Name:
		if row, ok := t.Tasks.Get(o.ID); ok {
			return t.GuardsOf(row)
		}
	}

	return []ObjectRef{o}
}

func (t *Tables) guardsOfBackup(b *Backup) []ObjectRef {
	if b.Repository == "" { // a SEP sesam server made the backup
		result, ok := t.RemoteObjects.Get(b.ID)
		if ok && !t.ReplaysBefore(16) {
			return t.guardsOfResult(result)
		}
		return t.guardsOfServerRun(b.Node, b.Task)
	}

	all := append(t.guardsOfClient(b.Client), ObjectRef{Noun: RepositorySchema.Name, ID: b.Repository})
	if b.Task != "" {
		all = append(all, ObjectRef{Noun: TaskSchema.Name, ID: b.Task})
	}
	if b.IsUndo {
		all = append(all, t.guardsOfUndo(b)...)
	}
	if len(b.Escapes()) > 0 {
		all = append(all, unknownClient)
	}

	return all
}

func (t *Tables) guardsOfClient(id string) []ObjectRef {
	if c, ok := t.Clients.Get(id); ok {
		return t.GuardsOf(c)
	}
	return []ObjectRef{{Noun: ClientSchema.Name, ID: id}}
}

// guardsOfRepository returns the guards of a repository. A repository with a single client
// is that client's data and has its name, so that the client's list applies, too. A shared
// one is visible to the users of each of its clients.
func (t *Tables) guardsOfRepository(id string) []ObjectRef {
	id = t.WholeRepository(id)
	all := []ObjectRef{{Noun: RepositorySchema.Name, ID: id}}
	if t.Clients.Count("repository", id) == 1 {
		all = append(all, t.clientsOfRepository(id)...)
	}
	return all
}

// clientsOfRepository returns the clients whose data a repository has. Reading all of the data
// requires access to each of them.
func (t *Tables) clientsOfRepository(repository string) (all []ObjectRef) {
	for c := range t.Clients.By("repository", repository) {
		all = append(all, ObjectRef{Noun: ClientSchema.Name, ID: c.ID})
	}
	return all
}

// GuardsOfAllData returns the objects whose access lists apply to all data in a repository.
func (t *Tables) GuardsOfAllData(repository string) []ObjectRef {
	repository = t.WholeRepository(repository)
	return append(t.clientsOfRepository(repository), ObjectRef{Noun: RepositorySchema.Name, ID: repository})
}

func (t *Tables) guardsOfJob(j *Job) []ObjectRef {
	m, isStep := t.ClientMoves.Get(j.Move)
	if isStep && j.Kind == ChangeJob {
		return append(t.guardsOfMove(m), t.GuardsOfDefined(j.Server, j.Objects)...)
	}
	if j.Kind == ChangeJob {
		return t.GuardsOfDefined(j.Server, j.Objects)
	}
	if j.Launch != nil {
		return t.guardsOfServerRun(j.Server, j.Launch.Task)
	}
	if b, ok := t.Backups.Get(j.Backup); ok {
		return t.GuardsOf(b)
	}
	if j.Backup != "" || j.Snapshot != "" { // the data belongs to one client, which is not known
		return t.GuardsOfAllData(j.Repository)
	}

	return t.guardsOfRepository(j.Repository)
}

// guardsOfMentioned returns the guards of an object that a row mentions. When the object is
// gone, nobody knows whether a list would hide it, and all lists apply.
func (t *Tables) guardsOfMentioned(o ObjectRef) []ObjectRef {
	if o.Noun == RepositorySchema.Name {
		o.ID = t.WholeRepository(o.ID)
	}

	switch o.Noun {
	case ClientSchema.Name, TaskSchema.Name, ScheduleSchema.Name, RepositorySchema.Name:
		found, err := t.NamedObject(o.Noun, o.ID)
		if err == nil && found.ID == o.ID {
			return t.GuardsOfObject(o)
		}
	case BackupSchema.Name:
		if b, ok := t.Backups.Get(o.ID); ok {
			return t.GuardsOf(b)
		}
	case JobSchema.Name:
		if j, ok := t.Jobs.Get(o.ID); ok {
			return t.GuardsOf(j)
		}
	case ApprovalSchema.Name:
		if a, ok := t.Approvals.Get(o.ID); ok {
			return t.GuardsOf(a)
		}
	case AssignmentSchema.Name:
		return t.guardsOfClient(o.ID)
	case ACLSchema.Name:
		noun, id, _ := strings.Cut(o.ID, "/")
		return t.guardsOfMentioned(ObjectRef{Noun: noun, ID: id})
	default:
		return nil
	}

	return append(t.allGuards(), remoteGuard(o.ID))
}

// allGuards returns the guards of data that may belong to any object.
func (t *Tables) allGuards() (all []ObjectRef) {
	for a := range t.ACLs.All() {
		all = append(all, ObjectRef{Noun: a.Noun, ID: a.Object})
	}
	return append(all, unknownClient)
}
