package fsm

import (
	"slices"
	"time"

	"bcm/fsm/table"
)

// A SEP sesam server owns the definitions of its clients. The cluster keeps a copy, which outlives the server.

// Definition has all that is needed to create a client anew.
type Definition struct {
	Objects []DefinedObject `cbor:"objects"`
	Zone    string          `cbor:"zone,omitempty"`   // of the server
	Unread  []string        `cbor:"unread,omitempty"` // the lists that could not be read
}

// DefinedObject is a client, or an object that it needs.
type DefinedObject struct {
	Kind   RemoteKind `cbor:"kind"`
	Name   string     `cbor:"name"`
	Remote string     `cbor:"remote,omitempty"` // its id on the server
	// the path of a client's location, the client of a task, or the task of an event
	Parent  string         `cbor:"parent,omitempty"`
	Enabled bool           `cbor:"enabled,omitempty"`
	Doc     []byte         `cbor:"doc,omitempty"`     // JSON; in a [Definition], empty if it is not whole
	Entries []DefinedEntry `cbor:"entries,omitempty"` // its own, then those that it inherits

	Do     StepKind `cbor:"do,omitempty"`      // in a job; "" only confirms that the server has the object
	HasRun bool     `cbor:"has_run,omitempty"` // in a removal: the cluster has seen backups of it

	// Of a task:
	UsualBytes int64    `cbor:"usual,omitempty"      since:"16"` // see [FullRun.Usual]
	CopyPools  []string `cbor:"copy_pools,omitempty" since:"16"` // to which its server copies its backups

	// Of a task that has recent successes but no event:
	StartsOutside bool          `cbor:"starts_outside,omitempty" since:"17"`
	Interval      time.Duration `cbor:"interval,omitempty"       since:"17"` // see [RunSummary.Interval]
}

// DefinedEntry is an entry of an access list. In a job, an entry without permissions removes that of its subject.
type DefinedEntry struct {
	Right  ListEntry `cbor:"right"`
	List   string    `cbor:"list,omitempty"`   // name
	Remote string    `cbor:"remote,omitempty"` // id of its subject on the server
	Object string    `cbor:"object,omitempty"` // id of the cluster's user or group that is paired with the subject
	Synced bool      `cbor:"synced,omitempty"` // it comes from a list of the cluster, which every server gets
}

// Of returns the objects of one kind.
func (d Definition) Of(kind RemoteKind) []DefinedObject {
	return slices.DeleteFunc(slices.Clone(d.Objects), func(o DefinedObject) bool { return o.Kind != kind })
}

// Find returns the object with a kind and a name, or nil.
func (d Definition) Find(kind RemoteKind, name string) *DefinedObject {
	i := slices.IndexFunc(d.Objects, func(o DefinedObject) bool { return o.Kind == kind && o.Name == name })
	if i < 0 {
		return nil
	}
	return &d.Objects[i]
}

// EventsOf returns the events of a task.
func (d Definition) EventsOf(task string) []DefinedObject {
	return slices.DeleteFunc(d.Of(ServerEvent), func(e DefinedObject) bool { return e.Parent != task })
}

// WithoutTasks returns a copy without some tasks and their events.
func (d Definition) WithoutTasks(leavesOut func(task string) bool) Definition {
	d.Objects = slices.DeleteFunc(slices.Clone(d.Objects), func(o DefinedObject) bool {
		return o.Kind == ServerTask && leavesOut(o.Name) || o.Kind == ServerEvent && leavesOut(o.Parent)
	})
	return d
}

// WithTasksOf returns a copy that also has the other tasks of a second definition, with all that they need.
func (d Definition) WithTasksOf(other Definition) Definition {
	other = other.WithoutTasks(func(task string) bool { return d.Find(ServerTask, task) != nil })
	d.Objects = slices.Clone(d.Objects)

	for _, o := range other.Objects {
		if o.Kind == ServerEvent || o.Kind != ServerLocation && d.Find(o.Kind, o.Name) == nil {
			d.Objects = append(d.Objects, o)
		}
	}

	return d
}

// KeptClient is the definition of a client that its server no longer lists, or of those of its tasks that it doesn't.
type KeptClient struct {
	table.Meta        // ID is that of the client's [RemoteObject]
	Server     string `cbor:"server"` // id
	Name       string `cbor:"name"`
	Definition

	// Lost says that probably nobody has meant to delete it. It then stays until it is moved or retired.
	Lost bool `cbor:"lost,omitempty"`
}

// KeepDefinitions is how long a deleted client or task is kept.
const KeepDefinitions = 30 * Day

// KeptClientSchema describes the table and its indexes.
var KeptClientSchema = table.Define(table.Schema[KeptClient]{
	Name:  "kept-clients",
	Since: 15,
	Meta:  func(k *KeptClient) *table.Meta { return &k.Meta },
	Indexes: []table.Index[KeptClient]{
		table.ByText("server", func(k *KeptClient) *string { return &k.Server }, nil),
	},
})

// NewTable returns an empty table for these rows.
func (*KeptClient) NewTable() table.Any { return table.New(KeptClientSchema) }

// LostState is the [Observed.State] of a lost client. Its row stays, so that lists show it as unprotected.
const LostState = "lost"

// IsLost reports whether the object is a client that its server has lost.
func (m *RemoteObject) IsLost() bool { return m.State == LostState }

// ServerItself is the id of the client that stands for a server's own host.
const ServerItself = "0"

// GuardsOfDefined returns the guards of the clients and tasks among some objects of a server.
func (t *Tables) GuardsOfDefined(server string, objects []DefinedObject) (all []ObjectRef) {
	for _, o := range objects {
		if o.Kind == ServerClient || o.Kind == ServerTask {
			m := &RemoteObject{Server: server, Kind: o.Kind, Observed: Observed{Name: o.Name, Parent: o.Parent}}
			m.ID = RemoteObjectID(server, o.Kind, o.Name)
			all = append(all, t.guardsOfRemote(m)...)
		}
	}

	return all
}
