package sesamstate

import (
	"crypto/sha256"
	"encoding/hex"

	"bcm/fsm/remote"
	"bcm/fsm/table"
)

// Resolution is how a person has resolved a conflict. It holds until a standalone server
// changes the object.
type Resolution struct {
	table.Meta                   // ID is made of kind and name
	Kind       remote.ObjectKind `cbor:"kind"`
	Name       string            `cbor:"name"`
	Winner     string            `cbor:"take"` // id of the server that was right, or [access.OriginCluster]
	Sum        []byte            `cbor:"sum"`  // hash of the object as standalone servers had it then
}

// ResolutionSchema describes the table and its indexes.
var ResolutionSchema = table.Define(table.Schema[Resolution]{
	Name:  "rulings",
	Meta:  func(d *Resolution) *table.Meta { return &d.Meta },
	Label: func(d *Resolution) *string { return &d.Name },
})

// NewTable returns an empty table for these rows.
func (*Resolution) NewTable() table.Any { return table.New(ResolutionSchema) }

// ResolutionID returns the id of the resolution of the conflict about an object.
func ResolutionID(kind remote.ObjectKind, name string) string {
	sum := sha256.Sum256([]byte(name))
	return string(kind) + "." + hex.EncodeToString(sum[:12])
}
