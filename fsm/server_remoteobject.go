package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"bcm/fsm/calendar"
	"bcm/fsm/table"
)

// RemoteObject is an object of a SEP sesam server as it was last seen. It stays while the server
// is offline.
type RemoteObject struct {
	table.Meta
	Server string     `cbor:"server"` // id
	Kind   RemoteKind `cbor:"kind"`
	Observed
	// before format 15: the cluster removes it from the server when it no longer wants it
	Managed           bool `cbor:"ours,omitempty"`
	DisabledByCluster bool `cbor:"held,omitempty"` // the cluster has disabled it, because only the server had it

	Runs *RunSummary `cbor:"runs,omitempty" since:"15"` // of a task; nil until its results have been read

	// AlteredAt is when it was last enabled or disabled, got other schedules, or lost its newest backup.
	AlteredAt table.Time `cbor:"altered,omitempty" since:"15"`
}

// RemoteObjectSchema describes the table and its indexes.
var RemoteObjectSchema = table.Define(table.Schema[RemoteObject]{
	Name:  "mirrors",
	Meta:  func(m *RemoteObject) *table.Meta { return &m.Meta },
	Label: func(m *RemoteObject) *string { return &m.Name },
	Indexes: []table.Index[RemoteObject]{
		table.ByText("server", func(m *RemoteObject) *string { return &m.Server }, nil),
		table.ByText("kind", func(m *RemoteObject) *string { return (*string)(&m.Kind) }, nil),
		table.ByEach("place", func(m *RemoteObject, emit func(string)) { emit(ServerKindKey(m.Server, m.Kind)) }),
		table.ByEach("folded", func(m *RemoteObject, emit func(string)) {
			if m.Kind == ServerUser || m.Kind == ServerGroup {
				emit(FoldName(m.Name))
			}
		}),
		table.ByEach("denied", indexDenials),
		table.ByEach("events", func(m *RemoteObject, emit func(string)) {
			if m.Kind == ServerEvent {
				emit(m.Server + "/" + m.Parent)
			}
		}),
	},
	Texts: func(m *RemoteObject, emit func(string)) {
		emit(m.State)
		emit(m.Parent)
		emit(m.Facts.Comment)
	},
	Intern: func(m *RemoteObject, p *table.Interner) { p.Text(&m.Server, (*string)(&m.Kind), &m.State, &m.Parent) },
})

// NewTable returns an empty table for these rows.
func (*RemoteObject) NewTable() table.Any { return table.New(RemoteObjectSchema) }

// ServerKindKey returns the key of a server's objects of one kind in the index "place".
func ServerKindKey(server string, kind RemoteKind) string { return server + "/" + string(kind) }

// RemoteObjectID returns the id of an object of a server.
func RemoteObjectID(server string, kind RemoteKind, name string) string {
	sum := sha256.Sum256([]byte(name))
	return server + "." + string(kind) + "." + hex.EncodeToString(sum[:12])
}

// RemoteKind is a kind of object of a SEP sesam server.
type RemoteKind string

// The kinds of objects that the cluster reads from servers.
const (
	ServerUser       RemoteKind = "user"
	ServerGroup      RemoteKind = "group"
	ServerExternal   RemoteKind = "external-group"
	ServerCredential RemoteKind = "credential" // for a directory; other credentials are ignored
	ServerACL        RemoteKind = "acl"
	ServerClient     RemoteKind = "client"
	ServerTask       RemoteKind = "task"
	ServerSchedule   RemoteKind = "schedule"
	ServerDatastore  RemoteKind = "datastore"
	ServerResult     RemoteKind = "result"

	ServerLocation     RemoteKind = "location" // named by its path
	ServerPool         RemoteKind = "media-pool"
	ServerEvent        RemoteKind = "event" // binds a task or a task group to a schedule
	ServerCommandEvent RemoteKind = "command-event"
)

// RemoteKinds returns all kinds of objects.
func RemoteKinds() []RemoteKind {
	return []RemoteKind{
		ServerUser, ServerGroup, ServerExternal, ServerCredential, ServerACL, ServerClient,
		ServerTask, ServerSchedule, ServerDatastore, ServerResult,
		ServerEvent, ServerCommandEvent, ServerPool, ServerLocation,
	}
}

// Since returns the version of the stored formats that introduced the kind; 0 for the first.
func (k RemoteKind) Since() int {
	if k == ServerEvent || k == ServerCommandEvent || k == ServerPool || k == ServerLocation {
		return 15
	}
	return 0
}

// Facts are the properties of a server's object that the cluster keeps in step. Two objects
// with the same facts count as equal.
type Facts struct {
	Enabled bool     `cbor:"enabled"`
	Groups  []string `cbor:"groups,omitempty"` // of a user, external group or task: the server's names, sorted
	Comment string   `cbor:"comment,omitempty"`
	Rights  []string `cbor:"rights,omitempty"` // of an access list: sorted; see [ListEntry]

	Directory *Directory `cbor:"directory,omitempty"` // of a credential

	HasRoles bool     `cbor:"has_roles,omitempty" since:"15"` // of a group: Roles is known
	Roles    []string `cbor:"roles,omitempty" since:"15"`     // sorted names
}

// Names of the facts that can differ.
const (
	FactExists   = "exists"
	FactName     = "name"
	FactEnabled  = "enabled"
	FactGroups   = "groups"
	FactComment  = "comment"
	FactRights   = "rights"
	FactRoles    = "roles"
	FactPassword = "password"
)

// Diff returns the names of the facts that differ.
func (f *Facts) Diff(g *Facts) (fields []string) {
	if f.Enabled != g.Enabled {
		fields = append(fields, FactEnabled)
	}
	if !slices.Equal(f.Groups, g.Groups) {
		fields = append(fields, FactGroups)
	}
	if f.Comment != g.Comment {
		fields = append(fields, FactComment)
	}
	if !slices.Equal(f.Rights, g.Rights) {
		fields = append(fields, FactRights)
	}
	if f.HasRoles && g.HasRoles && !slices.Equal(f.Roles, g.Roles) {
		fields = append(fields, FactRoles)
	}

	return append(fields, f.Directory.diff(g.Directory)...)
}

// Summary describes a user for the audit trail.
func (f *Facts) Summary() string {
	state := "disabled"
	if f.Enabled {
		state = "enabled"
	}

	groups := "(none)"
	if len(f.Groups) > 0 {
		groups = strings.Join(f.Groups, ", ")
	}

	return state + ", groups " + groups
}

// Observed is one object as a server has it.
type Observed struct {
	Name   string `cbor:"name"`
	Remote string `cbor:"remote,omitempty"` // its id on the server
	State  string `cbor:"state,omitempty"`  // in the terms of the cluster, for kinds that have one
	// name of the object that it belongs to: the client of a task, the task of a result or an event, and
	// NOUN/OBJECT for an access list that the cluster never writes
	Parent string     `cbor:"parent,omitempty"`
	At     table.Time `cbor:"at,omitempty"` // of a result: when the run began
	Facts  Facts      `cbor:"facts,omitzero"`
	// ClientID is the server's id of the client that a result was made of, if the result says so.
	ClientID string `cbor:"client_id,omitempty" since:"16"`
	// Schedules has the sorted names of the schedules that start a task on the server.
	Schedules []string `cbor:"schedules,omitempty"`
	// Events has those of a task's events that have one of the [OwnDeadlineLevels].
	Events []TaskEvent `cbor:"events,omitempty" since:"16"`
	// Calendar and Zone are the times of a schedule. They are empty if the server does not
	// report them, or if rules can't express them. A location has the server's Zone too.
	Calendar []calendar.Rule `cbor:"calendar,omitempty"`
	Zone     string          `cbor:"zone,omitempty"`
	// Period is the longest time between two starts of a schedule without a Calendar; 0 if that is unknown too.
	Period time.Duration `cbor:"period,omitempty" since:"15"`
	// Used and Total are the bytes of a datastore. Total is 0 if they are unknown.
	Used  int64 `cbor:"used,omitempty"  since:"15"`
	Total int64 `cbor:"total,omitempty" since:"15"`
	// An access list covers an object if they share a key, such as "locations/#3". The name of a list is one of its
	// keys. An object also has the keys for its name and for [AllObjects]; see [ListKey].
	ListKeys []string `cbor:"list_keys,omitempty" since:"15"`
	// When and by whom it was changed there, if the server says so. ChangedBy is
	// "cluster" after a change by the cluster.
	Changed   table.Time `cbor:"changed,omitempty"`
	ChangedBy string     `cbor:"changed_by,omitempty"`
	Doc       []byte     `cbor:"doc,omitempty"`                 // the document of the server, in JSON, without secrets
	Redacted  bool       `cbor:"redacted,omitempty" since:"15"` // Doc has lost a secret
}
