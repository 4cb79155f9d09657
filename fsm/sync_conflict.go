package fsm

import (
	"crypto/sha256"
	"encoding/hex"

	"bcm/fsm/table"
)

// SyncConflict is a conflict about an object that the cluster and its servers have with
// different facts. It arises between standalone servers and the cluster, and from the drift
// of managed servers that is left to a person. A person decides which side is right.
type SyncConflict struct {
	Kind   RemoteKind
	Name   string
	Object string         // of the cluster, see [Pairing.Object]; "" if it has none
	Fields []string       // the facts that differ; "exists" when a side lacks the object
	Sides  []ConflictSide // the cluster first, if it is involved, then servers by id
	Index  uint64         // of the last change of any side
}

// ConflictSide is the object of a conflict as one origin has it.
type ConflictSide struct {
	Origin     string     // id of the server, or [OriginCluster]
	Facts      *Facts     // nil when it lacks the object
	Changed    table.Time // time of the last change at the origin; 0 when it is not known
	ChangedBy  string     // "" when it is not known
	HasDrifted bool       // on a managed server, from what the cluster wants
	Held       HoldReason // why no policy decides
}

// Compare collects the facts in which the sides differ.
func (c *SyncConflict) Compare() {
	for i := 1; i < len(c.Sides); i++ {
		a, b := c.Sides[0].Facts, c.Sides[i].Facts
		switch {
		case a == nil && b == nil:
		case a == nil || b == nil:
			c.Fields = append(c.Fields, FactExists)
		default:
			c.Fields = append(c.Fields, a.Diff(b)...)
		}
	}

	c.Fields = table.SortedSet(c.Fields)
}

// Checksum returns a hash of the object as standalone servers have it.
func (c *SyncConflict) Checksum() []byte {
	var parts []any
	for _, s := range c.Sides {
		if s.Origin != OriginCluster && !s.HasDrifted && s.Held == "" {
			parts = append(parts, s.Origin, s.Facts)
		}
	}

	return table.Digest(table.MustEncode(parts))
}

// Resolution is how a person has resolved a conflict. It holds until a standalone server
// changes the object.
type Resolution struct {
	table.Meta            // ID is made of kind and name
	Kind       RemoteKind `cbor:"kind"`
	Name       string     `cbor:"name"`
	Winner     string     `cbor:"take"` // id of the server that was right, or [OriginCluster]
	Sum        []byte     `cbor:"sum"`  // hash of the object as standalone servers had it then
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
func ResolutionID(kind RemoteKind, name string) string {
	sum := sha256.Sum256([]byte(name))
	return string(kind) + "." + hex.EncodeToString(sum[:12])
}
