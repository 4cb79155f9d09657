package fsm

import (
	"encoding/binary"
	"encoding/hex"
	"io"
	"reflect"
	"slices"
	"sync"

	"bcm/fsm/table"
)

// Tables is the whole state, and the list of all nouns. The order of its fields is that of
// snapshots and digests: a new table comes last.
type Tables struct {
	Settings         table.Table[Setting]
	Nodes            table.Table[Node]
	Groups           table.Table[Group]
	Users            table.Table[User]
	Tokens           table.Table[Token]
	Certificates     table.Table[Certificate]
	Repositories     table.Table[Repository]
	Clients          table.Table[Client]
	Schedules        table.Table[Schedule]
	Tasks            table.Table[Task]
	Assignments      table.Table[Assignment]
	Backups          table.Table[Backup]
	Jobs             table.Table[Job]
	RepositoryCopies table.Table[RepositoryCopy]
	Warnings         table.Table[RunWarnings]
	ACLs             table.Table[ACL]
	Credentials      table.Table[Credential]
	Resolutions      table.Table[Resolution]
	Approvals        table.Table[Approval]
	Servers          table.Table[SesamServer]
	RemoteObjects    table.Table[RemoteObject]
	Passwords        table.Table[ServerPassword]
	Events           table.Table[Event]
	Requests         table.Table[StoredAnswer]
	Pieces           table.Table[Piece]
	WarningLists     table.Table[WarningList]
	Receivers        table.Table[Receiver]
	Notifications    table.Table[Notification]
	KnownAlerts      table.Table[KnownAlert]
	Usages           table.Table[RepositoryUsage]
	Tombstones       table.Table[Tombstone]
	Divisions        table.Table[Division]
	Parts            table.Table[Part]
	Buckets          table.Table[Bucket]

	FoundRepositories table.Table[FoundRepository]
	History           table.Table[HistoryMonth]
	Providers         table.Table[Provider]
	Logins            table.Table[Login]
	Pairings          table.Table[Pairing]
	KeptClients       table.Table[KeptClient]
	ClientMoves       table.Table[ClientMove]
}

// rowType is implemented by a pointer to each type of row.
type rowType interface {
	NewTable() table.Any
}

// List returns all tables in the order in which snapshots and digests have them.
func (t *Tables) List() []table.Any {
	fields := reflect.ValueOf(t).Elem()
	all := make([]table.Any, fields.NumField())
	for i := range all {
		all[i] = fields.Field(i).Interface().(table.Any)
	}

	return all
}

// TableNamed returns the table of a noun, nil when there is none.
func (t *Tables) TableNamed(noun string) table.Any {
	for _, each := range t.List() {
		if each.Name() == noun {
			return each
		}
	}

	return nil
}

// StoredTables returns the tables that the active version of the formats has.
func (t *Tables) StoredTables() []table.Any {
	active := t.Version()
	return slices.DeleteFunc(t.List(), func(t table.Any) bool { return t.IntroducedIn() > active })
}

// EmptyRows returns an empty row of each table, in the order of [Tables.List].
func EmptyRows() (all []rowType) {
	for field := range reflect.TypeFor[Tables]().Fields() {
		all = append(all, table.NewRow(field.Type).(rowType))
	}

	return all
}

// setTable replaces the table at a position of [Tables.List].
func (t *Tables) setTable(position int, to table.Any) {
	to.AssignTo(reflect.ValueOf(t).Elem().Field(position).Addr().Interface())
}

// NewTables returns an empty state.
func NewTables() *Tables {
	t := new(Tables)
	for i, each := range EmptyRows() {
		t.setTable(i, each.NewTable())
	}

	return t
}

// snapshot returns the state as it is now. It shares the tables that have not changed
// since the last snapshot.
func (t *Tables) snapshot(last *Tables) *Tables {
	now, before := *last, last.List()
	for i, each := range t.List() {
		if snapshot := each.SnapshotAfter(before[i]); snapshot != before[i] {
			now.setTable(i, snapshot)
		}
	}

	return &now
}

// View is the state at one index. It never changes. It may be kept for any time, but keeps
// the memory of its rows in use.
type View struct {
	Index uint64     // the last entry it contains
	Term  uint64     // raft's term of that entry, 0 when it came from a snapshot
	At    table.Time // the time of that entry
	*Tables
	stale  chan struct{}
	caches *sync.Map // see [Cache]; nil in a view that was read from a file
}

// Stale returns a channel that is closed when there is a newer state.
func (v *View) Stale() <-chan struct{} { return v.stale }

// Digest identifies the state: it is equal on all replicas at one index, and different for
// different states. Texts for people, such as those of errors, do not count, because
// managers with different programs may word them differently.
func (v *View) Digest() string {
	var b []byte
	for _, t := range v.StoredTables() {
		s := t.Sum()
		for _, n := range s {
			b = binary.BigEndian.AppendUint64(b, n)
		}
	}

	return hex.EncodeToString(table.Digest(b))
}

// WriteSnapshot writes the view in a form that [ReadSnapshot] reads. Equal states give
// equal bytes.
func (v *View) WriteSnapshot(w io.Writer) error {
	return table.WriteSnapshot(w, table.Header{
		Version: v.Version(),
		Index:   v.Index,
		At:      v.At,
	}, v.StoredTables())
}

// ReadSnapshot reads and verifies a snapshot. The view serves inspection and restoring; no
// newer one follows it.
func ReadSnapshot(r io.Reader) (*View, error) {
	t := NewTables()
	head, err := table.ReadSnapshot(r, Version, t.List())
	if err != nil {
		return nil, err
	}

	return &View{
		Index:  head.Index,
		At:     head.At,
		Tables: t,
		stale:  make(chan struct{}),
	}, nil
}

// InspectSnapshot verifies a snapshot and returns its cluster and the version of its
// formats. It keeps hardly anything in memory.
func InspectSnapshot(r io.Reader) (cluster string, version int, err error) {
	t := NewTables()
	head, err := table.InspectSnapshot(r, Version, t.Settings)
	return string(t.Setting(ClusterID)), head.Version, err
}
