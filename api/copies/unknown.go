package copies

import "bcm/fsm"

// UnknownData is the space that repositories take on a storage although the state doesn't know them.
type UnknownData struct {
	// Number of repositories
	Count int `json:"count"`

	Bytes int64 `json:"bytes"`
}

// UnknownOnStorage returns the unknown repositories on a storage that it isn't about to delete, nil if
// there are none.
func UnknownOnStorage(v *fsm.View, storage string) *UnknownData {
	var sum UnknownData
	for f := range v.UnknownRepositories() {
		here := 0
		for _, u := range v.UnknownCopies(f) {
			if u.Storage == storage && !u.Released(v.Epoch()) {
				sum.Bytes += u.Used()
				here = 1
			}
		}

		sum.Count += here
	}

	if sum.Count == 0 {
		return nil
	}

	return &sum
}
