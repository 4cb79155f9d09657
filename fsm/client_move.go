package fsm

import (
	"cmp"
	"slices"
	"time"

	"bcm/fsm/table"
)

// ClientMove is the latest move of a client between SEP sesam servers. It stays when it is done, because it says
// which clients of that name are the same machine.
type ClientMove struct {
	table.Meta
	Client string        `cbor:"client"` // name
	By     string        `cbor:"by"`
	From   string        `cbor:"from"` // id of the server whose definition is copied
	To     ClientPlace   `cbor:"to"`
	Former []ClientPlace `cbor:"former,omitempty"` // all other servers that have had the client
	Tasks  []MovedTask   `cbor:"tasks,omitempty"`  // the enabled ones

	// Rescue says that nothing backs the client up meanwhile, so its events don't wait for the first backups.
	Rescue  bool              `cbor:"rescue,omitempty"`
	Pools   map[string]string `cbor:"pools,omitempty"`   // as requested; they hold for a repetition that names none
	Objects []DefinedObject   `cbor:"objects,omitempty"` // for the target, until it has them all

	Choices []string `cbor:"choices,omitempty" since:"16"` // as requested; they also hold for a repetition

	Defined  bool   `cbor:"defined,omitempty"`  // the target has the client and its tasks
	Switched bool   `cbor:"switched,omitempty"` // it has all events too, and its definition counts
	Done     bool   `cbor:"done,omitempty"`
	Error    string `cbor:"error,omitempty"` // it stops all steps until a person repeats the command
	Warning  string `cbor:"warning,omitempty"`

	Job     string     `cbor:"job,omitempty"`     // id
	Step    MoveStep   `cbor:"step,omitzero"`     // of the job; empty if that belongs to an earlier plan
	Silence string     `cbor:"silence,omitempty"` // the error of the last job, if its server has not answered
	RetryAt table.Time `cbor:"retry_at,omitempty"`
}

// ClientPlace is a client on one server.
type ClientPlace struct {
	Server string `cbor:"server"` // id
	Remote string `cbor:"remote"` // the client's id there

	// By task: when the cluster has disabled it, or why it could not.
	Stopped map[string]table.Time `cbor:"stopped,omitempty"`
	Errors  map[string]string     `cbor:"errors,omitempty"`

	// Names has the tasks that have another name there. A move knows its tasks by their names on its source.
	Names map[string]string `cbor:"names,omitempty" since:"16"`
}

// NoRemote is the [ClientPlace.Remote] of a client whose name another one has got.
const NoRemote = "gone"

// NameOf returns the name that a task of the move has in this place.
func (p ClientPlace) NameOf(task string) string { return cmp.Or(p.Names[task], task) }

// TaskOf is the inverse of [ClientPlace.NameOf].
func (p ClientPlace) TaskOf(name string) string {
	for task, there := range p.Names {
		if there == name {
			return task
		}
	}

	return name
}

// MovedTask is the progress of one task. Tasks switch one by one, because two servers can split a database's logs.
type MovedTask struct {
	Name   string     `cbor:"name"`
	Pool   string     `cbor:"pool,omitempty"`   // of its first backup
	Since  table.Time `cbor:"since,omitempty"`  // see [Launch.Since]
	Digest []byte     `cbor:"digest,omitempty"` // of the definition that was copied

	BackedUp  bool   `cbor:"backed_up,omitempty"`
	Scheduled bool   `cbor:"scheduled,omitempty"`
	Error     string `cbor:"error,omitempty"`

	UsualBytes   int64  `cbor:"usual,omitempty" since:"16"` // of its full backups so far; 0 accepts any size
	SmallSaveset string `cbor:"small,omitempty" since:"16"` // a first backup that waits for a person

	// Starts has what the new server must show before the old task stops. It is emptied then.
	Starts []TaskStart `cbor:"starts,omitempty" since:"17"`

	// As in [DefinedObject]:
	StartsOutside bool          `cbor:"starts_outside,omitempty" since:"17"`
	Interval      time.Duration `cbor:"interval,omitempty"       since:"17"`
}

// TaskStart says when a server starts a task at one level.
type TaskStart struct {
	Level    Level  `cbor:"level,omitempty"`
	Schedule string `cbor:"schedule"` // its name on the old server
	Times    []byte `cbor:"times"`    // JSON: the members of the schedule that decide when it is due
}

// IsPlausible reports whether the first backup on the new server has a size that lets the old task stop. A much
// smaller one may be of another machine or folder.
func (t *MovedTask) IsPlausible(bytes int64) bool { return bytes >= t.UsualBytes/2 }

// AcceptBackup records that the new server has a full backup that counts.
func (t *MovedTask) AcceptBackup() {
	t.BackedUp = true
	t.Error, t.SmallSaveset = "", ""
}

// MoveStep is one job of a move.
type MoveStep struct {
	Do     MoveAction `cbor:"do"`
	Server string     `cbor:"server,omitempty"` // id
	Task   string     `cbor:"task,omitempty"`
}

// MoveAction is what a [MoveStep] does.
type MoveAction string

// The actions, in their usual order.
const (
	DefineClient MoveAction = "define"
	BackUpTask   MoveAction = "back-up"
	ScheduleTask MoveAction = "schedule"
	StopTask     MoveAction = "stop"
)

// ClientMoveSchema describes the table and its indexes.
var ClientMoveSchema = table.Define(table.Schema[ClientMove]{
	Name:  "moves",
	Since: 15,
	Meta:  func(m *ClientMove) *table.Meta { return &m.Meta },
	Label: func(m *ClientMove) *string { return &m.Client },
	Indexes: []table.Index[ClientMove]{
		table.ByText("open", func(m *ClientMove) *string { return &m.To.Server }, func(m *ClientMove) bool {
			return !m.Done
		}),
		table.ByEach("server", func(m *ClientMove, emit func(string)) {
			for _, p := range m.Places() {
				emit(p.Server)
			}
		}),
	},
	Canonical: func(m *ClientMove) *ClientMove { // versions may word these texts differently
		m = m.Clone()
		m.Error = ""
		for i := range m.Former {
			m.Former[i].Errors = nil
		}

		return m
	},
})

// NewTable returns an empty table for these rows.
func (*ClientMove) NewTable() table.Any { return table.New(ClientMoveSchema) }

// Clone returns a copy whose tasks and places can be changed.
func (m *ClientMove) Clone() *ClientMove {
	c := *m
	c.Tasks, c.Former = slices.Clone(m.Tasks), slices.Clone(m.Former)
	return &c
}

// Places returns the target and the former places.
func (m *ClientMove) Places() []ClientPlace { return append([]ClientPlace{m.To}, m.Former...) }

// Place returns the client's place on a server, or nil.
func (m *ClientMove) Place(server string) *ClientPlace {
	if m.To.Server == server {
		return &m.To
	}
	if i := slices.IndexFunc(m.Former, func(p ClientPlace) bool { return p.Server == server }); i >= 0 {
		return &m.Former[i]
	}

	return nil
}

// Task returns the progress of a task, or nil.
func (m *ClientMove) Task(name string) *MovedTask {
	if i := slices.IndexFunc(m.Tasks, func(t MovedTask) bool { return t.Name == name }); i >= 0 {
		return &m.Tasks[i]
	}
	return nil
}

// TaskOn returns the progress of the task that has a name on a server, or nil. The move may be nil.
func (m *ClientMove) TaskOn(server, name string) *MovedTask {
	if m == nil || m.Place(server) == nil {
		return nil
	}
	return m.Task(m.Place(server).TaskOf(name))
}

// Owner returns the id of the server whose definition of the client counts.
func (m *ClientMove) Owner() string {
	if m.Switched {
		return m.To.Server
	}
	return m.From
}

// HasArrived reports whether the target has backed up and scheduled all tasks.
func (m *ClientMove) HasArrived() bool {
	return m.Switched && !slices.ContainsFunc(m.Tasks, func(t MovedTask) bool { return !t.BackedUp })
}

// MoveOf returns the move of a server's client, or nil. A namesake with another id has none.
func (t *Tables) MoveOf(server, client string) *ClientMove {
	for m := range t.ClientMoves.By(table.NameIndex, client) {
		place := m.Place(server)
		row, isListed := t.RemoteObject(server, ServerClient, client)
		if place != nil && (!isListed || row.IsLost() || row.Remote == place.Remote) {
			return m
		}
	}

	return nil
}

// Owns reports whether a server's definition of a client counts: the client has neither left nor is it only arriving.
func (t *Tables) Owns(server, client string) bool {
	m := t.MoveOf(server, client)
	return m == nil || m.Owner() == server
}

// ClientsLeftOn returns the clients that depend on a server for their next backups, without the server itself.
func (t *Tables) ClientsLeftOn(server string) (left []*RemoteObject) {
	s, ok := t.Servers.Get(server)
	if !ok || t.ReplaysBefore(15) {
		return nil
	}

	for c := range t.RemoteObjects.By("place", ServerKindKey(server, ServerClient)) {
		m := t.MoveOf(server, c.Name)
		isLeaving := m != nil && m.From == server && !m.HasArrived()
		if isLeaving || c.Remote != ServerItself && !s.Retired[c.Name] && (m == nil || m.Owner() == server) {
			left = append(left, c)
		}
	}

	return left
}

func (t *Tables) guardsOfMove(m *ClientMove) []ObjectRef {
	objects := []DefinedObject{{Kind: ServerClient, Name: m.Client}}
	owner := ValueOf(m.Place(m.Owner()))
	for _, task := range m.Tasks {
		objects = append(objects, DefinedObject{Kind: ServerTask, Name: owner.NameOf(task.Name), Parent: m.Client})
	}

	return t.GuardsOfDefined(m.Owner(), objects)
}
