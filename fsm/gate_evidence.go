package fsm

import "bcm/fsm/table"

// Expiry describes the deleted blobs that a storage has kept for long enough, and now wants to destroy.
type Expiry struct {
	Batch uint64 `cbor:"batch"` // a random number for these blobs
	// Only managers of format 16 read these two. With Unlisted, they have a whole copy read.
	Lists    string `cbor:"lists,omitempty"`
	Unlisted bool   `cbor:"unlisted,omitempty"`
	// Waived says that a person on the storage has given the blobs up before their time.
	Waived bool `cbor:"waived,omitempty" since:"16"`
}

// Permit is the verdict on an [Expiry], as a storage gets it. It is pending if neither flag is set.
type Permit struct {
	Repository string `cbor:"repository"`
	Batch      uint64 `cbor:"batch"`
	Granted    bool   `cbor:"granted,omitempty"`
	Refused    bool   `cbor:"refused,omitempty"`
}

// GateCheck is what a verification does in addition if it is a check for the gate.
type GateCheck struct {
	Bin []string `cbor:"bin,omitempty"` // the snapshots in the bin that nobody has given up

	Trash        []TrashAccess `cbor:"trash,omitempty"`         // it reads the packs that now have these contents
	AsksCoverage bool          `cbor:"asks_coverage,omitempty"` // the managers know [Outcome.Coverage]

	Lists []string `cbor:"lists,omitempty"` // only in format 16: those of the [Expiry]
}

// TrashAccess says where a check finds the blobs of an [Expiry].
type TrashAccess struct {
	Namespace string `cbor:"namespace"`
	Storage   Peer   `cbor:"storage"`
	Batch     uint64 `cbor:"batch"`
}

// Coverage says that a check has read from the media, and for which deleted data.
type Coverage struct {
	Batches []uint64 `cbor:"batches,omitempty"`
}

// Coverage returns what the node of a check reports, nil if the managers don't ask for it.
func (c GateCheck) Coverage() *Coverage {
	if !c.AsksCoverage {
		return nil
	}

	covered := &Coverage{}
	for _, trash := range c.Trash {
		covered.Batches = append(covered.Batches, trash.Batch)
	}

	return covered
}

// Merged records that a primary had each blob of an old copy or had deleted it, or that a person has given up the rest.
type Merged struct {
	Into     string     `cbor:"into"` // id of the primary storage
	Contents Digest     `cbor:"contents,omitempty"`
	At       table.Time `cbor:"at"`
}

// FullRead is the time in which all blobs of a copy were compared with their checksums.
type FullRead struct {
	From  table.Time `cbor:"from"`
	Until table.Time `cbor:"until"`
}
