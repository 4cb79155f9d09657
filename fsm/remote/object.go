package remote

import (
	"slices"
	"strings"

	"bcm/fsm/calendar"
	"bcm/fsm/table"
)

// Time is a moment, as in all rows.
type Time = table.Time

// ObjectKind is a kind of object of a SEP sesam server.
type ObjectKind string

// The kinds of objects that the cluster reads from servers.
const (
	ServerUser       ObjectKind = "user"
	ServerGroup      ObjectKind = "group"
	ServerExternal   ObjectKind = "external-group"
	ServerCredential ObjectKind = "credential" // for a directory; other credentials are ignored
	ServerACL        ObjectKind = "acl"
	ServerClient     ObjectKind = "client"
	ServerTask       ObjectKind = "task"
	ServerSchedule   ObjectKind = "schedule"
	ServerDatastore  ObjectKind = "datastore"
	ServerResult     ObjectKind = "result"
)

// ObjectKinds returns all kinds of objects.
func ObjectKinds() []ObjectKind {
	return []ObjectKind{
		ServerUser, ServerGroup, ServerExternal, ServerCredential, ServerACL, ServerClient,
		ServerTask, ServerSchedule, ServerDatastore, ServerResult,
	}
}

// Facts are the properties of a server's object that the cluster keeps in step. Two objects
// with the same facts count as equal.
type Facts struct {
	Enabled bool     `cbor:"enabled"`
	Groups  []string `cbor:"groups,omitempty"` // of a user or external group: names as on the server, sorted
	Comment string   `cbor:"comment,omitempty"`
	Rights  []string `cbor:"rights,omitempty"` // of an access list: "GROUP/name allow", sorted

	Directory *Directory `cbor:"directory,omitempty"` // of a credential
}

// Diff returns the names of the facts that differ.
func (f *Facts) Diff(g *Facts) (fields []string) {
	if f.Enabled != g.Enabled {
		fields = append(fields, "enabled")
	}
	if !slices.Equal(f.Groups, g.Groups) {
		fields = append(fields, "groups")
	}
	if f.Comment != g.Comment {
		fields = append(fields, "comment")
	}
	if !slices.Equal(f.Rights, g.Rights) {
		fields = append(fields, "rights")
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
	// name of the object that it belongs to: the client of a task, the task of a result
	Parent string `cbor:"parent,omitempty"`
	At     Time   `cbor:"at,omitempty"` // of a result: when the run began
	Facts  Facts  `cbor:"facts,omitzero"`
	// Schedules has the sorted names of the schedules that start a task on the server.
	Schedules []string `cbor:"schedules,omitempty"`
	// Calendar and Zone are the times of a schedule. They are empty if the server does not
	// report them, or if rules can't express them.
	Calendar []calendar.Rule `cbor:"calendar,omitempty"`
	Zone     string          `cbor:"zone,omitempty"`
	// When and by whom it was changed there, if the server says so. ChangedBy is
	// "cluster" after a change by the cluster.
	Changed   Time   `cbor:"changed,omitempty"`
	ChangedBy string `cbor:"changed_by,omitempty"`
	Doc       []byte `cbor:"doc,omitempty"` // the document of the server, in JSON, without secrets
}
