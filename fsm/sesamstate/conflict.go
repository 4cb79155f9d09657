package sesamstate

import (
	"bcm/fsm/access"
	"bcm/fsm/remote"
	"bcm/fsm/table"
)

// SyncConflict is a conflict about an object that the cluster and its servers have with
// different facts. It arises between standalone servers and the cluster, and from the drift
// of managed servers that is left to a person. A person decides which side is right.
type SyncConflict struct {
	Kind   remote.ObjectKind
	Name   string
	Fields []string // the facts that differ; "exists" when a side lacks the object
	Sides  []Side   // the cluster first, if it is involved, then servers by id
	Index  uint64   // of the last change of any side
}

// Side is the object of a conflict as one origin has it.
type Side struct {
	Origin     string        // id of the server, or [access.OriginCluster]
	Facts      *remote.Facts // nil when it lacks the object
	Changed    table.Time    // time of the last change at the origin; 0 when it is not known
	ChangedBy  string        // "" when it is not known
	HasDrifted bool          // on a managed server, from what the cluster wants
}

// Compare collects the facts in which the sides differ.
func (c *SyncConflict) Compare() {
	for i := 1; i < len(c.Sides); i++ {
		a, b := c.Sides[0].Facts, c.Sides[i].Facts
		switch {
		case a == nil && b == nil:
		case a == nil || b == nil:
			c.Fields = append(c.Fields, "exists")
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
		if s.Origin != access.OriginCluster && !s.HasDrifted {
			parts = append(parts, s.Origin, s.Facts)
		}
	}

	return table.Digest(table.MustEncode(parts))
}
