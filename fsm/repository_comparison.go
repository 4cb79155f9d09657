package fsm

// Digest identifies a set of blobs. It is 0 for none, and for a storage that is too old to say.
type Digest = uint64

// Comparison is what the last update of a secondary copy has found.
type Comparison struct {
	Source Digest `cbor:"source,omitempty" since:"14"` // the blobs of the source, all of which the copy has got
	Result Digest `cbor:"result,omitempty" since:"14"` // the blobs of the copy afterwards
	// Pruned stands for the blobs that prunes have deleted, and that the copy keeps until a verification has
	// found all backups without them.
	Pruned Digest `cbor:"pruned,omitempty" since:"14"`
}

// Holds reports whether a copy with these contents still has what it had after the update.
func (c Comparison) Holds(own Digest) bool { return c.Result == 0 || c.Result == own }

// Covers reports whether the copy has got all of the primary's contents.
func (c Comparison) Covers(own, primary Digest) bool {
	return c.Source == primary || own == primary || own == 0 || primary == 0
}
