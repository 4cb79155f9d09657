package fsm

import (
	"encoding/binary"
	"encoding/hex"
	"io"
	"reflect"
	"slices"

	"bcm/fsm/table"
)

// tables is the whole state, and the list of all nouns. The order of its fields is that of
// snapshots and digests: a new table comes last.
type tables struct {
	Settings         Table[Setting]
	Nodes            Table[Node]
	Groups           Table[Group]
	Users            Table[User]
	Tokens           Table[Token]
	Certificates     Table[Certificate]
	Repositories     Table[Repository]
	Clients          Table[Client]
	Schedules        Table[Schedule]
	Tasks            Table[Task]
	Assignments      Table[Assignment]
	Backups          Table[Backup]
	Jobs             Table[Job]
	RepositoryCopies Table[RepositoryCopy]
	Warnings         Table[Warnings]
	ACLs             Table[ACL]
	Credentials      Table[Credential]
	Resolutions      Table[Resolution]
	Approvals        Table[Approval]
	Servers          Table[SesamServer]
	RemoteObjects    Table[RemoteObject]
	Passwords        Table[Password]
	Events           Table[Event]
	Requests         Table[storedAnswer]
	Pieces           Table[Piece]
	WarningLists     Table[WarningList]
	Receivers        Table[Receiver]
	Notifications    Table[Notification]
	KnownAlerts      Table[KnownAlert]
	Usages           Table[Usage]
	Tombstones       Table[Tombstone]
}

// noun is the type of a row, which defines its noun in the noun's own file.
type noun interface {
	// define returns the [table.Schema], and the commands that change the noun. The commands
	// are listed while the program starts, when the schema may not exist yet.
	define() (schema table.AnySchema, commands []kind)
}

// list returns all tables in the order in which snapshots and digests have them.
func (t *tables) list() []table.Any {
	fields := reflect.ValueOf(t).Elem()
	all := make([]table.Any, fields.NumField())
	for i := range all {
		all[i] = fields.Field(i).Interface().(table.Any)
	}
	return all
}

// named returns the table of a noun, nil when there is none.
func (t *tables) named(noun string) table.Any {
	for _, each := range t.list() {
		if each.Name() == noun {
			return each
		}
	}
	return nil
}

// stored returns the tables that the active version of the formats has.
func (t *tables) stored() []table.Any {
	active := t.Version()
	return slices.DeleteFunc(t.list(), func(t table.Any) bool { return t.IntroducedIn() > active })
}

// nouns returns an empty row of each table, in the order of [tables.list].
func nouns() (all []noun) {
	for field := range reflect.TypeFor[tables]().Fields() {
		all = append(all, table.NewRow(field.Type).(noun))
	}

	return all
}

// set replaces the table at a position of [tables.list].
func (t *tables) set(position int, to table.Any) {
	to.AssignTo(reflect.ValueOf(t).Elem().Field(position).Addr().Interface())
}

func newTables() *tables {
	t := new(tables)
	for i, each := range nouns() {
		schema, _ := each.define()
		t.set(i, schema.NewTable())
	}

	return t
}

// snapshot returns the state as it is now. It shares the tables that have not changed
// since the last snapshot.
func (t *tables) snapshot(last *tables) *tables {
	now, before := *last, last.list()
	for i, each := range t.list() {
		if snapshot := each.SnapshotAfter(before[i]); snapshot != before[i] {
			now.set(i, snapshot)
		}
	}

	return &now
}

// View is the state at one index. It never changes. It may be kept for any time, but keeps
// the memory of its rows in use.
type View struct {
	Index uint64 // the last entry it contains
	Term  uint64 // raft's term of that entry, 0 when it came from a snapshot
	At    Time   // the time of that entry
	*tables
	next  chan struct{}
	diffs *diffCache // nil in a view that was read from a file
}

// Stale returns a channel that is closed when there is a newer state.
func (v *View) Stale() <-chan struct{} { return v.next }

// Digest identifies the state: it is equal on all replicas at one index, and different for
// different states. Texts for people, such as those of errors, do not count, because
// managers with different programs may word them differently.
func (v *View) Digest() string {
	var b []byte
	for _, t := range v.stored() {
		s := t.Sum()
		for _, n := range s {
			b = binary.BigEndian.AppendUint64(b, n)
		}
	}
	return hex.EncodeToString(digest(b))
}

// WriteSnapshot writes the view in a form that [ReadSnapshot] reads. Equal states give
// equal bytes.
func (v *View) WriteSnapshot(w io.Writer) error {
	return table.WriteSnapshot(w, table.Header{Version: v.Version(), Index: v.Index, At: v.At}, v.stored())
}

// ReadSnapshot reads and verifies a snapshot. The view serves inspection and restoring; no
// newer one follows it.
func ReadSnapshot(r io.Reader) (*View, error) {
	t := newTables()
	head, err := table.ReadSnapshot(r, Version, t.list())
	if err != nil {
		return nil, err
	}
	return &View{Index: head.Index, At: head.At, tables: t, next: make(chan struct{})}, nil
}

// InspectSnapshot verifies a snapshot and returns its cluster and the version of its
// formats. It keeps hardly anything in memory.
func InspectSnapshot(r io.Reader) (cluster string, version int, err error) {
	t := newTables()
	head, err := table.InspectSnapshot(r, Version, t.Settings)
	return string(t.Setting(ClusterID)), head.Version, err
}

// Freshness says how recent a view must be.
type Freshness struct {
	index        uint64
	linearizable bool
}

// Local accepts the state that this member has.
func Local() Freshness { return Freshness{} }

// AtLeast requires the entry at index; the reader waits for it.
func AtLeast(index uint64) Freshness { return Freshness{index: index} }

// Linearizable requires every write that any member acknowledged before the read began.
func Linearizable() Freshness { return Freshness{linearizable: true} }

// Index returns the entry that the view must contain.
func (f Freshness) Index() uint64 { return f.index }

// IsLinearizable reports whether the leader must be asked.
func (f Freshness) IsLinearizable() bool { return f.linearizable }
