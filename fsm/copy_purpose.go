package fsm

// CopyPurpose is what a copy job is for. It is derived from the job's target and its [CopyPayload].
type CopyPurpose int

// The purposes.
const (
	CopyToUpdate   CopyPurpose = iota // a secondary copy follows its source, and may be trimmed
	CopyToHeal                        // the target fetches only the blobs that it has lost
	CopyToMerge                       // the primary fetches the newer backups of another copy
	CopyToRefill                      // the primary fetches all that another copy has
	CopyToUndelete                    // the primary takes back its own deleted blobs
)

// PurposeOf returns the purpose of a copy job.
func (t *Tables) PurposeOf(j *Job) CopyPurpose {
	switch {
	case j.Repair:
		return CopyToHeal
	case j.Merge:
		return CopyToMerge
	case !t.CopiesToPrimary(j):
		return CopyToUpdate
	case j.Storage == j.RequestedNode:
		return CopyToUndelete
	}

	return CopyToRefill
}

// CopiesToPrimary reports whether the target of a copy job is the primary now. Formats before 9 treat
// it like any other copy.
func (t *Tables) CopiesToPrimary(j *Job) bool {
	r, ok := t.Repositories.Get(j.Repository)
	return ok && !t.ReplaysBefore(9) && r.Primary() == j.RequestedNode
}
