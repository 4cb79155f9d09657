package sesamstate

import (
	"crypto/sha256"
	"encoding/hex"

	"bcm/fsm/remote"
	"bcm/fsm/table"
)

// RemoteObject is an object of a SEP sesam server as it was last seen. It stays while the server
// is offline.
type RemoteObject struct {
	table.Meta
	Server string            `cbor:"server"` // id
	Kind   remote.ObjectKind `cbor:"kind"`
	remote.Observed
	// the cluster manages it, and removes it from the server when it no longer wants it
	Managed           bool `cbor:"ours,omitempty"`
	DisabledByCluster bool `cbor:"held,omitempty"` // the cluster has disabled it, because only the server had it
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
func ServerKindKey(server string, kind remote.ObjectKind) string { return server + "/" + string(kind) }

// RemoteObjectID returns the id of an object of a server.
func RemoteObjectID(server string, kind remote.ObjectKind, name string) string {
	sum := sha256.Sum256([]byte(name))
	return server + "." + string(kind) + "." + hex.EncodeToString(sum[:12])
}
