package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/fsm"
	"bcm/fsm/sesamclient"
	"bcm/fsm/sesamdoc"
)

// EditRemote queues a job that adds, changes or removes a client or a task of a managed server.
type EditRemote struct {
	ID      string `cbor:"id"`     // of the job
	Server  string `cbor:"server"` // id
	IfIndex uint64 `cbor:"if_index,omitempty"`
	sesamclient.Edit

	MaxAge *time.Duration `cbor:"max_age,omitempty"` // see [AnnotateRemote]
}

// AuditObject names the object of a refusal.
func (c *EditRemote) AuditObject() (noun, ref string) {
	return c.Kind.Noun(), fsm.RemoteObjectID(c.Server, c.Kind, c.Name)
}

func (c *EditRemote) plan(tx *fsm.Tx) (*sesamclient.Change, error) {
	s, ok := tx.Servers.Get(c.Server)
	if !ok {
		return &sesamclient.Change{}, fsm.InvalidField("server", "%s", sesamclient.WhyUnwritable(tx.Tables, c.Server))
	}
	return sesamclient.NewInventory(tx.Tables, s).PlanEdit(c.ID, &c.Edit)
}

// Apply refuses an object that another job is changing.
func (c *EditRemote) Apply(tx *fsm.Tx) (string, error) {
	noun, id := c.AuditObject()
	tx.SetObject(noun, id, tx.NodeName(c.Server)+"/"+c.Name)

	change, err := c.plan(tx)
	if err = cmp.Or(c.checkAccess(tx, change), err, fsm.CheckNewID(tx.Jobs, "job", c.ID)); err != nil {
		return "", err
	}

	for j := range tx.Jobs.By("change", c.Server) {
		if fsm.ValueOf(fsm.Definition{Objects: j.Objects}.Find(c.Kind, c.Name)).Do != "" {
			return "", fsm.Errorf(fsm.Conflict, "job %s is changing %s %s; wait for its end", j.ID, c.Kind, c.Name)
		}
	}

	if c.Do == fsm.CreateStep && tx.Pairings.Has(id) {
		forgetPredecessor(tx, c.Server, c.Kind, c.Name)
	}

	if c.MaxAge != nil {
		if err := (&fsm.TaskOptions{MaxAge: *c.MaxAge}).Check(); err != nil {
			return "", err
		}
		changeServerRow(tx, c.Server, func(s *fsm.SesamServer) {
			s.MaxAges = fsm.WithEntry(s.MaxAges, c.Name, *c.MaxAge)
		})
	}

	j := &fsm.Job{Kind: fsm.ChangeJob, By: tx.By, Server: c.Server}
	j.ID, j.Status = c.ID, fsm.Queued
	j.Objects = change.Objects
	fsm.Put(tx, tx.Jobs, j)
	tx.Detail = c.describe()
	tx.NoteOutsideLoss(change.Loss)

	return c.ID, nil
}

func (c *EditRemote) checkAccess(tx *fsm.Tx, change *sesamclient.Change) error {
	var guards []fsm.ObjectRef
	o, err := tx.NamedObject(c.Kind.Noun(), c.Name)
	if err == nil && !hasIdentities(tx) { // its list also covers a new namesake
		guards = tx.GuardsOfObject(o)
	}

	// A plan that has failed may not use these two yet, but its error names them.
	m, _ := tx.RemoteObject(c.Server, c.Kind, c.Name)
	client, _ := tx.RemoteObject(c.Server, fsm.ServerClient, c.Client)
	for _, used := range append(change.Uses, m, client) {
		if used != nil {
			guards = append(guards, tx.GuardsOf(used)...)
		}
	}

	return cmp.Or(tx.CheckAccess(guards...), fsm.CheckUnchanged(new(fsm.ValueOf(m).Meta), c.IfIndex))
}

func (c *EditRemote) describe() string {
	return strings.Join(slices.Concat([]string{string(c.Do)},
		describeField("enabled", c.Enabled), describeField("location", c.Location), describeField("source", c.Source),
		describeField("schedule", c.Schedule), describeField("level", c.Level), describeField("pool", c.Pool),
		describeField("max_age", c.MaxAge)), "; ")
}

func describeField[T any](name string, value *T) []string {
	if value == nil {
		return nil
	}
	return []string{name + ": " + cmp.Or(fmt.Sprint(*value), "none")}
}

// changeHandler ends jobs of the kind [fsm.ChangeJob].
type changeHandler struct{ baseHandler }

// record retires a client or task that was disabled in place of a removal. A new or enabled one is not retired.
func (changeHandler) record(tx *fsm.Tx, j *fsm.Job, o *fsm.Outcome) {
	j.Answered, j.Objects = o.AllTried, slices.Clone(j.Objects)
	for i, object := range j.Objects {
		j.Objects[i].Doc, j.Objects[i].Entries = nil, nil
		doc := sesamdoc.Parse(object.Doc)
		isWanted := object.Do == fsm.CreateStep || doc.Bool("permit", false) || doc.Bool("exec", false)
		stays := object.Do == fsm.RemoveStep && j.Status == fsm.Warning

		switch {
		case !hasSucceeded(j) || !isWanted && !stays:
		case object.Kind == fsm.ServerClient && j.Move == "":
			setRetired(tx, j.Server, object.Name, stays)
		case object.Kind == fsm.ServerTask:
			setRetired(tx, j.Server, fsm.ListKey(object.Kind, object.Name), stays)
			if isWanted && j.Move == "" && tx.Owns(j.Server, object.Parent) {
				setRetired(tx, j.Server, object.Parent, false)
			}
		}
	}
}

func setRetired(tx *fsm.Tx, server, key string, retired bool) {
	if s, _ := tx.Servers.Get(server); fsm.ValueOf(s).Retired[key] != retired {
		changeServerRow(tx, server, func(s *fsm.SesamServer) { s.Retired = fsm.WithEntry(s.Retired, key, retired) })
	}
}

// changeServerRow changes a server, unless it was removed.
func changeServerRow(tx *fsm.Tx, id string, change func(*fsm.SesamServer)) {
	if old, ok := tx.Servers.Get(id); ok {
		s := *old
		change(&s)
		fsm.Put(tx, tx.Servers, &s)
	}
}
