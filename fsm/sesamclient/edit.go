package sesamclient

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
)

// Edit is a person's change of one client or task. Absent fields stay as they are.
type Edit struct {
	Do      fsm.StepKind   `cbor:"do"`
	Kind    fsm.RemoteKind `cbor:"kind"`
	Name    string         `cbor:"name"`
	Enabled *bool          `cbor:"enabled,omitempty"`

	Location *string `cbor:"location,omitempty"` // of a client: a path

	// Of a task:
	Client   string     `cbor:"client,omitempty"` // only of a new one
	Source   *string    `cbor:"source,omitempty"`
	Schedule *string    `cbor:"schedule,omitempty"` // "" removes its events
	Level    *fsm.Level `cbor:"level,omitempty"`
	Pool     *string    `cbor:"pool,omitempty"`
}

// Change is the job for an [Edit].
type Change struct {
	Objects []fsm.DefinedObject
	Uses    []*fsm.RemoteObject // the author needs access to these
	Loss    string              // says how it shortens a retention; usually ""

	*Edit
	in      *Inventory
	purpose string
}

// PlanEdit returns the change that carries out an edit. id is that of its job.
func (in *Inventory) PlanEdit(id string, e *Edit) (*Change, error) {
	c := &Change{Edit: e, in: in, purpose: id}
	m := in.find(e.Kind, e.Name)
	lost, _ := in.t.KeptClients.Get(fsm.RemoteObjectID(in.server.ID, e.Kind, e.Name))

	switch err := in.checkWritable(); {
	case err != nil:
		return c, err
	case m == nil && fsm.ValueOf(lost).Lost:
		return c, fsm.Errorf(fsm.Conflict, "%s has lost the client %s; bring it back with bcm server move, "+
			"or retire it", in.name, e.Name)
	case e.Do == fsm.CreateStep && in.isTaken(e.Kind, e.Name):
		return c, fsm.TakenField("name", "the %s name %s is in use on %s", e.Kind, e.Name, in.name)
	case e.Do == fsm.CreateStep:
		if err := cmp.Or(fsm.CheckName(e.Name), fsm.CheckUnambiguous(e.Name)); err != nil {
			return c, err
		}
	case m == nil:
		return c, fsm.MissingObject(string(e.Kind), e.Name)
	default:
		c.Uses = append(c.Uses, m)
	}

	if e.Kind == fsm.ServerTask {
		return c, c.editTask(m)
	}

	c.Uses = append(c.Uses, in.TasksOf(e.Name)...)
	if e.Do == fsm.RemoveStep {
		return c, c.removeClient(m)
	}

	return c, c.editClient(m)
}

// add adds the edited object. m is nil if it is new.
func (c *Change) add(m *fsm.RemoteObject, parent string, doc sesamdoc.Object) {
	o := c.in.create(c.purpose, fsm.DefinedObject{Kind: c.Kind, Name: c.Name, Parent: parent}, doc)
	if m != nil {
		o.Do, o.Remote = c.Do, m.Remote
		o.HasRun = c.Do == fsm.RemoveStep && c.in.hasRun(m)
		if id := taskID(m); id != 0 { // for its list, also if a repeated removal finds the task gone
			o.Remote = strconv.Itoa(id)
		}
	}

	c.Objects = append(c.Objects, o)
}

// hasRun reports whether the cluster has seen a run of a task or a client.
func (in *Inventory) hasRun(m *fsm.RemoteObject) bool {
	if m.Kind == fsm.ServerTask {
		return m.State != "" || fsm.ValueOf(m.Runs).FirstAt != 0
	}

	for month := range in.t.History.All() {
		if month.Client == m.ID {
			return true
		}
	}

	return slices.ContainsFunc(in.TasksOf(m.Name), in.hasRun)
}

func (c *Change) editClient(m *fsm.RemoteObject) error {
	doc, location := sesamdoc.Object{}, strings.Trim(fsm.ValueOf(c.Location), "/")
	if c.Enabled != nil {
		doc["permit"] = *c.Enabled
	}
	if location == "" && (m == nil || c.Location != nil) {
		location = fsm.ValueOf(c.in.byID[key{fsm.ServerLocation, "0"}]).Name
	}

	for _, path := range pathsTo(location) {
		if there := c.in.find(fsm.ServerLocation, path); there != nil {
			c.Uses = append(c.Uses, there)
		} else if alike := c.in.byFolded[key{fsm.ServerLocation, fsm.FoldName(path)}]; alike != nil {
			return fsm.InvalidField("location", "%s spells it %s", c.in.name, alike.Name)
		} else if fsm.CheckName(path[strings.LastIndex(path, "/")+1:]) != nil {
			return fsm.InvalidField("location", "%q is no path such as GERMANY/MUC", location)
		}
	}

	c.Objects = c.in.newLocations(location)
	c.add(m, location, doc)

	if m != nil && location != "" {
		return c.keepDenials(m, &c.Objects[len(c.Objects)-1])
	}

	return nil
}

// keepDenials refuses a location that would end a denial which a client inherits.
func (c *Change) keepDenials(m *fsm.RemoteObject, moved *fsm.DefinedObject) error {
	before, after := *moved, c.in.entriesOf(*moved)
	before.Parent = LocationOf(c.in.t, m)

	for _, e := range c.in.entriesOf(before) {
		if mayDeny(e) && !slices.ContainsFunc(after, func(a fsm.DefinedEntry) bool { return a.Right == e.Right }) {
			return fsm.Errorf(fsm.Conflict, "the location %s denies %s, and %s doesn't; change the location on the "+
				"server, or add that denial to the client there", before.Parent, subjectText(e), moved.Parent)
		}
	}

	return nil
}

// removeClient lets the job disable the tasks of a client that has savesets.
func (c *Change) removeClient(m *fsm.RemoteObject) error {
	tasks := c.in.TasksOf(m.Name)
	c.add(m, "", nil)

	switch move := c.in.t.MoveOf(m.Server, m.Name); {
	case m.Remote == fsm.ServerItself:
		return fsm.Errorf(fsm.Conflict, "client %s is the server's own host", m.Name)
	case move != nil && !move.Switched:
		return stillMoving(m.Name)
	case c.Objects[0].HasRun:
	case len(tasks) > 0:
		return fsm.Errorf(fsm.Conflict, "client %s has %s; remove them first", m.Name, fsm.Plural(len(tasks), "task"))
	case c.in.byParent[key{fsm.ServerCommandEvent, m.Name}] != nil:
		return fsm.Errorf(fsm.Conflict, "client %s has command events; remove them on the server first", m.Name)
	}

	return nil
}

func stillMoving(client string) error {
	return fsm.Errorf(fsm.Conflict, "client %s is moving; finish the move, or move it back first", client)
}

func (c *Change) editTask(m *fsm.RemoteObject) error {
	client := c.in.find(fsm.ServerClient, cmp.Or(fsm.ValueOf(m).Parent, c.Client))
	switch move := c.in.t.MoveOf(c.in.server.ID, fsm.ValueOf(client).Name); {
	case client == nil:
		return fsm.InvalidField("client", "%s doesn't list the task's client", c.in.name)
	case m == nil && !c.in.t.Owns(client.Server, client.Name):
		return fsm.InvalidField("client", "%s is responsible for %s; add the task there",
			c.in.t.NodeName(move.Owner()), client.Name)
	case c.Do != fsm.ChangeStep && move != nil && !move.Switched && move.From == client.Server:
		return stillMoving(client.Name) // the move would leave a new task behind, and bring a removed one back
	}

	doc := sesamdoc.Object{}
	if c.Enabled != nil {
		doc["exec"] = *c.Enabled
	}
	if c.Source != nil {
		doc["source"] = *c.Source
	}

	c.Uses, c.Objects = append(c.Uses, client), []fsm.DefinedObject{reference(client)}
	c.add(m, client.Name, doc)
	if c.Schedule == nil && c.Level == nil && c.Pool == nil {
		return nil
	}
	if m == nil {
		return c.editEvents(nil)
	}

	return c.editEvents(EventsOf(c.in.t, m))
}
