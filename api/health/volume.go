package health

import (
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/placement"
)

// Volume is a part of a repository with storages of its own. The first volume has the indexes,
// directories and snapshots; the last one gets the new data.
type Volume struct {
	// Namespace on the storages; for the first volume, the id of the repository
	ID string `json:"id"`

	// Use it in place of the repository's name to scrub or copy this volume
	Name string `json:"name"`

	CreatedAt time.Time `json:"created_at"`

	// Whether it gets new data: as a stripe, or as the newest volume
	Open bool `json:"open,omitempty"`

	// Names of the storages; the first one is written to
	Storages []string `json:"storages"`

	// Copy on each storage, in the order of storages
	Copies []Copy `json:"copies"`

	// Bytes of the largest copy, with deleted data that is still kept
	Used int64 `json:"used"`

	// Reason why the volume is less protected than an earlier one, such as "no copy in a bucket"
	Weaker string `json:"weaker,omitempty"`

	// Data on storages that the volume has left
	OldCopies []OldCopies `json:"old_copies,omitempty"`
}

// VolumesOf describes all volumes of a repository, or returns nil if it has only one.
func VolumesOf(v *fsm.View, r *fsm.Repository) (all []Volume) {
	if len(r.Volumes) == 0 {
		return nil
	}

	for _, volume := range fsm.AllVolumes(v.Tables, r) {
		out := Volume{
			ID:        volume.ID,
			Name:      volume.Name,
			CreatedAt: volume.CreatedAt.Time(),
			Storages:  model.NodeNames(v, volume.Storages),
			Copies:    []Copy{},
			Open:      r.IsOpen(volume.ID),
			Used:      largestCopy(v, volume),
			Weaker:    placement.VolumeWeakening(v, r, volume),
			OldCopies: OldCopiesOfRepository(v, volume),
		}

		for _, storage := range volume.Storages {
			out.Copies = append(out.Copies, CopiesOf(v, volume, storage))
		}

		all = append(all, out)
	}

	return all
}

// CountCompleteCopies returns the number of complete copies of a repository: that of the volume with the
// fewest.
func CountCompleteCopies(v *fsm.View, r *fsm.Repository) int {
	fewest := len(r.Storages)
	for _, volume := range fsm.AllVolumes(v.Tables, r) {
		complete := 0
		for _, storage := range volume.Storages {
			if v.HasCompleteCopy(volume, storage) {
				complete++
			}
		}

		fewest = min(fewest, complete)
	}

	return fewest
}
